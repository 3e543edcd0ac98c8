import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { TypedEventEmitter } from 'main-event'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { generateEncryptionKey, KeyRing } from '../../../src/crypto/index.js'
import { encodeReport } from '../../../src/mesh/peers/group-report.js'
import { PeerExchange } from '../../../src/mesh/peers/peer-exchange.js'
import { rendezvousDigests } from '../../../src/formation/index.js'
import { KeyLayout, MemoryOrderedStore, nodeKey, openGroupStorage } from '../../../src/storage/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { PeerExchangeInit, Presence } from '../../../src/mesh/peers/peer-exchange.js'
import type { Absence } from '../../../src/formation/index.js'
import type { Met, RequestBody } from '../../../src/wire/index.js'
import type { Connection, Libp2pEvents, Logger, PeerId, Topology } from '@libp2p/interface'

const silent: Logger = Object.assign(() => {}, { error: () => {}, trace: () => {}, enabled: false, newScope: () => silent })
const ids = await Promise.all(Array.from({ length: 4 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))))
const recordOf = (peer: PeerId): Uint8Array => new TextEncoder().encode(`signed by ${peer.toString()}`)
const groupA = new Uint8Array(32).fill(0xaa)
const groupB = new Uint8Array(32).fill(0xbb)

/** Nodes that are all connected, except those in `cut`. */
class Mesh {
  readonly clock = new ManualClock()
  readonly nodes = new Map<string, PeerExchange>()
  readonly topologies = new Map<string, Topology>()
  /** The number of rendezvous keys in each request, in order. */
  readonly requests: number[] = []
  readonly cut = new Set<string>()
  /** Peers whose addresses cannot be stored. */
  readonly spoiled = new Set<string>()
  /** The records that any node has taken in. */
  readonly learned: Uint8Array[] = []
  /** The namespaces that every node says it hosts, when it is asked by name. */
  readonly hosted = new Set<string>()
  /** The names in each request that has some. */
  readonly names: string[][] = []
  signal: AbortSignal | undefined
  readonly events = new TypedEventEmitter<Libp2pEvents>()
  /** Addresses that a node has got since its start. */
  readonly moved = new Map<string, Uint8Array>()

  async add (self: PeerId, store?: MemoryOrderedStore): Promise<PeerExchange> {
    const name = self.toString()
    const isOpen = (other: string): boolean => this.nodes.has(other) && !this.cut.has(other) && !this.cut.has(name)
    const exchange = new PeerExchange({
      clock: this.clock,
      log: silent,
      store,
      components: {
        events: this.events,
        peerId: self,
        peerStore: { get: async () => ({ protocols: [] }) },
        registrar: {
          register: async (_protocol: string, topology: Topology) => {
            this.topologies.set(name, topology)
            return 'topology'
          },
          unregister: () => {}
        },
        connectionManager: { getConnections: (peer?: PeerId) => peer !== undefined && isOpen(peer.toString()) ? [{}] : [] }
      } as unknown as PeerExchangeInit['components'],
      addresses: {
        own: async () => this.moved.get(name) ?? recordOf(self),
        learn: async (peer, record) => {
          if (this.spoiled.has(peer.toString())) throw new Error('the disk is full')
          this.learned.push(record)
          return true
        }
      },
      port: {
        request: async (to, body: RequestBody, { signal }) => {
          this.signal = signal
          if (!isOpen(to.toString())) throw new Error('no connection')
          if (body.stopHosting !== undefined) {
            this.nodes.get(to.toString())?.stoppedHosting(name, body.stopHosting.places)
            return { id: 1 }
          }
          this.requests.push(body.meet?.places.length ?? 0)
          if (body.meet?.forming !== undefined) this.names.push(body.meet.forming.names)
          const forming = body.meet?.forming
          const met = await this.nodes.get(to.toString())?.answer(name, body as never) as Met
          return { id: 1, met: { ...met, hosted: forming && Uint8Array.from(forming.names, each => Number(this.hosted.has(each))) } }
        }
      }
    })
    this.nodes.set(name, exchange)
    await exchange.start()
    return exchange
  }

