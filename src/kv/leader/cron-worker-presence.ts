import { peerIdOrNone } from '../../mesh/peers/addresses.js'
import { LazySet } from '../../base/memory/lazy-collections.js'
import type { CronScheduler, NodePresence } from '../../recipes/cron/scheduler.js'
import type { Log } from '../../base/log.js'
import type { ConnectionManager } from '@libp2p/interface-internal'

/** Topic on which members tell the leader that the node of a worker has disconnected from them. The data is its peer id. */
export const LOST_WORKER_TOPIC = '\0cron/lost\0'
/** Bounded, because an attacker can generate any number of peer ids. */
const MAX_SERVED = 1_024

export interface CronWorkerPresenceInit {
  /** Peer id of this node. */
  readonly self: string
  readonly connections: Pick<ConnectionManager, 'getConnections'>
  readonly isLeading: () => boolean
  readonly isMember: (peer: string) => boolean
  /** The cron scheduler of this member. It runs while this member leads. */
  readonly scheduler: () => CronScheduler | undefined
  /** Sends a message to the leader. */
  readonly publish: (topic: string, data: Uint8Array) => Promise<unknown>
  readonly log: Log
}

/**
 * Notices by closed connections that the node of a cron worker is gone, long before its lease ends.
 *
 * The leader sees most workers itself. A worker that can reach only another member is served through that member, which tells the leader
 * when the connection closes. A worker that was taken for gone by mistake is back with its next keep-alive.
 */
export class CronWorkerPresence implements NodePresence {
  /** Peers whose writes or keep-alives this member has forwarded to the leader. */
  readonly #served = new LazySet<string>()

  constructor (private readonly init: CronWorkerPresenceInit) {}

  isPresent (peer: string): boolean {
    // Members are connected to each other. A client may be connected to another member only.
    return peer === this.init.self || !this.init.isMember(peer) || this.#isConnected(peer)
  }

  /** A write or a keep-alive of that peer has arrived here. */
  serves (peer: string): void {
    if (this.init.isLeading() || this.#served.has(peer)) return
    if (this.#served.size >= MAX_SERVED) this.#served.clear()
    this.#served.add(peer)
  }

  /** The last connection of this node to the peer has closed. */
  disconnected (peer: string): void {
    const wasServed = this.#served.delete(peer)
    if (this.init.isLeading()) {
      this.init.scheduler()?.onNodeLost(peer)
    } else if (wasServed) {
      this.init.publish(LOST_WORKER_TOPIC, Buffer.from(peer))
        .catch((error: Error) => { this.init.log('could not tell the leader that %s has disconnected: %s', peer, error.message) })
    }
  }

  /** Another member has lost its connection to a worker. This member leads. */
  lostElsewhere (data: Uint8Array): void {
    const peer = Buffer.from(data).toString()
    if (!this.#isConnected(peer)) this.init.scheduler()?.onNodeLost(peer)
  }

  /** This member leads, and has extended those leases because of a request that arrived `at`. */
  kept (leases: readonly number[], at: number): void { this.init.scheduler()?.onLeasesRenewed(leases, at) }

  #isConnected (name: string): boolean {
    const peer = peerIdOrNone(name)
    return peer !== undefined && this.init.connections.getConnections(peer).length > 0
  }
}
