import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Clock } from '../../base/async/clock.js'

/** Limits repeated log lines to one for each key in `everyMs`, so that a hostile peer cannot fill the disk with logs. */
export class LogLimit {
  readonly #last = new LazyMap<string, { at: number, held: number }>()
  constructor (private readonly clock: Clock, private readonly everyMs = 10_000, private readonly maxKeys = 1_024) {}

  /** Returns undefined if this line must not be logged. Otherwise, returns how many were left out since the last one. */
  pass (key: string): number | undefined {
    const now = this.clock.now()
    const seen = this.#last.get(key)
    if (seen !== undefined && now - seen.at < this.everyMs) {
      seen.held++
      return undefined
    }
    if (seen === undefined && this.#last.size >= this.maxKeys) this.#last.clear()
    this.#last.set(key, { at: now, held: 0 })
    return seen?.held ?? 0
  }
}
