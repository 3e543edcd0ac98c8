import type { Clock, Timer } from '../base/async/clock.js'
import type { Span } from '../recovery/lineage/uptime.js'

const LOOK_MS = 1_000
/** Shortest time between two looks that counts as a pause. */
const PAUSE_MS = 3_000
const MAX_PAUSES = 16

/** The times in which this process stood still, as after SIGSTOP. Its groups cannot notice those, because a quiet group has no timer. */
export class ProcessPauses {
  readonly #pauses: Span[] = []
  #lookedAt: number
  #timer: Timer

  constructor (private readonly clock: Clock) {
    this.#lookedAt = clock.now()
    this.#timer = this.#plan()
  }

  /** The latest pauses on the monotonic clock, oldest first. */
  get list (): readonly Span[] {
    // After a pause, other events may come before the timer.
    this.#look()
    return this.#pauses
  }

  stop (): void { this.#timer.cancel() }

  #look (): void {
    const now = this.clock.now()
    if (now - this.#lookedAt > PAUSE_MS && this.#pauses.push({ from: this.#lookedAt, to: now }) > MAX_PAUSES) this.#pauses.shift()
    this.#lookedAt = now
  }

  #plan (): Timer {
    return this.clock.setTimer(LOOK_MS, () => {
      this.#look()
      this.#timer = this.#plan()
    })
  }
}
