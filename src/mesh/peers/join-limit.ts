import { RateLimit } from '../../base/rate-limit.js'
import { BusyError } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'

/**
 * A peer may send this many times as many requests for all namespaces together as for one. This is more than any node needs, and still
 * cheap to check.
 */
const NAMESPACES = 200

/**
 * Limits how often a peer may ask to become a member. For each request, the node checks a signature, and for each accepted one, the group
 * changes its configuration. Without a limit, a peer that returns with new incarnations could keep the group busy.
 */
export class JoinLimit {
  readonly #byNamespace: RateLimit
  readonly #byPeer: RateLimit
  #refused = 0

  /** `perMinute`: maximum number of requests of one peer for one namespace. */
  constructor (clock: Clock, perMinute: number) {
    this.#byNamespace = new RateLimit(clock, perMinute)
    this.#byPeer = new RateLimit(clock, NAMESPACES * perMinute)
  }

  /** Number of requests that were refused. */
  get refused (): number { return this.#refused }

  /**
   * Counts a request.
   *
   * @throws BusyError if there were too many within a minute
   */
  enter (peer: string, namespace: string): void {
    this.#count(this.#byNamespace, `${peer} ${namespace}`, `Peer ${peer} asked to join ${namespace}`)
    this.#count(this.#byPeer, peer, `Peer ${peer} asked to join namespaces of this node`)
  }

  #count (limit: RateLimit, key: string, what: string): void {
    const seconds = limit.take(key)
    if (seconds === 0) return
    this.#refused++
    throw new BusyError(`${what} ${limit.perMinute} times within a minute: try again in ${seconds} s`)
  }
}
