import { isPeerId, KEEP_ALIVE, peerDiscoverySymbol } from '@libp2p/interface'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { DHT_PROTOCOL } from './dht-protocol.js'
import { DhtRecords } from './dht-records.js'
import type { DhtPeers } from './dht-peers.js'
import type { Libp2pPatches } from '../../libp2p/patches.js'
import type { AbortOptions, Connection, PeerStore } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'
import type { KadDHT, KadDHTComponents } from '@libp2p/kad-dht'

/** Time between two queries that only refresh the routing table, in ms. Each opens connections to about twenty peers. */
const REFRESH_MS = 30 * 60_000
/** Longest wait for one response, in ms. kad-dht raises its limit with each dead peer, by default up to a minute. */
const RESPONSE_MS = 8_000

/** The parts of a running raft service that the DHT uses. */
export interface DhtUsers {
  readonly peers: Pick<DhtPeers, 'admit' | 'connect' | 'suspect'>
  readonly onUse: (connection: Connection) => void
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

  constructor (private readonly isServer: boolean, private readonly patches: Pick<Libp2pPatches, 'setRefreshInterval'>) {}

  readonly service = (components: KadDHTComponents): KadDHT => {
    const replaced = {
      datastore: this.records = new DhtRecords(components),
      connectionManager: this.#connectionManager(components.connectionManager),
      peerStore: withoutKeepAlive(components.peerStore),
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

  #ping (components: KadDHTComponents): KadDHTComponents['ping']['ping'] {
    return async (peer, options?: AbortOptions) => {
      if (this.users === undefined || !isPeerId(peer)) return await components.ping.ping(peer, options)
      await this.users.peers.admit(peer, options?.signal)
      return 0
    }
  }
}

/** kad-dht has libp2p redial the nearest peers that it has ever seen, dead or not. DhtPeers stays connected to the present ones. */
function withoutKeepAlive (stock: PeerStore): Pick<PeerStore, 'all' | 'get' | 'getInfo' | 'merge'> {
  return {
    all: async (...args) => await stock.all(...args),
    get: async (...args) => await stock.get(...args),
    getInfo: async (...args) => await stock.getInfo(...args),
    merge: async (peer, data, options) => {
      const tags = Object.entries(data.tags ?? {}).filter(([name, tag]) => tag === undefined || !name.startsWith(KEEP_ALIVE))
      return await stock.merge(peer, { ...data, tags: Object.fromEntries(tags) }, options)
    }
  }
}
