import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { DhtPeers } from '../../../src/mesh/dht/dht-peers.js'
import { NEAREST } from '../../../src/mesh/dht/distance.js'
import { peerIdOf } from '../../../src/wire/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { ProviderWatch } from '../../../src/mesh/dht/dht-records.js'
import type { AddressUser } from '../../../src/mesh/peers/address-keeper.js'
import type { Connection, PeerId } from '@libp2p/interface'

const [self, ...all] = await Promise.all(Array.from({ length: 401 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))))
const [a, b] = all
const MINUTE = 60_000
const HOUR = 60 * MINUTE
const log = Object.assign(() => {}, { error: () => {}, trace: () => {} }) as never

/** A node with a routing table, whose peers live unless the test says otherwise. */
class World {
  readonly clock = new ManualClock()
  readonly events = new TypedEventEmitter()
  readonly tableEvents = new TypedEventEmitter()
  readonly kadEvents = new TypedEventEmitter()
  readonly table = new Set<string>()
  readonly dead = new Set<string>()
  readonly providers = new Set<string>()
  readonly connections = new Map<string, Connection>()
  readonly released = new Set<Connection>()
  readonly dials: string[] = []
  /** The dials that may ask other nodes for an address. */
  readonly questions: string[] = []
  readonly peers: DhtPeers
  mode = 'server'
  namespaces = 0
  watch!: ProviderWatch
  kept!: AddressUser

  constructor (isMadeByProgram = false) {
    const routingTable = Object.assign(this.tableEvents, {
      kb: { toIterable: () => [...this.table].map(peer => ({ peerId: peerIdOf(peer) })) },
      add: async (peer: PeerId) => { this.add(peer) },
      remove: async (peer: PeerId) => { if (this.table.delete(peer.toString())) this.tableEvents.safeDispatchEvent('peer:remove', { detail: peer }) }
    })
    const getConnections = (peer?: PeerId): Connection[] => [...this.connections.values()].filter(({ remotePeer }) => peer?.equals(remotePeer) ?? true)
    this.peers = new DhtPeers({
      kad: Object.assign(this.kadEvents, { protocol: '/kad', getMode: () => this.mode, routingTable }) as never,
      records: isMadeByProgram ? undefined : { follow: (watch: ProviderWatch) => { this.watch = watch }, hasProvider: (peer: string) => this.providers.has(peer) } as never,
      components: {
        peerId: self,
        events: this.events,
        connectionManager: { getConnections },
        peerStore: { get: async () => ({ protocols: ['/kad'], addresses: [{ multiaddr: multiaddr('/ip4/192.0.2.1/tcp/1') }] }) }
      } as never,
      addresses: { keep: user => { this.kept = user }, note: async () => true, written: async () => {} },
      dialer: {
        dialKnown: async peer => this.#dial(peer),
        dialNamed: async peer => {
          this.questions.push(peer.toString())
          return this.#dial(peer)
        }
      },
      isReleased: connection => this.released.has(connection),
      namespaces: () => this.namespaces,
      clock: this.clock,
      log
    })
    this.peers.start()
  }

  #dial (peer: PeerId): Connection {
    this.dials.push(peer.toString())
    if (this.dead.has(peer.toString())) throw new Error('refused')
    return this.connect(peer)
  }

  add (peer: PeerId): void {
    if (this.table.has(peer.toString())) return
    this.table.add(peer.toString())
    this.tableEvents.safeDispatchEvent('peer:add', { detail: peer })
  }

  /** Opens a connection. The peer enters the table, as it does when it is identified. */
  connect (peer: PeerId, serves = true): Connection {
    const newStream = async (): Promise<unknown> => {
      if (this.dead.has(peer.toString())) throw new Error('no answer')
      return { abort: () => {} }
    }
    const connection = { remotePeer: peer, status: 'open', direct: true, timeline: { open: 0 }, newStream } as unknown as Connection
    this.connections.set(peer.toString(), connection)
    this.events.safeDispatchEvent('connection:open', { detail: connection })
    if (serves) this.add(peer)
    return connection
  }

  close (peer: PeerId, how: 'closed' | 'aborted' | 'released'): void {
    const connection = Object.assign(this.connections.get(peer.toString()) as Connection, { status: how === 'aborted' ? how : 'closed' })
    if (how === 'released') this.released.add(connection)
    this.connections.delete(peer.toString())
    this.events.safeDispatchEvent('connection:close', { detail: connection })
  }

  kill (peer: PeerId, how: 'closed' | 'aborted' = 'closed'): void {
    this.dead.add(peer.toString())
    this.close(peer, how)
  }

  has (peer: PeerId): boolean { return this.table.has(peer.toString()) }
  dialsOf (peer: PeerId): number { return this.dials.filter(each => each === peer.toString()).length }
}

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.peers.stop() })

