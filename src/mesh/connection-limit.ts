import { systemClock } from '../base/async/clock.js'
import { processBudget } from '../base/connection-budget.js'
import { LogLimit } from '../wire/index.js'
import type { ConnectionBudget } from '../base/connection-budget.js'
import type { GatedComponents } from './libp2p/connection-gate.js'
import type { Libp2pPatches } from './libp2p/patches.js'
import type { ComponentLogger, MultiaddrConnection } from '@libp2p/interface'
import type { ConnectionManager } from '@libp2p/interface-internal'

/** Number of connections beyond the limit that are kept for members, and for those that this node opens itself. */
const RESERVED_CONNECTIONS = 1_024

export interface LimitedComponents extends GatedComponents {
  readonly connectionManager: Pick<ConnectionManager, 'getConnections' | 'getConnectionsMap' | 'getMaxConnections' | 'setMaxConnections'>
  readonly logger: ComponentLogger
}

/**
 * Keeps a node within the budget of its process, and makes it accept only members when it has `limit` connections. Without `limit`,
 * libp2p's own limit stays.
 *
 * libp2p applies its own limit before the handshake, when a member looks like any other peer. So that limit is raised, which also keeps
 * libp2p from pruning connections, and the decision is made once the peer is authenticated. That needs a patch: without it,
 * libp2p's limit applies to members too.
 */
export function limitConnections (
  components: LimitedComponents, limit: number | undefined, isMember: (peer: string) => boolean, { gateConnections }: Libp2pPatches
): void {
  const [{ connectionManager }, budget] = [components, processBudget()]
  if (gateConnections === undefined) {
    connectionManager.setMaxConnections(Math.min(limit ?? connectionManager.getMaxConnections(), budget.mostForClients))
    return
  }
  const log = components.logger.forComponent('raft:connections')
  const logLimit = new LogLimit(systemClock)
  const refuse = (who: string, why: string): true => {
    const held = logLimit.pass(why)
    if (held !== undefined) log.error('refused %s (and %d more) %s', who, held, why)
    return true
  }
  const noDescriptors = 'to keep file descriptors for the store: raise ulimit -n'
  const sockets = new PeerSockets(budget)

  gateConnections(components, {
    accepted: socket => {
      if (!hasDescriptor(socket)) return false
      if (!budget.takesHandshake) return refuse(socket.remoteAddr.toString(), noDescriptors)
      sockets.add(socket, 'handshakes')
      return false
    },
    inbound: (peer, socket) => {
      const id = peer.toString()
      if (!isMember(id)) {
        if (limit !== undefined && connectionManager.getConnections().length >= limit) {
          return refuse(id, `at the limit of ${limit}: raise limits.connections (--max-connections)`)
        }
        if (sockets.isInHandshake(socket) && budget.busy >= budget.mostForClients) return refuse(id, noDescriptors)
      }
      sockets.endHandshake(socket)
      return false
    },
    outbound: (peer, socket) => {
      if (!hasDescriptor(socket)) return false
      // A node that joins, and a client, do not know yet whether the peer is a member.
      if (!budget.takesMember) return refuse(peer.toString(), noDescriptors)
      sockets.add(socket, 'busy')
      return false
    }
  })
  if (limit !== undefined) connectionManager.setMaxConnections(limit + RESERVED_CONNECTIONS)
}

/** A relayed connection uses the socket to its relay. */
function hasDescriptor ({ remoteAddr }: MultiaddrConnection): boolean {
  const names = remoteAddr.getComponents().map(({ name }) => name)
  return (names.includes('tcp') || names.includes('unix')) && !names.includes('p2p-circuit')
}

type Kind = 'handshakes' | 'busy'

/** Counts the sockets of peers in a budget until they close. */
class PeerSockets {
  readonly #kinds = new Map<MultiaddrConnection, Kind>()

  constructor (private readonly budget: ConnectionBudget) {}

  add (socket: MultiaddrConnection, kind: Kind): void {
    const { budget } = this
    if (socket.status !== 'open' || this.#kinds.has(socket)) return
    this.#kinds.set(socket, kind)
    budget[kind]++
    if (++budget.count > budget.most) budget.closeIdle()
    socket.addEventListener('close', () => {
      budget[this.#kinds.get(socket) as Kind]--
      budget.count--
      this.#kinds.delete(socket)
    }, { once: true })
  }

  isInHandshake (socket: MultiaddrConnection): boolean { return this.#kinds.get(socket) === 'handshakes' }

  endHandshake (socket: MultiaddrConnection): void {
    if (!this.isInHandshake(socket)) return
    this.#kinds.set(socket, 'busy')
    this.budget.handshakes--
    this.budget.busy++
  }
}
