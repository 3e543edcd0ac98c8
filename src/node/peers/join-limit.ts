import { BusyError } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'

const WINDOW_MS = 60_000
/** Maximum number of counters. To use up all of them, an attacker needs that many peer ids, with a connection for each. */
const MAX_COUNTS = 16_384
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
  readonly #byNamespace = new Map<string, { since: number, times: number }>()
  readonly #byPeer = new Map<string, { since: number, times: number }>()
  #refused = 0

  /** `perMinute`: maximum number of requests of one peer for one namespace. */
  constructor (private readonly clock: Clock, private readonly perMinute: number) {}

  /** Number of requests that were refused. */
  get refused (): number { return this.#refused }

  /**
   * Counts a request.
   *
   * @throws BusyError if there were too many within a minute
   */
  enter (peer: string, namespace: string): void {
    this.#count(this.#byNamespace, `${peer} ${namespace}`, this.perMinute, `Peer ${peer} asked to join ${namespace}`)
    this.#count(this.#byPeer, peer, NAMESPACES * this.perMinute, `Peer ${peer} asked to join namespaces of this node`)
  }

  #count (counts: Map<string, { since: number, times: number }>, key: string, most: number, what: string): void {
    const now = this.clock.now()
    let asked = counts.get(key)
    if (asked === undefined || now - asked.since >= WINDOW_MS) {
      // Deleted and added again, so that the oldest counters come first in the map.
      counts.delete(key)
      asked = { since: now, times: 0 }
      counts.set(key, asked)
      if (counts.size > MAX_COUNTS) counts.delete(counts.keys().next().value as string)
    }
    if (asked.times >= most) {
      this.#refused++
      const seconds = Math.ceil((asked.since + WINDOW_MS - now) / 1_000)
      throw new BusyError(`${what} ${asked.times} times within a minute: try again in ${seconds} s`)
    }
    asked.times++
  }
}
