import type { ConnectionGater, PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

export interface GatedComponents {
  readonly connectionManager: Pick<ConnectionManager, 'getConnections' | 'getConnectionsMap'>
  connectionGater?: ConnectionGater | undefined
}

/**
 * Makes a libp2p node ask `isRefused` about each inbound connection, once the peer is authenticated. libp2p takes a gater only as an
 * option, so this replaces the one among its components. The program's own gater is still asked.
 */
export function gateInbound (components: GatedComponents, isRefused: (peer: PeerId) => boolean): void {
  const { connectionManager, connectionGater: own = {} } = components
  // The first check makes the peer's dial fail. The second one catches handshakes that passed the first at the same time.
  const gater: ConnectionGater = {}
  for (const check of ['denyInboundEncryptedConnection', 'denyInboundUpgradedConnection'] as const) {
    gater[check] = async (peer, socket) => await own[check]?.(peer, socket) === true || isRefused(peer)
  }
  // A proxy, because the program's gater may be shared between nodes, or be an instance of a class with private fields.
  components.connectionGater = new Proxy(gater, {
    get: (_, name: keyof ConnectionGater) => gater[name] ?? own[name]?.bind(own)
  })
  listInLinearTime(connectionManager)
}

/** libp2p lists all connections twice for each new one. Its own method copies the list once per peer, which takes 15 ms for 4,096 peers. */
function listInLinearTime (manager: GatedComponents['connectionManager']): void {
  const stock = manager.getConnections.bind(manager)
  manager.getConnections = peer => peer === undefined ? [...manager.getConnectionsMap().values()].flat() : stock(peer)
}
