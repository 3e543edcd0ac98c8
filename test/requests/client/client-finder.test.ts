import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { describe, expect, it } from 'vitest'
import { NotAuthorizedError, UnavailableError, UnknownNamespaceError } from '../../../src/errors.js'
import { ClientFinder } from '../../../src/requests/client/client-finder.js'
import { ClientGroup } from '../../../src/requests/client/client-group.js'
import { ClientRouting } from '../../../src/requests/client/client-routing.js'
import { TRACK_MS, TrackingPace } from '../../../src/requests/client/member-tracker.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { NodeContext } from '../../../src/member/context/node-context.js'
import type { RequestBody, Response } from '../../../src/wire/index.js'
import type { Libp2pEvents, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [self, a, b, c] = await Promise.all([makePeer(), makePeer(), makePeer(), makePeer()])
const address = multiaddr('/ip4/192.0.2.1/tcp/4001')

/** The outcome of a request to a peer, or of a dial. */
type Fate<T> = T | Error | 'hangs'
const serves: Response = { id: 1, peerList: { peers: [], configurationIndex: 0, clusterId: new Uint8Array(0) } }

interface Setup {
  clock: ManualClock, routing: ClientRouting, finder: ClientFinder, connect: (peer: PeerId) => void, disconnect: (peer: PeerId) => void,
  asked: PeerId[], questions: RequestBody[], fates: Map<PeerId, Fate<Response>>, dials: Array<Fate<PeerId>>
}

async function fate<T> (what: Fate<T> | undefined): Promise<T> {
  if (what instanceof Error) throw what
  return what === undefined || what === 'hangs' ? await new Promise<never>(() => {}) : what
}

/** Creates a finder. No peer is ever identified, and the DHT hangs unless the test sets `providers`. */
function setup (options: { named?: Array<PeerId | Multiaddr> } & Partial<Record<'connected' | 'providers' | 'trusted' | 'known' | 'slowAddresses' | 'hosts', PeerId[]>> = {}): Setup {
  const clock = new ManualClock()
  const routing: ClientRouting = new ClientRouting(clock, () => 0, peer => group.trusts(peer))
  const events = new TypedEventEmitter<Libp2pEvents>()
  const connected = [...options.connected ?? []]
  const asked: PeerId[] = []
  const questions: RequestBody[] = []
  const fates: Setup['fates'] = new Map()
  const dials: Setup['dials'] = []
  const log = Object.assign(() => {}, { error: () => {}, trace: () => {} })
  const node = {
    self,
    clock,
    logger: { forComponent: () => log },
    addresses: { learn: async (peer: PeerId) => await fate(options.slowAddresses?.some(slow => slow.equals(peer)) === true ? 'hangs' : true) },
    port: {
      request: async (peer: PeerId, body: RequestBody) => {
        if (body.findHosts !== undefined) {
          questions.push(body)
          const hosts = await fate<PeerId[]>(options.hosts ?? new UnknownNamespaceError('an older node'))
          return { id: 1, hosts: { peers: hosts.map(host => ({ peer: host.toString(), record: new Uint8Array(0), ageMs: 0, member: false })) } }
        }
        asked.push(peer)
        return await fate([...fates].find(([id]) => id.equals(peer))?.[1])
      }
    },
    components: {
      events,
      registrar: { register: async () => 'id', unregister: () => {} },
      connectionManager: {
        getConnections: (peer?: PeerId) => connected.filter(other => peer?.equals(other) ?? true).map(remotePeer => ({ remotePeer })),
        openConnection: async () => ({ remotePeer: await fate(dials.shift()) })
      }
    },
    routing: {
      search: async (_cid: unknown, _signal: AbortSignal, onFound: (peer: PeerId) => void) => {
        if (options.providers === undefined) await fate('hangs')
        for (const id of options.providers ?? []) onFound(id)
      }
    }
  }
  const { trusted } = options
  const trusts = trusted === undefined ? undefined : (name: string): boolean => trusted.some(peer => peer.toString() === name)
  const group: ClientGroup = new ClientGroup({ namespace: '/raft/t', port: node.port, trusts, onChange: () => { routing.dropUntrusted() } })
  const finder = new ClientFinder('/raft/t', options.named ?? [], node as unknown as NodeContext, routing, group, () => undefined, () => false, () => options.known?.map(String) ?? [])
  const connect = (peer: PeerId): void => {
    connected.push(peer)
    events.safeDispatchEvent('peer:connect', { detail: peer })
  }
  const disconnect = (peer: PeerId): void => { events.safeDispatchEvent('peer:disconnect', { detail: peer }) }
  return { clock, routing, finder, connect, disconnect, asked, questions, fates, dials }
}

describe('ClientFinder', () => {
  it('finds a connected peer that was never identified, even if another peer, a dial and the DHT hang', async () => {
    const { clock, routing, finder, fates, dials } = setup({ connected: [a, b], named: [address] })
    dials.push('hangs')
    fates.set(a, 'hangs').set(b, serves)
    finder.search()
    await clock.advance(0)
    expect(routing.pick()).toBe(b)
  })

  it('finds a host that a connected peer names while the DHT hangs, and does not tell that peer the name', async () => {
    const { clock, routing, finder, fates, questions } = setup({ connected: [a], hosts: [b] })
    fates.set(a, new UnknownNamespaceError('not here')).set(b, serves)
    finder.search()
    await clock.advance(0)
    expect(routing.pick()?.equals(b)).toBe(true)
    expect(questions.map(({ namespace, meet }) => [namespace, meet])).toEqual([['', undefined]])
  })

  it('uses no host that a peer names if the client does not trust it', async () => {
    const { clock, routing, finder, fates, asked } = setup({ connected: [a], hosts: [b], trusted: [a] })
    fates.set(a, new UnknownNamespaceError('not here')).set(b, serves)
    finder.search()
    await clock.advance(0)
    expect([routing.pick(), asked]).toEqual([undefined, [a]])
  })

  it('asks the DHT if the connected peer does not know that question, and all peers that it knows are gone', async () => {
    const { clock, routing, finder, fates } = setup({ connected: [a], providers: [b] })
    routing.add(c)
    fates.set(a, new UnknownNamespaceError('not here')).set(b, serves)
    finder.search()
    await clock.advance(1_000)
    expect(routing.knows(b)).toBe(true)
  })

  it('asks a peer when it connects, and stops after it has found one', async () => {
    const { clock, routing, fates, connect, asked } = setup()
    fates.set(a, serves).set(b, serves)
    connect(a)
    await clock.advance(0)
    expect(routing.pick()).toBe(a)
    connect(b)
    await clock.advance(0)
    expect(asked).toEqual([a])
  })

  it('dials an address again after a failure, while the DHT hangs', async () => {
    const { clock, routing, finder, fates, dials } = setup({ named: [address] })
    dials.push(new Error('ECONNREFUSED'), a)
    fates.set(a, serves)
    finder.search()
    await clock.advance(500)
    expect(routing.pick()).toBeUndefined()
    finder.search()
    await clock.advance(0)
    expect(routing.pick()).toBe(a)
  })

  it('asks peers from the options and from the DHT', async () => {
    const { clock, routing, finder, fates } = setup({ named: [a], providers: [self, b] })
    fates.set(a, new UnknownNamespaceError('not here')).set(b, serves)
    finder.search()
    await clock.advance(250)
    expect(routing.pick()).toBe(b)
  })

  it('accepts a peer that refuses this client, so that the request itself gets the error', async () => {
    const { clock, routing, finder, fates } = setup({ connected: [a] })
    fates.set(a, new NotAuthorizedError('not you'))
    finder.search()
    await clock.advance(0)
    expect(routing.pick()).toBe(a)
  })

  it('ignores peers of other groups than the first one, and reports them', async () => {
    const { clock, routing, finder, fates } = setup({ connected: [a, b], named: [c] })
    const inGroup = (n: number, member: PeerId): Response => {
      const peers = [{ peer: member.toString(), record: new Uint8Array(0), ageMs: 0, member: true }]
      return { id: 1, peerList: { peers, configurationIndex: 0, clusterId: new Uint8Array(32).fill(n) } }
    }
    fates.set(a, inGroup(1, a)).set(b, inGroup(2, b)).set(c, inGroup(1, c))
    finder.search()
    await clock.advance(0)
    expect(routing.peers().map(String)).toEqual([a.toString(), c.toString()])
    expect(finder.report()).toContain(`peer ${b.toString()} is in another group that is named /raft/t, cluster ${'02'.repeat(32)}`)
  })

  it('asks only trusted peers and the members that they name', async () => {
    const { clock, routing, finder, fates, asked, connect } = setup({ connected: [b, c], named: [a], providers: [b, c], trusted: [a] })
    const list = (configurationIndex: number, ...members: PeerId[]): Response => ({
      id: 1, peerList: {
        clusterId: new Uint8Array(32).fill(1), configurationIndex,
        peers: [a, b, c].map(peer => ({ peer: peer.toString(), record: new Uint8Array(0), ageMs: 0, member: members.includes(peer) }))
      }
    })
    fates.set(a, list(1, a, b)).set(b, 'hangs').set(c, list(9, c))
    finder.search()
    connect(c)
    await clock.advance(0)
    expect(asked[0]).toBe(a)
    expect(routing.peers().map(String)).toEqual([a, b].map(String))
    routing.hosts(c)
    routing.leads(c)
    routing.served(c)
    expect(await finder.reach(c, a)).toBe(false)
    expect(routing.peers().map(String)).toEqual([a, b].map(String))
    // b was removed from the group, and reports that.
    fates.set(b, list(3, a))
    finder.refresh(b)
    await clock.advance(0)
    expect(routing.peers().map(String)).toEqual([a].map(String))
    expect(asked).not.toContain(c)
  })

  it('learns about other peers from a response', async () => {
    const { clock, routing, finder, fates } = setup({ connected: [a] })
    fates.set(a, { id: 1, peerList: {
      peers: [{ peer: c.toString(), record: new Uint8Array(0), ageMs: 0, member: false }, { peer: self.toString(), record: new Uint8Array(0), ageMs: 0, member: false }],
      configurationIndex: 0, clusterId: new Uint8Array(0)
    } })
    finder.search()
    await clock.advance(0)
    expect(routing.peers().map(String)).toEqual([a.toString(), c.toString()])
  })

  it('reports the result of each step', async () => {
    const { clock, finder, fates, dials } = setup({ connected: [a, b, c], named: [address], providers: [] })
    dials.push(new Error('ECONNREFUSED'))
    fates.set(a, new UnknownNamespaceError('not here')).set(b, 'hangs')
    fates.set(c, new UnavailableError('cannot open a command stream', { cause: new Error('protocol selection failed') }))
    finder.search()
    await clock.advance(250)
    expect(finder.report().split('; ')).toEqual([
      `peer ${a.toString()} does not serve /raft/t`, `peer ${b.toString()} has not responded for 250 ms`, `peer ${c.toString()} did not respond: protocol selection failed`,
      `${address.toString()} could not be dialled: ECONNREFUSED`, 'the DHT found no peer'
    ])
  })

  it('reports a limited number of steps', async () => {
    const peers = await Promise.all(Array.from({ length: 20 }, makePeer))
    const { clock, finder, fates } = setup({ connected: peers })
    for (const peer of peers) fates.set(peer, new UnknownNamespaceError('not here'))
    finder.search()
    await clock.advance(0)
    expect(finder.report().split('; ')).toHaveLength(9)
    expect(finder.report()).toMatch(/and 13 more$/)
  })
})

/** The response of a peer that follows `leader`, and knows these members and other peers. */
function listOf (leader: PeerId | undefined, members: PeerId[], others: PeerId[] = [], configurationIndex = 1): Response {
  const peers = [...members, ...others].map(peer => ({ peer: peer.toString(), record: new Uint8Array(0), ageMs: 0, member: members.includes(peer) }))
  return { id: 1, peerList: { clusterId: new Uint8Array(32).fill(1), configurationIndex, peers, leader: leader?.toString() } }
}

describe('a search in which a node that is still joining responds first', () => {
  const [joiner, member] = [a, b]

  /** Plays ten seconds of a write that the joiner refuses. Returns the peers that got it. */
  async function tried ({ clock, routing, finder }: Setup): Promise<string[]> {
    const peers: string[] = []
    for (let ms = 0; ms < 10_000 && !peers.includes(member.toString()); ms += 250) {
      const peer = routing.pick()
      if (peer !== undefined) peers.push(peer.toString())
      if (peer?.equals(joiner) === true) routing.failed(joiner)
      if (routing.pick() === undefined) finder.search()
      await clock.advance(250)
    }
    return peers
  }

  it('uses a member that its node knows, while that is too busy for the exchange', async () => {
    const world = setup({ connected: [joiner, member], known: [joiner, member] })
    world.fates.set(joiner, listOf(undefined, [], [joiner])).set(member, 'hangs')
    expect(await tried(world)).toContain(member.toString())
  })

  it('goes on to the DHT', async () => {
    const world = setup({ connected: [joiner], providers: [member] })
    world.fates.set(joiner, listOf(undefined, [], [joiner])).set(member, listOf(member, [member]))
    expect(await tried(world)).toContain(member.toString())
  })

  it('uses a member that the joiner names, while the address of another peer is still being stored', async () => {
    const world = setup({ connected: [joiner], slowAddresses: [joiner] })
    world.fates.set(joiner, listOf(undefined, [], [joiner, member]))
    expect(await tried(world)).toContain(member.toString())
  })

  it('lets the joiner rest', async () => {
    const world = setup({ connected: [joiner] })
    world.fates.set(joiner, listOf(undefined, [], [joiner]))
    expect((await tried(world)).length).toBeLessThan(10)
  })
})

describe('a client that sends no requests', () => {
  const gone = new UnavailableError('ECONNREFUSED')

  it.each([['any peer', undefined], ['named peers', [a]]])('follows a group whose members are all replaced, if it trusts %s', async (_trust, trusted) => {
    const { clock, routing, finder, fates } = setup({ named: [a], trusted })
    finder.trackMembers(new TrackingPace(clock, () => 1))
    fates.set(a, listOf(a, [a]))
    await clock.advance(3 * TRACK_MS)
    routing.leads(a)
    for (const [index, old, fresh] of [[2, a, b], [4, b, c]] as const) {
      fates.set(old, listOf(old, [old, fresh], [], index))
      await clock.advance(TRACK_MS)
      fates.set(old, gone).set(fresh, listOf(fresh, [fresh], [], index + 1))
      await clock.advance(TRACK_MS)
      expect(routing.pick()?.toString()).toBe(fresh.toString())
    }
  })

  it('follows a rolling update that is over before its next regular request', async () => {
    const { clock, routing, finder, fates, disconnect } = setup({ named: [a] })
    finder.trackMembers(new TrackingPace(clock, () => 1))
    fates.set(a, listOf(a, [a, b]))
    await clock.advance(3 * TRACK_MS)
    fates.set(a, gone).set(b, listOf(b, [b, c], [], 2))
    disconnect(a)
    await clock.advance(TRACK_MS / 4)
    expect(routing.knows(c)).toBe(true)
  })

  it('keeps its pace if a stranger disconnects, and its limit if a member does so again and again', async () => {
    const { clock, finder, fates, asked, disconnect } = setup({ named: [a] })
    finder.trackMembers(new TrackingPace(clock, () => 5))
    fates.set(a, listOf(a, [a, b])).set(b, listOf(a, [a, b]))
    await clock.advance(5 * TRACK_MS)
    const askedWhileFlapping = async (peer: PeerId): Promise<number> => {
      asked.length = 0
      for (let ms = 0; ms < 10_000; ms += 10) {
        disconnect(peer)
        await clock.advance(10)
      }
      return asked.length
    }
    expect(await askedWhileFlapping(c)).toBe(5)
    // Ten extra requests a second, of which the first needs no wait.
    expect(await askedWhileFlapping(b)).toBe(5 + 101)
  })

  it('follows a member that disconnects after a long election', async () => {
    const { clock, routing, finder, fates, disconnect } = setup({ named: [a] })
    finder.trackMembers(new TrackingPace(clock, () => 1))
    fates.set(a, listOf(a, [a, b]))
    await clock.advance(3 * TRACK_MS)
    fates.set(a, listOf(undefined, [a, b])).set(b, listOf(undefined, [a, b]))
    await clock.advance(3 * TRACK_MS)
    fates.set(a, gone).set(b, listOf(b, [b, c], [], 2))
    disconnect(a)
    await clock.advance(0)
    expect(routing.knows(c)).toBe(true)
  })

  it('asks at once on a node with many clients, and does not wait for the member that has gone', async () => {
    const { clock, routing, finder, fates, disconnect } = setup({ named: [a] })
    const pace = new TrackingPace(clock, () => 100)
    finder.trackMembers(pace)
    fates.set(a, listOf(a, [a, b]))
    await clock.advance(3 * pace.regularMs)
    fates.set(a, 'hangs').set(b, listOf(b, [b, c], [], 2))
    disconnect(a)
    await clock.advance(0)
    expect(routing.knows(c)).toBe(true)
  })

  it('does not keep asking a member that closes each connection without a response', async () => {
    const { clock, finder, fates, asked, disconnect } = setup({ named: [a] })
    finder.trackMembers(new TrackingPace(clock, () => 1))
    fates.set(a, listOf(a, [a]))
    await clock.advance(3 * TRACK_MS)
    fates.set(a, gone)
    asked.length = 0
    for (let ms = 0; ms < 10_000; ms += 10) {
      disconnect(a)
      await clock.advance(10)
    }
    expect(asked.length).toBeLessThan(20)
  })

  it('forgets a member that has left, but not one that is only out of reach', async () => {
    const { clock, routing, finder, fates } = setup({ named: [a] })
    finder.trackMembers(new TrackingPace(clock, () => 1))
    fates.set(a, listOf(a, [a, b, c]))
    await clock.advance(3 * TRACK_MS)
    expect([b, c].map(peer => routing.knows(peer))).toEqual([true, true])
    fates.set(a, listOf(a, [a, b], [], 2))
    await clock.advance(TRACK_MS)
    expect([b, c].map(peer => routing.knows(peer))).toEqual([true, false])
  })

  it('asks one member, less often on a node with many clients, and not after it is closed', async () => {
    const { clock, finder, fates, asked } = setup({ named: [a] })
    let clients = 1
    finder.trackMembers(new TrackingPace(clock, () => clients))
    fates.set(a, listOf(a, [a, b])).set(b, listOf(a, [a, b]))
    const askedIn = async (ms: number): Promise<number> => {
      asked.length = 0
      await clock.advance(ms)
      return asked.length
    }
    await clock.advance(5 * TRACK_MS)
    expect(await askedIn(5 * TRACK_MS)).toBe(5)
    clients = 1_000
    expect(await askedIn(60_000)).toBe(1)
    finder.close()
    expect(await askedIn(600_000)).toBe(0)
  })
})