describe('a peer whose connection ends', () => {
  beforeEach(() => { for (const peer of [a, b]) world.connect(peer) })

  it('stays in the table if it can be dialled', async () => {
    world.close(a, 'aborted')
    await world.clock.advance(1_000)
    expect([world.has(a), world.dialsOf(a)]).toEqual([true, 1])
  })

  it('leaves the table if it cannot, and its dials slow down and end', async () => {
    world.kill(a)
    await world.clock.advance(1_000)
    expect([world.has(a), [...world.kept.peers()]]).toEqual([false, [b.toString()]])
    await world.clock.advance(4 * HOUR)
    const dials = world.dialsOf(a)
    expect(dials).toBeLessThan(50)
    await world.clock.advance(4 * HOUR)
    expect(world.dialsOf(a)).toBe(dials)
  })

  it('returns to the table after a partition of two hours', async () => {
    world.kill(a, 'aborted')
    await world.clock.advance(2 * HOUR)
    world.dead.clear()
    await world.clock.advance(6 * MINUTE)
    expect(world.has(a)).toBe(true)
  })

  it('is found again within a minute by a node whose own network was down for seven hours', async () => {
    for (const peer of [a, b]) world.kill(peer, 'aborted')
    await world.clock.advance(7 * HOUR)
    world.dead.clear()
    await world.clock.advance(MINUTE)
    expect([world.has(a), world.has(b)]).toEqual([true, true])
  })

  it('is found again at once by the last node, if it returns after an orderly stop', async () => {
    for (const peer of [a, b]) world.kill(peer)
    await world.clock.advance(HOUR)
    world.dead.clear()
    await world.clock.advance(21_000)
    expect(world.has(a)).toBe(true)
  })

  it('is not dialled for ever by the last node, if it has closed the connection itself', async () => {
    for (const peer of [a, b]) world.kill(peer)
    await world.clock.advance(4 * HOUR)
    const { length } = world.dials
    await world.clock.advance(4 * HOUR)
    expect(world.dials).toHaveLength(length)
  })

  it('is not dialled for queries for a moment, unless it is named with a new address', async () => {
    world.kill(a)
    await world.clock.advance(1_000)
    world.dead.clear()
    await expect(world.peers.connect(a)).rejects.toThrow('did not answer a moment ago')
    world.kadEvents.safeDispatchEvent('peer', { detail: { id: a, multiaddrs: [multiaddr('/ip4/192.0.2.1/tcp/1')] } })
    expect(world.peers.isDead(a)).toBe(true)
    world.kadEvents.safeDispatchEvent('peer', { detail: { id: a, multiaddrs: [multiaddr('/ip4/192.0.2.2/tcp/1')] } })
    expect((await world.peers.connect(a)).remotePeer).toBe(a)
  })
})

it('other nodes are asked about a peer that a query needs, and not about one that has died', async () => {
  await world.peers.connect(a)
  world.connect(b)
  world.kill(b)
  await world.clock.advance(HOUR)
  expect(world.dialsOf(b)).toBeGreaterThan(1)
  expect(world.questions).toEqual([a.toString()])
})

it('a node that does not listen stays connected to its nearest peers only while it hosts a namespace', () => {
  world.mode = 'client'
  world.connect(a)
  expect(world.peers.needs(a)).toBe(false)
  world.namespaces = 1
  expect(world.peers.needs(a)).toBe(true)
})

it('a dead peer also leaves the table if kad-dht has added it without an event', async () => {
  world.table.add(a.toString())
  world.dead.add(a.toString())
  await world.clock.advance(MINUTE)
  expect(world.has(a)).toBe(false)
})

it('a connected peer leaves the table while it does not answer', async () => {
  for (const peer of [a, b]) world.connect(peer)
  world.dead.add(a.toString())
  for (const peer of [a, b]) world.peers.suspect(peer)
  await world.clock.advance(1_000)
  expect([world.has(a), world.has(b)]).toEqual([false, true])
  world.dead.clear()
  await world.clock.advance(MINUTE)
  expect(world.has(a)).toBe(true)
})

it('a provider keeps its addresses while it lives, and is named for some minutes after its end', async () => {
  world.connect(b)
  world.connect(a, false)
  world.providers.add(a.toString())
  world.watch.onProvider(a.toString())
  world.close(a, 'released')
  await world.clock.advance(50 * MINUTE)
  expect([world.watch.stateOf(a.toString()), [...world.kept.peers()].includes(a.toString()), world.dialsOf(a)]).toEqual(['live', true, 0])
  world.dead.add(a.toString())
  await world.clock.advance(11 * MINUTE)
  expect(world.watch.stateOf(a.toString())).toBe('lost')
  await world.clock.advance(10 * MINUTE)
  expect(world.watch.stateOf(a.toString())).toBe('gone')
})

describe('in a mesh of 400 nodes', () => {
  it('a node dials only the peers that its table needs, and stays connected to the nearest', async () => {
    for (const peer of all) await world.peers.admit(peer).catch(() => {})
    expect(world.dials.length).toBeLessThan(150)
    for (const peer of all) if (world.connections.has(peer.toString()) && !world.peers.needs(peer)) world.close(peer, 'released')
    const { length } = world.dials
    await world.clock.advance(MINUTE)
    expect([world.connections.size, world.dials.length]).toEqual([NEAREST, length])
    expect(world.table.size).toBeLessThan(70)
  })

  it('a DHT that the program has made keeps all its live peers', async () => {
    world.peers.stop()
    world = new World(true)
    for (const peer of all) world.add(peer)
    await world.clock.advance(MINUTE)
    expect(world.table.size).toBe(all.length)
  })

  it('a node notices the end of all its peers within seconds, also of those that were not connected', async () => {
    for (const peer of all) world.connect(peer)
    for (const peer of all) if (!world.peers.needs(peer)) world.close(peer, 'released')
    for (const peer of all) world.dead.add(peer.toString())
    for (const { remotePeer } of [...world.connections.values()]) world.close(remotePeer, 'closed')
    await world.clock.advance(1_000)
    expect(world.table.size).toBe(0)
  })
})
