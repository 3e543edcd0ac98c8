import type { Clock } from '../../base/async/clock.js'

/** Shortest time between two reports, in ms. */
const REPORT_MS = 100
/** Number of calls between two looks at the clock. */
const STEP = 16

/** Measures for how long the program has kept the event loop with a burst of calls. No timer can do that, because none fires meanwhile. */
export class LongTurn {
  #startedAt: number | undefined
  #reportedAt = 0
  #calls = 0

  constructor (private readonly clock: Clock, private readonly report: (blockedMs: number) => void) {}

  /** Call it for each call of the program. */
  check (): void {
    if (++this.#calls % STEP !== 0) return
    const now = this.clock.now()
    if (this.#startedAt === undefined) {
      this.#startedAt = this.#reportedAt = now
      this.clock.setImmediate(() => { this.#startedAt = undefined })
    } else if (now - this.#reportedAt >= REPORT_MS) {
      this.#reportedAt = now
      this.report(now - this.#startedAt)
    }
  }
}
