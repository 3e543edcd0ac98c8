import { generateKeyPair } from '@libp2p/crypto/keys'
import { passthroughMapper, removePrivateAddressesMapper } from '@libp2p/kad-dht'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { beforeEach, describe, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { rendezvousCids } from '../../../src/formation/index.js'
import { DhtRouting } from '../../../src/mesh/dht/dht-routing.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { PeerId } from '@libp2p/interface'

const [self, ...all]: PeerId[] = await Promise.all(Array.from({ length: 31 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))))
const [a, b, c] = all
const [cid] = rendezvousCids('/raft/test')
const { signal } = new AbortController()

const answers = (from: PeerId, closer: PeerId[] = []): object => ({ name: 'PEER_RESPONSE', messageName: 'FIND_NODE', from, closer: closer.map(id => ({ id })) })
const stores = (from: PeerId): object => ({ name: 'PEER_RESPONSE', messageName: 'ADD_PROVIDER', from, closer: [] })
const fails = (peer: PeerId): object[] => [{ name: 'DIAL_PEER', peer }, { name: 'QUERY_ERROR', from: peer }]

const connections = new Map(all.map(remotePeer => [remotePeer, { remotePeer }]))
const connectionTo = (peer: PeerId): object | undefined => connections.get(peer)

let clock: ManualClock
let events: TypedEventEmitter<never>
let script: object[]
let connected: PeerId[]
let dead: PeerId[]
let suspects: PeerId[]
let entries: PeerId[]
let warnings: string[]
let kad: { protocol: string, getMode: () => string, peerInfoMapper: typeof passthroughMapper, routingTable: { size: number } }
let routing: DhtRouting

beforeEach(() => {
  clock = new ManualClock()
  events = new TypedEventEmitter()
  ;[script, connected, dead, suspects, entries, warnings] = [[], [a, b], [], [], [], []]
  kad = { protocol: '/raft/kad/1.0.0', getMode: () => 'server', peerInfoMapper: passthroughMapper, routingTable: { size: 2 } }
  const play = ({ onProgress }: { onProgress: (event: object) => void }): void => { for (const detail of script) onProgress({ detail }) }
  const addresses = (): unknown[] => [multiaddr('/ip4/10.0.0.1/tcp/4001')]
  routing = new DhtRouting({
    components: {
      peerId: self,
      events,
      addressManager: { getAddresses: addresses, getListenAddrs: addresses },
      connectionManager: { getConnections: (peer?: PeerId) => connected.filter(other => peer?.equals(other) ?? true).map(connectionTo) },
      contentRouting: {
        provide: async (_cid: unknown, options: never) => { play(options) },
        findProviders: async function * (_cid: unknown, options: never) { play(options) }
      }
    } as never,
    kad: kad as never,
    bootstrapPeers: () => entries.map(String),
    peers: { get hasVanishedPeers () { return dead.length > 0 }, isDead: peer => dead.includes(peer), isNear: peer => all.indexOf(peer) < 20, suspect: peer => { suspects.push(peer) } },
    addresses: { written: async () => {} },
    clock,
    log: silentLog,
    warn: message => { warnings.push(message) }
  })
  routing.start()
})

const search = async (): Promise<void> => { await routing.search(cid, signal, () => {}) }