  /** `b` goes away. */
  disconnect (a: PeerId, b: PeerId): void {
    this.cut.add(b.toString())
    void this.topologies.get(a.toString())?.onDisconnect?.(b)
  }

  /** Returns a function that has libp2p report the same connection again. */
  connect (a: PeerId, b: PeerId): () => void {
    const ends = [[a, { remotePeer: b }], [b, { remotePeer: a }]] as const
    const report = (): void => {
      for (const [self, end] of ends) void this.topologies.get(self.toString())?.onConnect?.(end.remotePeer, end as Connection)
    }
    report()
    return report
  }
}

interface Seen { hosts: Array<[peer: string, clusterId: Uint8Array]>, named: string[], contacts: string[] }
const presence = (namespace: string, init: { keys?: KeyRing, group?: () => Uint8Array | undefined, forming?: boolean } = {}): Presence & Seen => {
  const seen: Seen = { hosts: [], named: [], contacts: [] }
  return {
    namespace,
    keys: init.keys,
    clusterId: init.group ?? (() => undefined),
    isForming: () => init.forming ?? false,
    onContact: peer => { seen.contacts.push(peer) },
    onHost: (peer, clusterId) => { seen.hosts.push([peer, new Uint8Array(clusterId)]) },
    onNamed: peer => { seen.named.push(peer) },
    ...seen
  }
}

let mesh: Mesh
beforeEach(() => { mesh = new Mesh() })
afterEach(async () => {
  for (const node of mesh.nodes.values()) await node.stop()
})

describe('two connected nodes', () => {
  const [a, b] = ids

  it.each([['/raft/shared', [recordOf(a)]], ['/raft/other', []]])('take in the addresses of a peer only if they share a namespace: %s', async (name, expected) => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    two.enter(presence('/raft/shared'))
    const own = presence(name)
    one.enter(own)
    await one.witness(b.toString(), own, { timeoutMs: 1_000 })
    expect(mesh.learned).toEqual(expected)
  })

  it('name a host to a client without remembering that client, until some minutes after the namespace was closed', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    const [closed, reopened] = [presence('/raft/closed'), presence('/raft/reopened')]
    for (const each of [closed, reopened]) one.enter(each)
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    const hosts = (from: PeerId): string[][] => [closed, reopened].map(({ namespace }) => {
      return two.hostsAt(from.toString(), rendezvousDigests(namespace)).map(({ peer }) => peer)
    })
    for (const each of [closed, reopened]) one.leave(each)
    await mesh.clock.advance(60_000)
    for (const client of ids.slice(2)) expect(hosts(client)).toEqual([[a.toString()], [a.toString()]])
    one.enter(reopened)
    await mesh.clock.advance(61_000)
    expect(hosts(ids[2])).toEqual([[], [a.toString()]])
  })

  it('learn about their common namespaces and groups with one request each', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    const common = Array.from({ length: 100 }, (_, i) => [presence(`/raft/${i}`, { group: () => groupA }), presence(`/raft/${i}`, { group: () => groupB })] as const)
    for (const [mine, yours] of common) {
      one.enter(mine)
      two.enter(yours)
    }
    const alone = presence('/raft/alone')
    one.enter(alone)
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    expect(mesh.requests).toEqual([101, 100])
    for (const [mine, yours] of common) {
      expect(mine.hosts[0]).toEqual([b.toString(), groupB])
      expect(yours.hosts[0]).toEqual([a.toString(), groupA])
    }
    expect(alone.hosts).toEqual([])
  })

  it('send nothing more until something changes, and then only the change', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    const now: { group?: Uint8Array } = {}
    const [mine, yours] = [presence('/raft/x', { group: () => now.group }), presence('/raft/x')]
    one.enter(mine)
    for (let i = 0; i < 10; i++) one.enter(presence(`/raft/${i}`))
    two.enter(yours)
    mesh.connect(a, b)
    await mesh.clock.advance(60 * 60_000)
    expect(mesh.requests).toEqual([11, 1])
    expect(mesh.clock.pending).toBe(0)
    expect(yours.hosts.at(-1)).toEqual([a.toString(), new Uint8Array(0)])
    now.group = groupA
    one.changed(mine)
    await mesh.clock.advance(1_000)
    expect(mesh.requests).toEqual([11, 1, 1])
    expect(yours.hosts.at(-1)).toEqual([a.toString(), groupA])
  })

  it('are told everything once for each connection, although libp2p reports it again', async () => {
    const one = await mesh.add(a)
    await mesh.add(b)
    for (let i = 0; i < 10; i++) one.enter(presence(`/raft/${i}`))
    const report = mesh.connect(a, b)
    for (let i = 0; i < 5; i++) {
      await mesh.clock.advance(1_000)
      report()
    }
    await mesh.clock.advance(1_000)
    expect(mesh.requests).toEqual([10])
    // The peer may have restarted.
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    expect(mesh.requests).toEqual([10, 10])
  })

  it('split long lists into several requests', async () => {
    const one = await mesh.add(a)
    await mesh.add(b)
    for (let i = 0; i < 2_500; i++) one.enter(presence(`/raft/${i}`))
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    expect(mesh.requests).toEqual([1_024, 1_024, 452])
  })

  it('retry until the peer responds or disconnects', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    const [mine, yours] = [presence('/raft/x'), presence('/raft/x')]
    two.enter(yours)
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    const answer = two.answer.bind(two)
    two.answer = async () => { throw new Error('busy') }
    one.enter(mine)
    await mesh.clock.advance(10_000)
    expect(mine.hosts).toEqual([])
    two.answer = answer
    await mesh.clock.advance(10_000)
    expect(mine.hosts).toHaveLength(1)
    two.answer = async () => { throw new Error('busy') }
    one.enter(presence('/raft/y'))
    await mesh.clock.advance(10_000)
    mesh.cut.add(b.toString())
    await mesh.clock.advance(60_000)
    expect(mesh.clock.pending).toBe(0)
    expect(one.peers()).toEqual([])
  })
})

