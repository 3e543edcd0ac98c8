import { dropOldest } from './drop-oldest.js'
import type { Clock } from './async/clock.js'

const WINDOW_MS = 60_000
/** Maximum number of counters. To use up all of them, an attacker needs that many peer ids, with a connection for each. */
const MAX_COUNTS = 16_384

/** Counts events by key, and allows each key a number of them in a minute. */
export class RateLimit {
  readonly #counts = new Map<string, { since: number, times: number }>()

  constructor (private readonly clock: Pick<Clock, 'now'>, readonly perMinute: number) {}

  /** Counts an event and returns 0. If the key is at its limit, returns the seconds until the next event is allowed. */
  take (key = ''): number {
    const now = this.clock.now()
    let count = this.#counts.get(key)
    if (count === undefined || now - count.since >= WINDOW_MS) {
      // Deleted and added again, so that the oldest counters come first in the map.
      this.#counts.delete(key)
      count = { since: now, times: 0 }
      this.#counts.set(key, count)
      dropOldest(this.#counts, MAX_COUNTS)
    }
    if (count.times >= this.perMinute) return Math.ceil((count.since + WINDOW_MS - now) / 1_000)
    count.times++
    return 0
  }
}
