import { systemClock } from '../../base/async/clock.js'
import { LogLimit } from '../../wire/index.js'
import type { ComponentLogger, ConnectionGater, PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

/** Number of connections beyond the limit that are kept for members, and for those that this node opens itself. */
const RESERVED_CONNECTIONS = 1_024

export interface LimitedComponents {
  readonly connectionManager: Pick<ConnectionManager, 'getConnections' | 'getConnectionsMap' | 'setMaxConnections'>
  readonly logger: ComponentLogger
  connectionGater?: ConnectionGater | undefined
}

/**
 * Makes a node that has `limit` connections accept only members.
 *
 * libp2p applies its own limit before the handshake, when a member looks like any other peer. So that limit is raised, which also keeps
 * libp2p from pruning connections, and the decision is made once the peer is authenticated. The program's own gater is still asked.
 */
export function limitConnections (components: LimitedComponents, limit: number, isMember: (peer: string) => boolean): void {
  const { connectionManager, connectionGater: own = {} } = components
  const log = components.logger.forComponent('raft:connections')
  const logLimit = new LogLimit(systemClock)

  const isRefused = (peer: PeerId): boolean => {
    if (connectionManager.getConnections().length < limit || isMember(peer.toString())) return false
    const held = logLimit.pass('full')
    if (held !== undefined) log.error('refused %s (and %d more) at the limit of %d: raise limits.connections', peer.toString(), held, limit)
    return true
  }
  // The first check makes the peer's dial fail. The second one catches handshakes that passed the first at the same time.
  const gater: ConnectionGater = {}
  for (const check of ['denyInboundEncryptedConnection', 'denyInboundUpgradedConnection'] as const) {
    gater[check] = async (peer, socket) => await own[check]?.(peer, socket) === true || isRefused(peer)
  }
  // A proxy, because the program's gater may be shared between nodes, or be an instance of a class with private fields.
  components.connectionGater = new Proxy(gater, {
    get: (_, name: keyof ConnectionGater) => gater[name] ?? own[name]?.bind(own)
  })
  connectionManager.setMaxConnections(limit + RESERVED_CONNECTIONS)
  listInLinearTime(connectionManager)
}

/** libp2p lists all connections twice for each new one. Its own method copies the list once per peer, which takes 15 ms for 4,096 peers. */
function listInLinearTime (manager: LimitedComponents['connectionManager']): void {
  const stock = manager.getConnections.bind(manager)
  manager.getConnections = peer => peer === undefined ? [...manager.getConnectionsMap().values()].flat() : stock(peer)
}
