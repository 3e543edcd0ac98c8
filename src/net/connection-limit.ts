import { systemClock } from '../base/async/clock.js'
import { LogLimit } from '../wire/index.js'
import type { GatedComponents } from '../libp2p/inbound-gate.js'
import type { Libp2pPatches } from '../libp2p/patches.js'
import type { ComponentLogger, PeerId } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

/** Number of connections beyond the limit that are kept for members, and for those that this node opens itself. */
const RESERVED_CONNECTIONS = 1_024

export interface LimitedComponents extends GatedComponents {
  readonly connectionManager: Pick<ConnectionManager, 'getConnections' | 'getConnectionsMap' | 'setMaxConnections'>
  readonly logger: ComponentLogger
}

/**
 * Makes a node that has `limit` connections accept only members.
 *
 * libp2p applies its own limit before the handshake, when a member looks like any other peer. So that limit is raised, which also keeps
 * libp2p from pruning connections, and the decision is made once the peer is authenticated. That needs a patch: without it,
 * libp2p's limit applies to members too.
 */
export function limitConnections (
  components: LimitedComponents, limit: number, isMember: (peer: string) => boolean, { gateInbound }: Libp2pPatches
): void {
  const { connectionManager } = components
  if (gateInbound === undefined) {
    connectionManager.setMaxConnections(limit)
    return
  }
  const log = components.logger.forComponent('raft:connections')
  const logLimit = new LogLimit(systemClock)

  const isRefused = (peer: PeerId): boolean => {
    if (connectionManager.getConnections().length < limit || isMember(peer.toString())) return false
    const held = logLimit.pass('full')
    if (held !== undefined) log.error('refused %s (and %d more) at the limit of %d: raise limits.connections', peer.toString(), held, limit)
    return true
  }
  gateInbound(components, isRefused)
  connectionManager.setMaxConnections(limit + RESERVED_CONNECTIONS)
}