describe('a query', () => {
  it('fails if no peer has stored the record, although libp2p reports success', async () => {
    script = [answers(a), answers(b), stores(a)]
    await expect(routing.announce(cid, signal)).rejects.toThrow('only 1 of 2 peers have taken the record')
    script.push(stores(b))
    await expect(routing.announce(cid, signal)).resolves.toBeUndefined()
  })

  it('fails unless most peers respond, and does not count this node or those that were known to be dead', async () => {
    script = [answers(self), answers(a), ...fails(b), ...fails(c)]
    await expect(search()).rejects.toThrow('only 1 of 3 peers have responded')
    expect(suspects).toEqual([b, c])
    dead = [b, c]
    await expect(search()).resolves.toBeUndefined()
    dead = [a, b, c]
    script = [...fails(a), ...fails(b)]
    await expect(search()).rejects.toThrow('only 0 of 0')
  })

  it('fails while others name more lost peers than have responded, and is not the whole mesh then', async () => {
    dead = [b, c]
    script = [answers(a), ...fails(b), ...fails(c)]
    await search()
    expect(routing.wholeMesh()).toEqual([String(a)])
    script = [answers(a, [b, c]), ...fails(b), ...fails(c)]
    await expect(search()).rejects.toThrow('only 1 of 3 peers have responded')
    expect(routing.wholeMesh()).toBeUndefined()
    script = [answers(a, [b, all[3]]), answers(all[3]), ...fails(b), ...fails(c)]
    await expect(search()).resolves.toBeUndefined()
  })

  it('fails at once on a node without peers, which need not search', async () => {
    kad.routingTable.size = 0
    expect(routing.wholeMesh()).toBeUndefined()
    connected = []
    await expect(search()).rejects.toThrow('the DHT has no peer')
    expect(routing.wholeMesh()).toEqual([])
  })
})

describe('the whole mesh', () => {
  it('is known for a moment after a query that has named only connected and dead peers', async () => {
    script = [answers(a, [b, c, self])]
    await search()
    expect(routing.wholeMesh()).toBeUndefined()
    dead = [c]
    expect(routing.wholeMesh()).toEqual([a, b].map(String))
    await clock.advance(11_000)
    expect(routing.wholeMesh()).toBeUndefined()
  })

  it('is not known if a response was full, because there may be more peers', async () => {
    connected = all
    script = [answers(a, all.slice(1, 21))]
    await search()
    expect(routing.wholeMesh()).toBeUndefined()
  })
})

it('a turnover is reported when half of the nearest peers have connected anew', () => {
  let turnovers = 0
  routing.onTurnover = () => { turnovers++ }
  kad.routingTable.size = 30
  const identify = (peerId: PeerId, protocols = [kad.protocol], connection = {}): void => {
    for (let i = 0; i < 2; i++) events.dispatchEvent(new CustomEvent('peer:identify', { detail: { peerId, protocols, connection } }))
  }
  for (const far of all.slice(20)) identify(far)
  for (const client of all) identify(client, [])
  for (const near of all.slice(0, 9)) identify(near)
  expect(turnovers).toBe(0)
  identify(all[9])
  expect(turnovers).toBe(1)
})

it.each([
  ['server', passthroughMapper, undefined],
  ['client', passthroughMapper, /client mode.*give kadDHT\(\) clientMode: false$/],
  ['server', removePrivateAddressesMapper, /drops its addresses.*give kadDHT\(\) peerInfoMapper: passthroughMapper$/]
])('a node warns once if its DHT cannot work: %s, %#', async (mode, peerInfoMapper, warning) => {
  Object.assign(kad, { getMode: () => mode, peerInfoMapper })
  await clock.advance(5_000)
  routing.wholeMesh()
  expect(warnings).toEqual(warning === undefined ? [] : [expect.stringMatching(warning)])
})

it('a query of a small mesh counts only if it knew each connected bootstrap node', async () => {
  entries = [a, c]
  script = [answers(a, [b]), answers(b)]
  await search()
  expect(routing.wholeMesh()).toEqual([a, b].map(String))
  await clock.advance(100)
  connected = [a, b, c]
  expect(routing.wholeMesh()).toBeUndefined()
  await expect(search()).rejects.toThrow(`the bootstrap node ${c} is not in the DHT's table`)
  script = [...script, answers(c)]
  await search()
  expect([routing.wholeMesh(), routing.countsSince()]).toEqual([[a, b, c].map(String), clock.now()])
})

it('a node is cut off only if it has no peer left, and some have vanished', () => {
  dead = [c]
  expect(routing.isCutOff()).toBe(false)
  connected = []
  kad.routingTable.size = 0
  expect(routing.isCutOff()).toBe(true)
  dead = []
  expect(routing.isCutOff()).toBe(false)
})
