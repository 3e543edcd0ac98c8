import type { ConnectionGater, MultiaddrConnection, PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

export interface GatedComponents {
  readonly connectionManager: Pick<ConnectionManager, 'getConnections' | 'getConnectionsMap'>
  connectionGater?: ConnectionGater | undefined
}

/** Checks that return true to refuse a connection. */
export interface ConnectionChecks {
  /** An inbound connection, before its handshake. */
  readonly accepted: (socket: MultiaddrConnection) => boolean
  /** An inbound connection, once the peer is authenticated. It is called twice for each. */
  readonly inbound: (peer: PeerId, socket: MultiaddrConnection) => boolean
  /** An outbound connection, once the peer is authenticated. */
  readonly outbound: (peer: PeerId, socket: MultiaddrConnection) => boolean
}

/**
 * Makes a libp2p node ask `checks` about each connection. libp2p takes a gater only as an option, so this replaces the one among its
 * components. The program's own gater is still asked.
 */
export function gateConnections (components: GatedComponents, checks: ConnectionChecks): void {
  const { connectionManager, connectionGater: own = {} } = components
  const gater: ConnectionGater = {
    denyInboundConnection: async socket => checks.accepted(socket) || await own.denyInboundConnection?.(socket) === true,
    denyOutboundEncryptedConnection: async (peer, socket) => {
      return await own.denyOutboundEncryptedConnection?.(peer, socket) === true || checks.outbound(peer, socket)
    }
  }
  // The first check makes the peer's dial fail. The second one catches handshakes that passed the first at the same time.
  for (const check of ['denyInboundEncryptedConnection', 'denyInboundUpgradedConnection'] as const) {
    gater[check] = async (peer, socket) => await own[check]?.(peer, socket) === true || checks.inbound(peer, socket)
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
