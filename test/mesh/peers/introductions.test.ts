import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { BusyError, InvalidArgumentError, NotAuthorizedError, UnknownNamespaceError } from '../../../src/errors.js'
import { DHT_QUESTIONS, INTRODUCTION_RATES, Introductions } from '../../../src/mesh/peers/introductions.js'
import { MAX_OBSERVED, observe, ObservedAddresses, parseObserved } from '../../../src/mesh/peers/observed-addresses.js'
import { PeerDialer } from '../../../src/mesh/peers/peer-dialer.js'
import { signRecord } from '../../../src/mesh/peers/peer-record.js'
import { DialWorld, newPeer } from '../support/dial-world.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { Log } from '../../../src/base/log.js'
import type { Request } from '../../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const tcp = (ip: string, port = 4_001): string => `/ip4/${ip}/tcp/${port}`

describe('the observed address', () => {
  const seen = (direction: 'inbound' | 'outbound', from: string, ...announced: string[]): string | undefined =>
    observe({ direction, remoteAddr: multiaddr(from) }, announced.map(address => multiaddr(address)))?.toString()

  it('is the IP address of the caller with its listening port', () => {
    expect(seen('inbound', tcp('198.51.100.1', 50_123), tcp('127.0.0.1', 9), tcp('192.168.1.2'))).toBe(tcp('198.51.100.1'))
    expect(seen('inbound', '/ip6/2001:db8::1/tcp/50123', tcp('10.0.0.1'), '/ip6/fd00::1/tcp/4002')).toBe('/ip6/2001:db8::1/tcp/4002')
  })

  it('is the address that worked, for a peer that was dialled', () => {
    expect(seen('outbound', tcp('198.51.100.1', 5_001), tcp('192.168.1.2'))).toBe(tcp('198.51.100.1', 5_001))
    expect(seen('outbound', tcp('192.168.1.2'), tcp('192.168.1.2'))).toBeUndefined()
  })

  it('does not exist for a caller that announces its IP address, does not listen, or comes from this machine or a relay', async () => {
    expect(seen('inbound', tcp('198.51.100.1', 50_123), tcp('198.51.100.1', 5_001))).toBeUndefined()
    expect(seen('inbound', tcp('198.51.100.1', 50_123), tcp('127.0.0.1'))).toBeUndefined()
    expect(seen('inbound', tcp('127.0.0.1', 50_123), tcp('192.168.1.2'))).toBeUndefined()
    expect(seen('inbound', `${tcp('198.51.100.9')}/p2p/${(await newPeer()).toString()}/p2p-circuit`, tcp('192.168.1.2'))).toBeUndefined()
  })

  it.each([
    '', 'text', tcp('127.0.0.1'), tcp('0.0.0.0'), tcp('169.254.1.1'), tcp('224.0.0.1'), tcp('10.0.0.1', 0), tcp('10.0.0.1', 70_000), tcp('300.0.0.1'),
    '/ip6/::1/tcp/1', '/ip6/0:0:0:0:0:0:0:1/tcp/1', '/ip6/::ffff:7f00:1/tcp/1', '/ip6/fe80::1/tcp/1', '/dns4/example.org/tcp/1', '/unix/a', `${tcp('10.0.0.1')}/ws`
  ])('is never "%s"', text => { expect(parseObserved(text)).toBeUndefined() })

  it('is kept once for each observer, for the latest few', () => {
    const observed = new ObservedAddresses()
    for (let i = 1; i <= 9; i++) observed.set('peer', `observer ${Math.min(i, 7)}`, multiaddr(tcp(`10.0.0.${i}`)))
    expect(observed.of('peer').map(String)).toEqual([9, 6, 5, 4].map(i => tcp(`10.0.0.${i}`)))
    expect(observed.of('peer')).toHaveLength(MAX_OBSERVED)
  })
})

/** A node in a home of its own. Its requests go straight to the other nodes of the test. */
interface TestNode {
  readonly id: PeerId
  readonly name: string
  readonly inner: string
  readonly outer: string
  readonly record: Uint8Array
  readonly world: DialWorld
  readonly dialer: PeerDialer
  readonly introductions: Introductions
  readonly bootstrap: string[]
  readonly members: string[]
  isPlainRelay?: boolean
}

let clock: ManualClock
let nodes: TestNode[]
let sent: string[]

