import { isPeerId, KEEP_ALIVE, peerDiscoverySymbol } from '@libp2p/interface'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { systemClock } from '../../base/async/clock.js'
import { findKads, hasInTable } from '../libp2p/kad.js'
import { DHT_PROTOCOL } from './dht-protocol.js'
import { DhtRecords } from './dht-records.js'
import type { DhtPeers } from './dht-peers.js'
import type { MeshArrival } from './mesh-arrival.js'
import type { Libp2pPatches } from '../libp2p/patches.js'
import type { AbortOptions, Connection, PeerId, PeerInfo, PeerStore } from '@libp2p/interface'
import type { ConnectionManager, Registrar } from '@libp2p/interface-internal'
import type { KadDHT, KadDHTComponents } from '@libp2p/kad-dht'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Time between two queries that only refresh the routing table, in ms. Each opens connections to about twenty peers. */
const REFRESH_MS = 30 * 60_000
/** Longest wait for one response, in ms. kad-dht raises its limit with each dead peer, by default up to a minute. */
const RESPONSE_MS = 8_000
/** How long the addresses in responses are cached, in ms. Each response has twenty peers, and queries come in bursts. */
const CACHE_MS = 1_000

/** The parts of a running raft service that the DHT uses. */
export interface DhtUsers {
  readonly peers: Pick<DhtPeers, 'admit' | 'connect' | 'lacks' | 'suspect'>
  readonly arrival: Pick<MeshArrival, 'before'>
  readonly onUse: (connection: Connection) => void
  /** Returns the address at which this node itself has observed a peer, if the peer does not announce it. */
  readonly seenAt: (peer: PeerId) => Multiaddr | undefined
}

/**
 * The DHT of `createNode`. It is kad-dht with some components replaced, so that raftmesh makes its dials and chooses the peers of its
 * table. libp2p's own dials wait long for dead addresses, and their connections count as the program's.
 */
export class OwnDht {
  /** Undefined until libp2p has made the service, and if the program has replaced it. */
  records: DhtRecords | undefined
  /** Undefined while the raft service does not run. */
  users: DhtUsers | undefined

  constructor (private readonly isServer: boolean, private readonly patches: Libp2pPatches) {}

  readonly service = (components: KadDHTComponents): KadDHT => {
    const isInOtherDht = (peer: PeerId): boolean => findKads(components).some(kad => kad.protocol !== DHT_PROTOCOL && hasInTable(kad, peer))
    const replaced = {
      datastore: this.records = new DhtRecords(components),
      connectionManager: this.#connectionManager(components.connectionManager),
      peerStore: peerStoreFor(components.peerStore, peer => this.users?.seenAt(peer), isInOtherDht),
      registrar: this.#registrar(components.registrar),
      // kad-dht pings each peer before it adds that to its table.
      ping: { ping: this.#ping(components) }
    }
    const dht = kadDHT({
      protocol: DHT_PROTOCOL,
      clientMode: !this.isServer,
      peerInfoMapper: passthroughMapper,
      // Each path goes on until it has twenty responses of its own. With the default of ten paths, a query asks three times as many peers.
      disjointPaths: 1,
      networkDialTimeout: { maxTimeout: RESPONSE_MS },
      ...this.isServer ? {} : { querySelfInterval: REFRESH_MS }
    })(Object.create(components, Object.getOwnPropertyDescriptors(replaced)) as KadDHTComponents)
    this.patches.filterNewPeers(dht, peer => this.users?.peers.lacks(peer) ?? true)
    this.patches.setRefreshInterval(dht, REFRESH_MS)
    // libp2p would write each peer of each response to the peer store. DhtPeers passes on only what is new.
    return Object.defineProperty(dht, peerDiscoverySymbol, { value: undefined })
  }

  #connectionManager (stock: ConnectionManager): Pick<ConnectionManager, 'isDialable' | 'openStream'> {
    return {
      isDialable: async (...args) => await stock.isDialable(...args),
      openStream: async (peer, protocol, options) => {
        const { users } = this
        if (users === undefined || !isPeerId(peer)) return await stock.openStream(peer, protocol, options)
        const connection = await users.peers.connect(peer, options?.signal)
        users.onUse(connection)
        return await connection.newStream(protocol, options).catch((error: Error) => {
          users.peers.suspect(peer)
          throw error
        })
      }
    }
  }

  #registrar (stock: Registrar): Pick<Registrar, 'handle' | 'register' | 'unhandle' | 'unregister'> {
    return {
      register: async (...args) => await stock.register(...args),
      unregister: id => { stock.unregister(id) },
      unhandle: async (...args) => { await stock.unhandle(...args) },
      handle: async (protocol, handler, options) => {
        await stock.handle(protocol, async (stream, connection) => {
          await this.users?.arrival.before(connection.remotePeer)
          await handler(stream, connection)
        }, options)
      }
    }
  }

  #ping (components: KadDHTComponents): KadDHTComponents['ping']['ping'] {
    return async (peer, options?: AbortOptions) => {
      if (this.users === undefined || !isPeerId(peer)) return await components.ping.ping(peer, options)
      await this.users.peers.admit(peer, options?.signal)
      return 0
    }
  }
}

/** The methods of the peer store that kad-dht uses. It ignores the result of `merge`. */
type KadPeerStore = Pick<PeerStore, 'all' | 'get' | 'getInfo'> & { merge: (...args: Parameters<PeerStore['merge']>) => Promise<void> }

/**
 * kad-dht takes the addresses in its responses from `get` and `getInfo`. They include the one at which this node has observed the peer. A
 * server in a cloud knows only its private address, and in a large mesh, no node that the requester believes may be connected to it.
 */
function peerStoreFor (stock: PeerStore, seenAt: DhtUsers['seenAt'], isInOtherDht: (peer: PeerId) => boolean): KadPeerStore {
  const infos = new Map<string, Promise<PeerInfo>>()
  const observed = (peer: PeerId, stored: readonly Multiaddr[]): Multiaddr[] => {
    // The stored addresses of a dead peer expire. Its observed one would be passed on for as long as its row lasts, and renew others.
    const address = stored.length === 0 ? undefined : seenAt(peer)
    return address === undefined || stored.some(other => other.equals(address)) ? [] : [address]
  }
  return {
    all: async (...args) => await stock.all(...args),
    get: async (peer, options) => {
      const row = await stock.get(peer, options)
      const more = observed(peer, row.addresses.map(({ multiaddr }) => multiaddr)).map(multiaddr => ({ multiaddr, isCertified: false }))
      return { ...row, addresses: [...more, ...row.addresses] }
    },
    getInfo: async peer => {
      if (infos.size === 0) systemClock.setTimer(CACHE_MS, () => { infos.clear() })
      const info = infos.get(peer.toString()) ?? stock.getInfo(peer)
      infos.set(peer.toString(), info)
      const { multiaddrs } = await info
      return { id: peer, multiaddrs: [...observed(peer, multiaddrs), ...multiaddrs] }
    },
    // kad-dht tags the nearest peers that it has ever seen, so that libp2p redials them, and stores a row for one that died long ago
    // when it removes the tag. DhtPeers stays connected to the present ones.
    merge: async (peer, data, options) => {
      const tags = Object.entries(data.tags ?? {})
      if (tags.some(([name]) => name.startsWith(KEEP_ALIVE))) return
      // All kad-dhts of a node tag the peers of their tables under one name.
      if (!tags.some(([, tag]) => tag === undefined) || !isInOtherDht(peer)) await stock.merge(peer, data, options)
    }
  }
}