describe('a peer that is named again', () => {
  const [a, b] = ids

  it('is told again once the connection is gone, and not at once after it could not be reached', async () => {
    const one = await mesh.add(a)
    await mesh.add(b)
    const mine = presence('/raft/x')
    one.enter(mine)
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    expect(one.isApart(b.toString())).toBe(false)
    mesh.disconnect(a, b)
    expect(one.isApart(b.toString())).toBe(true)
    one.tell(b.toString(), mine)
    await mesh.clock.advance(1_000)
    expect(one.isApart(b.toString())).toBe(false)
    await mesh.clock.advance(15_000)
    expect(one.isApart(b.toString())).toBe(true)
  })

  it('is not dialled for a new namespace after it has gone', async () => {
    const one = await mesh.add(a)
    await mesh.add(b)
    mesh.connect(a, b)
    mesh.disconnect(a, b)
    one.enter(presence('/raft/x'))
    expect(mesh.clock.pending).toBe(0)
  })
})

it('many exchanges at the same time cause no warning about a leak', async () => {
  const one = await mesh.add(ids[0])
  await mesh.add(ids[1])
  one.enter(presence('/raft/x'))
  mesh.connect(ids[0], ids[1])
  await mesh.clock.advance(1_000)
  const warnings: Error[] = []
  const onWarning = (warning: Error): void => { warnings.push(warning) }
  process.on('warning', onWarning)
  for (let i = 0; i < 20; i++) mesh.signal?.addEventListener('abort', () => {})
  await new Promise(resolve => { setImmediate(resolve) })
  process.off('warning', onWarning)
  expect(warnings).toEqual([])
})