async function addNode (): Promise<TestNode> {
  const key = await generateKeyPair('Ed25519')
  const id = peerIdFromPrivateKey(key)
  const [name, inner, outer] = [id.toString(), tcp(`192.168.${nodes.length}.2`), tcp(`198.51.100.${nodes.length}`)]
  const own = [inner, tcp('127.0.0.1')].map(address => multiaddr(address))
  const record = await signRecord(key, own, 1n)
  const world = new DialWorld(id, clock)
  const dialer = new PeerDialer(world.components, clock)
  const [bootstrap, members]: string[][] = [[], []]
  const request = async (to: PeerId, { introduce, dialBack }: Request): Promise<object> => {
    const { introductions: theirs, isPlainRelay } = nodes.find(node => node.id.equals(to)) as TestNode
    sent.push(dialBack !== undefined ? 'dial back' : introduce?.record === undefined ? 'question' : 'pass on')
    if (isPlainRelay === true) throw new UnknownNamespaceError('This node does not host that')
    if (dialBack !== undefined) await theirs.dialBack(name, dialBack)
    return introduce === undefined ? {} : { introduction: await theirs.introduce(name, introduce) }
  }
  const introductions = dialer.introducer = new Introductions({
    components: { ...world.components, addressManager: { getAddresses: () => own } as never },
    addresses: { own: async () => record },
    port: { request } as never,
    log: (() => {}) as unknown as Log,
    dialer, clock, random: () => 1, bootstrapPeers: () => bootstrap, isMember: peer => members.includes(peer)
  })
  introductions.start()
  return nodes[nodes.push({ id, name, inner, outer, record, world, dialer, introductions, bootstrap, members }) - 1]
}

function connect (from: TestNode, to: TestNode): void {
  from.world.connect(to.id, to.outer, { direction: 'outbound' })
  to.world.connect(from.id, from.outer.replace('4001', '50123'))
  to.world.records.set(from.name, from.record)
}