describe('a node that two others know', () => {
  const [a, b, between] = ids

  it('can have one ask for the other, which cannot dial it', async () => {
    const [one, two, third] = [await mesh.add(a), await mesh.add(b), await mesh.add(between)]
    const [mine, yours] = [presence('/raft/x'), presence('/raft/x')]
    one.enter(mine)
    third.enter(yours)
    mesh.connect(a, between)
    await mesh.clock.advance(1_000)
    two.enter(presence('/raft/x'))
    mesh.connect(b, between)
    await mesh.clock.advance(1_000)
    expect(mine.named).toEqual([])
    third.invite(a.toString(), yours)
    await mesh.clock.advance(1_000)
    expect(mine.named).toEqual([b.toString()])
    const requests = mesh.requests.length
    await mesh.clock.advance(60_000)
    expect(mesh.requests).toHaveLength(requests)
  })

  it('introduces them, although it has no namespaces', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    await mesh.add(between)
    const [mine, yours] = [presence('/raft/x'), presence('/raft/x')]
    one.enter(mine)
    two.enter(yours)
    mesh.connect(a, between)
    await mesh.clock.advance(1_000)
    mesh.connect(b, between)
    await mesh.clock.advance(1_000)
    expect(yours.named).toEqual([a.toString()])
  })

  it('introduces a node with the addresses that it has got meanwhile', async () => {
    const one = await mesh.add(a)
    const third = await mesh.add(between)
    for (let i = 0; i < 3; i++) one.enter(presence(`/raft/${i}`))
    mesh.connect(a, between)
    await mesh.clock.advance(1_000)
    const record = new TextEncoder().encode('moved')
    mesh.moved.set(a.toString(), record)
    for (let i = 0; i < 3; i++) {
      mesh.events.dispatchEvent(new CustomEvent('self:peer:update') as Libp2pEvents['self:peer:update'])
      await mesh.clock.advance(1_000)
    }
    expect(mesh.requests).toEqual([3, 1])
    const meet = { places: rendezvousDigests('/raft/2'), reports: [], record: new Uint8Array(0) }
    expect((await third.answer(b.toString(), { namespace: '', meet })).peers).toMatchObject([{ peer: a.toString(), record }])
  })

  it('forgets disconnected peers after two minutes, and keeps connected ones', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    const third = await mesh.add(between)
    one.enter(presence('/raft/x'))
    two.enter(presence('/raft/x'))
    mesh.connect(a, between)
    mesh.connect(b, between)
    await mesh.clock.advance(1_000)
    mesh.cut.add(a.toString())
    await mesh.clock.advance(121_000)
    const meet = { places: rendezvousDigests('/raft/x'), reports: [], record: new Uint8Array(0) }
    expect((await third.answer(ids[3].toString(), { namespace: '', meet })).peers.map(({ peer }) => peer)).toEqual([b.toString()])
  })

  it('keeps a limited number of peers, and ignores invalid rendezvous keys', async () => {
    const node = await mesh.add(between)
    const meet = { places: [...rendezvousDigests('/raft/x'), new Uint8Array(5)], reports: [], record: new Uint8Array(0) }
    for (let i = 0; i < 100; i++) await node.answer(`peer${i}`, { namespace: '', meet })
    const { peers, places } = await node.answer(a.toString(), { namespace: '', meet })
    expect(peers).toHaveLength(64)
    expect(peers.map(({ peer }) => peer)).toContain('peer99')
    expect(places).toEqual([{ peers: Array.from({ length: 64 }, (_, i) => i) }, { peers: [] }])
  })

  it('introduces the others although the addresses of one cannot be stored', async () => {
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    await mesh.add(between)
    const yours = presence('/raft/x')
    one.enter(presence('/raft/x'))
    two.enter(yours)
    mesh.spoiled.add(a.toString())
    mesh.connect(a, between)
    await mesh.clock.advance(1_000)
    mesh.connect(b, between)
    await mesh.clock.advance(1_000)
    expect(yours.named).toEqual([a.toString()])
  })

  it('names no more peers than fit into one response', async () => {
    const node = await mesh.add(between)
    const place = (n: number): Uint8Array => new Uint8Array(32).fill(n)
    const record = new Uint8Array(4_096)
    for (let i = 0; i < 2_000; i++) await node.answer(`peer${i}`, { namespace: '', meet: { places: [place(i >> 6)], reports: [], record } })
    const places = Array.from({ length: 32 }, (_, i) => place(i))
    const met = await node.answer(a.toString(), { namespace: '', meet: { places, reports: [], record } })
    expect(met.peers).toHaveLength(1_024)
    expect(met.places.flatMap(({ peers }) => peers).every(position => position < 1_024)).toBe(true)
  })

  it('reports a group with a key on its disk after a restart, to holders of that key, until the group is erased', async () => {
    const [store, keys] = [new MemoryOrderedStore(), new KeyRing(generateEncryptionKey())]
    await (await openGroupStorage(store, '/raft/old')).create({ clusterId: groupA, incarnation: 'a'.repeat(16) })
    const old = presence('/raft/old', { keys, group: () => groupA })
    const before = await mesh.add(between, store)
    before.enter(old)
    await before.stop()
    const node = await mesh.add(between, store)
    await node.onDisk.load()
    const one = await mesh.add(a)
    const isDormant = async (ring: KeyRing): Promise<boolean> => {
      return (await one.meet(between.toString(), { namespace: '/raft/old', keys: ring }, { timeoutMs: 1_000 })).dormant
    }
    expect([await isDormant(keys), await isDormant(new KeyRing(generateEncryptionKey()))]).toEqual([true, false])

    const close = async (): Promise<void> => {
      node.enter(old)
      node.leave(old)
      await mesh.clock.advance(3 * 60_000)
    }
    await close()
    expect(await isDormant(keys)).toBe(true)
    await store.batch([{ type: 'del', key: new KeyLayout('/raft/old').identity }], { sync: true })
    expect(await isDormant(keys)).toBe(false)
    await close()
    expect(await store.get(nodeKey('places/raft/old'))).toBeUndefined()
  })

  it('reports whether its disk has a group of the namespace', async () => {
    const store = new MemoryOrderedStore()
    await (await openGroupStorage(store, '/raft/old')).create({ clusterId: groupA, incarnation: 'a'.repeat(16) })
    const node = await mesh.add(between, store)
    const one = await mesh.add(a)
    const isDormant = async (namespace: string): Promise<boolean> => {
      return (await one.meet(between.toString(), { namespace, keys: undefined }, { timeoutMs: 1_000, signal: new AbortController().signal })).dormant
    }
    expect([await isDormant('/raft/old'), await isDormant('/raft/new')]).toEqual([true, false])
    expect((await node.answer(a.toString(), { namespace: '', meet: { places: [], reports: [], record: new Uint8Array(0) } })).dormant).toBe(false)
  })
})

describe('a namespace with an encryption key', () => {
  const [a, b] = ids

  it('exchanges groups only with peers that have the key', async () => {
    const secret = generateEncryptionKey()
    const [one, two] = [await mesh.add(a), await mesh.add(b)]
    const mine = presence('/raft/x', { keys: new KeyRing(secret), group: () => groupA })
    const yours = presence('/raft/x', { keys: new KeyRing({ keys: [generateEncryptionKey(), secret] }), group: () => groupB })
    one.enter(mine)
    two.enter(yours)
    mesh.connect(a, b)
    await mesh.clock.advance(1_000)
    expect(mine.hosts[0]).toEqual([b.toString(), groupB])
    const heard = mine.hosts.length

    // Every peer that received the rendezvous key can send it, and can replay the report of another node.
    const places = rendezvousDigests('/raft/x', mine.keys)
    const replayed = (await two.answer(ids[3].toString(), { namespace: '', meet: { places, reports: [], record: new Uint8Array(0) } })).places[0].report
    for (const report of [groupB, new Uint8Array(0), new Uint8Array(64), replayed as Uint8Array]) {
      await one.answer(ids[3].toString(), { namespace: '', meet: { places, reports: [report], record: new Uint8Array(0) } })
    }
    expect(mine.hosts).toHaveLength(heard)
  })
})