describe('two nodes that are connected to a third one', () => {
  let a: TestNode, b: TestNode, middle: TestNode
  const dial = async (): Promise<unknown> => await a.dialer.openConnection(b.id).catch((error: Error) => error)
  const dialsOf = async ({ world }: TestNode, count: number): Promise<void> => {
    await vi.waitFor(() => { expect(world.dials).toHaveLength(count) }, { interval: 2 })
  }

  beforeEach(async () => {
    [clock, nodes, sent] = [new ManualClock(), [], []]
    ;[a, b, middle] = [await addNode(), await addNode(), await addNode()]
    for (const node of [a, b]) {
      connect(node, middle)
      node.bootstrap.push(middle.name)
    }
    a.world.store(b.id, [b.inner])
  })

  it('try the signed address, the observed one, a dial back and a relay, in that order', async () => {
    const circuit = `${middle.outer}/p2p/${middle.name}/p2p-circuit`
    a.world.store(b.id, [circuit, b.inner])
    const opening = dial()
    await clock.advance(449)
    expect([a.world.tried(), sent]).toEqual([[b.inner, b.outer], ['question']])
    await clock.advance(1)
    await dialsOf(b, 1)
    expect(a.world.tried()).toEqual([b.inner, b.outer])
    await clock.advance(250)
    expect([a.world.tried(), b.world.tried()]).toEqual([[b.inner, b.outer, circuit], [a.inner, a.outer]])
    expect(a.world.connect(b.id, b.outer)).toBe(await opening)
    expect(sent).toEqual(['question', 'pass on', 'dial back'])
  })

  it('try the observed address for the DHT too, but no dial back', async () => {
    const failing = a.dialer.dialNamed(b.id).catch((error: Error) => error.message)
    await clock.advance(10_000)
    expect(await failing).toContain(b.outer)
    expect([a.world.tried(), sent]).toEqual([[b.inner, b.outer], ['question']])
    const opening = a.dialer.dialKnown(b.id, [])
    await clock.advance(250)
    expect([a.world.tried().slice(2), sent]).toEqual([[b.inner, b.outer], ['question']])
    expect(a.world.connect(b.id, b.outer)).toBe(await opening)
  })

  it('keep questions for their groups, however many dead peers the DHT names', async () => {
    const gone = await newPeer()
    for (let i = 0; i < INTRODUCTION_RATES.questions; i++) await a.introductions.locate(i === 0 ? b.id : gone, () => {})
    expect(sent).toHaveLength(DHT_QUESTIONS)
    const onConnected = vi.fn()
    await a.introductions.ask(b.id, onConnected)
    expect(onConnected).toHaveBeenCalledWith(middle.id)
  })

  it('offer only their own observations to the DHT', async () => {
    await a.introductions.ask(b.id, () => {})
    expect([a.introductions.observed(b.id).map(String), a.introductions.seenAt(b.id)]).toEqual([[b.outer], undefined])
    const connection = { direction: 'inbound', remoteAddr: multiaddr(tcp('198.51.100.77', 50_123)) }
    const detail = { peerId: b.id, connection, listenAddrs: [multiaddr(b.inner)] }
    a.world.components.events.dispatchEvent(new CustomEvent('peer:identify', { detail }))
    expect(String(a.introductions.seenAt(b.id))).toBe(tcp('198.51.100.77'))
  })

  it('ask nobody if the signed address answers, or if the peer listens only on loopback', async () => {
    void dial()
    await clock.advance(0)
    a.world.dials[0].answer()
    await clock.advance(900)
    await a.world.dials[0].connect().close()
    a.world.store(b.id, [tcp('127.0.0.1')])
    void dial()
    await clock.advance(10_000)
    expect(sent).toEqual([])
  })

  it('ask only bootstrap nodes, members and the peers of clients', async () => {
    a.bootstrap.pop()
    const asked = async (): Promise<number> => {
      sent = []
      await clock.advance(10_000)
      await a.introductions.ask(b.id, () => {})
      return sent.length
    }
    expect(await asked()).toBe(0)
    const endBelief = a.introductions.believe(peer => peer.equals(middle.id))
    expect(await asked()).toBe(1)
    endBelief()
    expect(await asked()).toBe(0)
    a.members.push(middle.name)
    expect(await asked()).toBe(1)
  })

  it('ask three nodes at most, and less and less often about a peer that is gone', async () => {
    for (let i = 0; i < 4; i++) {
      const member = await addNode()
      connect(a, member)
      a.members.push(member.name)
    }
    const gone = await newPeer()
    for (let second = 0; second < 30; second++) {
      await a.introductions.ask(gone, () => { throw new Error('nobody is connected to it') })
      await clock.advance(1_000)
    }
    // After 0, 1, 3, 7, 15 and 25 seconds.
    expect(sent).toHaveLength(6 * 3)
  })

  it('remember an observed address without storing it or passing it on', async () => {
    await a.introductions.ask(b.id, () => {})
    expect(a.introductions.observed(b.id).map(String)).toEqual([b.outer])
    expect((await a.world.components.peerStore.get(b.id)).addresses.map(({ multiaddr }) => String(multiaddr))).toEqual([b.inner])
    expect(await a.introductions.introduce(middle.name, { peer: b.name })).toEqual({ connected: false })
  })

  it('say in the failure that the dial back did not work either', async () => {
    const opening = dial()
    await clock.advance(500)
    await dialsOf(b, 1)
    for (const i of [0, 1]) {
      b.world.dials[i].refuse()
      await clock.advance(0)
    }
    await clock.advance(5_000)
    await opening
    expect(a.dialer.lastFailure(b.name)).toEqual({
      addresses: [b.inner, b.outer],
      reason: `${b.inner}: no answer within 5000 ms; ${b.outer}: no answer within 5000 ms; dial back: the peer cannot dial this node either`,
      isTaken: false,
      wasAccepted: false
    })
  })

  it('are not held up by a third node that does not know the request', async () => {
    middle.isPlainRelay = true
    const opening = dial()
    await clock.advance(0)
    a.world.dials[0].refuse()
    expect(String(await opening)).toMatch(/4001: refused$/)
    expect(sent).toEqual(['question'])
  })

  it('dial back only for a node that they believe, and only at addresses that the peer has signed', async () => {
    await expect(b.introductions.dialBack(a.name, { peer: a.name, record: a.record })).rejects.toThrow(NotAuthorizedError)
    const damaged = a.record.map((byte, i) => i === a.record.length - 1 ? byte ^ 1 : byte)
    for (const record of [middle.record, damaged, new Uint8Array()]) {
      await expect(b.introductions.dialBack(middle.name, { peer: a.name, record, observed: a.outer })).rejects.toThrow(InvalidArgumentError)
    }
    await expect(middle.introductions.introduce(a.name, { peer: 'no id' })).rejects.toThrow(InvalidArgumentError)
    b.world.store(a.id, [], [tcp('10.9.9.9')])
    b.introductions.dialBack(middle.name, { peer: a.name, record: a.record, observed: tcp('127.0.0.1', 22) }).catch(() => {})
    await dialsOf(b, 1)
    await clock.advance(5_000)
    expect(b.world.tried()).toEqual([a.inner])
  })

  it('limit the rate of dial backs, in the middle and at the end', async () => {
    b.world.gater.denyDialPeer = () => true
    const passOn = async (): Promise<unknown> => await middle.introductions.introduce(a.name, { peer: b.name, record: a.record })
    for (let i = 0; i < INTRODUCTION_RATES.pair; i++) await expect(passOn()).rejects.toThrow('cannot dial this node either')
    await expect(passOn()).rejects.toThrow(BusyError)
    expect(sent).toHaveLength(INTRODUCTION_RATES.pair)
    await expect(b.introductions.dialBack(middle.name, { peer: a.name, record: a.record })).rejects.toThrow(BusyError)
    await clock.advance(60_000)
    for (let i = 0; i < INTRODUCTION_RATES.dialled; i++) {
      await expect(b.introductions.dialBack(middle.name, { peer: (await newPeer()).toString(), record: a.record })).rejects.toThrow('not signed')
    }
    await expect(passOn()).rejects.toThrow('60 requests to dial back')
  })
})