it('a namespace that is forming is informed about every raftmesh node', async () => {
  const [a, b, c] = ids
  const one = await mesh.add(a)
  for (const other of [b, c]) await mesh.add(other)
  mesh.connect(a, b)
  const forming = presence('/raft/new', { forming: true })
  const formed = presence('/raft/old')
  one.enter(forming)
  one.enter(formed)
  mesh.connect(a, c)
  expect(forming.contacts).toEqual([b.toString(), c.toString()])
  expect(formed.contacts).toEqual([])
})

describe('a witness', () => {
  const [a, b, between] = ids
  const limits = { timeoutMs: 1_000 }
  const [key, newKey] = [generateEncryptionKey(), generateEncryptionKey()]

  /** `a` and `b` are connected to a node that hosts nothing and has no key. */
  async function setUp (mine: Presence, yours: Presence): Promise<{ other: PeerExchange, witness: PeerExchange, ask: () => Promise<unknown> }> {
    const [one, other, witness] = [await mesh.add(a), await mesh.add(b), await mesh.add(between)]
    other.enter(yours)
    mesh.connect(b, between)
    await mesh.clock.advance(100)
    return { other, witness, ask: async () => await one.witness(between.toString(), mine, limits) }
  }

  it('names a peer with its group, for as long as that peer is connected', async () => {
    const { ask } = await setUp(presence('/raft/x'), presence('/raft/x', { group: () => groupA }))
    expect(await ask()).toEqual([{ peer: b.toString(), clusterId: groupA }])
    mesh.disconnect(between, b)
    expect(await ask()).toEqual([])
  })

  it('finds out that a peer has left the namespace, with one request however often it is asked', async () => {
    const yours = presence('/raft/x')
    const { other, ask } = await setUp(presence('/raft/x'), yours)
    other.leave(yours)
    const before = mesh.requests.length
    await Promise.all([ask(), ask(), ask()])
    await mesh.clock.advance(100)
    expect(mesh.requests.length - before).toBe(3 + 1)
    expect(await ask()).toEqual([])
  })

  it('names a connected peer that does not respond for a minute only, and again when it responds', async () => {
    const { other, ask } = await setUp(presence('/raft/x'), presence('/raft/x'))
    const answer = vi.spyOn(other, 'answer').mockRejectedValue(new Error('no response in time'))
    for (const [ms, count] of [[0, 1], [50_000, 1], [15_000, 0]]) {
      await mesh.clock.advance(ms)
      expect(await ask()).toHaveLength(count)
    }
    answer.mockRestore()
    await mesh.clock.advance(2_000)
    expect(await ask()).toHaveLength(1)
  })

  it('passes on the proof of a key that it lacks, also during a rotation', async () => {
    const { ask } = await setUp(presence('/raft/x', { keys: new KeyRing({ keys: [newKey, key] }) }), presence('/raft/x', { keys: new KeyRing(key) }))
    expect(await ask()).toEqual([{ peer: b.toString(), clusterId: undefined }])
  })

  it('is not believed about a peer without a proof, or with the proof of another peer', async () => {
    const keys = new KeyRing(key)
    const { other, witness, ask } = await setUp(presence('/raft/x', { keys }), presence('/raft/y'))
    const places = rendezvousDigests('/raft/x', keys)
    const copied = encodeReport(undefined, keys.keys[0], { namespace: '/raft/x', peer: a.toString() })
    vi.spyOn(other, 'answer').mockRejectedValue(new Error('no response in time'))
    for (const report of [new Uint8Array(0), new Uint8Array(32), copied]) {
      await witness.answer(b.toString(), { namespace: '', meet: { places, reports: [report], record: recordOf(b) } })
      expect(await ask()).toEqual([])
    }
  })
})

describe('a question about several forming namespaces', () => {
  const [a, b, other] = ids
  const options = { timeoutMs: 5_000, maxDelayMs: 1_000, onSent: () => {} }
  const record = new Uint8Array(0)
  const newKeys = (): KeyRing => new KeyRing(generateEncryptionKey())

  /** Returns the node `a`, which has these namespaces, and `b`, which has none. */
  async function connect (presences: readonly Presence[], store?: MemoryOrderedStore): Promise<[PeerExchange, PeerExchange]> {
    const [one, two] = [await mesh.add(a), await mesh.add(b, store)]
    mesh.connect(a, b)
    for (const each of presences) one.enter(each)
    return [one, two]
  }

  async function ask (from: PeerExchange, presences: readonly Presence[]): Promise<Array<Absence | undefined>> {
    const answers = Promise.all(presences.map(async each => await from.askTogether(b.toString(), each, options)))
    await mesh.clock.advance(1_000)
    return await answers
  }

  it('names the other founders of each namespace under its own key, and tells the peer in the same request', async () => {
    const keys = newKeys()
    const presences = [presence('/raft/plain'), presence('/raft/sealed', { keys }), presence('/raft/other-key', { keys: newKeys() })]
    const [one, two] = await connect(presences)
    const places = ['/raft/sealed', '/raft/other-key'].flatMap(name => rendezvousDigests(name, keys))
    await two.answer(other.toString(), { namespace: '', meet: { places, reports: [], record } })
    expect((await ask(one, presences)).map(absence => absence?.peers)).toEqual([[], [other.toString()], []])
    expect(mesh.requests).toEqual([3])
    expect(two.hostsAt('', rendezvousDigests('/raft/plain')).map(({ peer }) => peer)).toEqual([a.toString()])
  })

  it('says of each namespace what a single question says about the disk', async () => {
    const [store, keys] = [new MemoryOrderedStore(), newKeys()]
    const stored = [presence('/raft/plain'), presence('/raft/sealed', { keys }), presence('/raft/other-key', { keys: newKeys() })]
    await store.batch(stored.map(({ namespace }) => ({ type: 'put', key: new KeyLayout(namespace).identity, value: groupA })), { sync: false })
    const presences = [...stored, presence('/raft/new')]
    const [one, two] = await connect(presences, store)
    for (const name of ['/raft/sealed', '/raft/other-key']) two.onDisk.record(name, rendezvousDigests(name, keys))
    const answers = await ask(one, presences)
    expect(answers.map(absence => absence?.dormant)).toEqual([true, true, false, false])
    expect(answers).toEqual(await Promise.all(presences.map(async each => await one.meet(b.toString(), each, options))))
  })

  it('gives no answer for a namespace that the peer hosts, with whatever key', async () => {
    const presences = [presence('/raft/hosted', { keys: newKeys() }), presence('/raft/new')]
    const [one] = await connect(presences)
    mesh.hosted.add('/raft/hosted')
    expect(await ask(one, presences)).toEqual([undefined, { dormant: false, peers: [] }])
  })

  it('gives no answer for a namespace whose peers did not all fit into the response', async () => {
    const presences = Array.from({ length: 18 }, (_, i) => presence(`/raft/${i}`))
    const [one, two] = await connect(presences)
    for (const [i, { namespace }] of presences.entries()) {
      const meet = { places: rendezvousDigests(namespace), reports: [], record }
      for (let n = 0; n < 60; n++) await two.answer(`peer${i}x${n}`, { namespace: '', meet })
    }
    expect((await ask(one, presences)).map(absence => absence !== undefined)).toEqual([...Array<boolean>(17).fill(true), false])
  })

  it('leaves out a namespace that was closed meanwhile, and names none that is only told', async () => {
    const [closed, open] = [presence('/raft/closed'), presence('/raft/open')]
    const [one] = await connect([closed, open, presence('/raft/told', { keys: newKeys() })])
    const answers = ask(one, [closed, open])
    one.leave(closed)
    expect(await answers).toEqual([undefined, { dormant: false, peers: [] }])
    expect(mesh.names).toEqual([['/raft/open']])
  })

  it('is not sent to a peer that has reported the namespace, or that is not connected', async () => {
    const [one, two] = await connect([])
    two.enter(presence('/raft/x'))
    await mesh.clock.advance(1_000)
    const [x, y] = [presence('/raft/x'), presence('/raft/y')]
    for (const each of [x, y]) one.enter(each)
    expect(one.askTogether(b.toString(), x, options)).toBeUndefined()
    expect(one.askTogether(other.toString(), y, options)).toBeUndefined()
  })
})
