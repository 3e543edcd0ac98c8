import type { Clock } from '../../base/async/clock.js'

/** Least change of the wall clock against the monotonic one that counts as a step, in ms. */
const STEP_MS = 60_000
/** Least time between two checks that counts as a pause of the process, in ms. A renewed address outlasts a shorter one. */
const PAUSE_MS = 30 * 60_000
const MAX_STEPS = 64

/**
 * Notices when the wall time jumps for this process. That happens when the clock is set, when the machine wakes from a suspension, and when
 * the process was stopped for long. The monotonic clock stands still only in some suspensions. Call {@link check} every few minutes.
 */
export class ClockSteps {
  /** Called once for each step, in either direction. */
  onStep: (() => void) | undefined
  /** The steps ahead, with their monotonic times. */
  readonly #steps: Array<{ readonly at: number, readonly ms: number }> = []
  #checkedAt: number
  /** Wall time minus monotonic time, at the last step. */
  #offset: number
  #highestOffset: number

  constructor (private readonly clock: Pick<Clock, 'now' | 'wall'>) {
    this.#checkedAt = clock.now()
    this.#offset = this.#highestOffset = clock.wall() - this.#checkedAt
  }

  check (): void {
    const now = this.clock.now()
    const offset = this.clock.wall() - now
    const paused = now - this.#checkedAt >= PAUSE_MS ? now - this.#checkedAt : 0
    this.#checkedAt = now
    this.#highestOffset = Math.max(this.#highestOffset, offset)
    if (paused === 0 && Math.abs(offset - this.#offset) < STEP_MS) return
    const ms = paused + offset - this.#offset
    this.#offset = offset
    if (ms > 0 && this.#steps.push({ at: now, ms }) > MAX_STEPS) this.#steps.shift()
    this.onStep?.()
  }

  /** Returns the sum of the steps ahead within the last `periodMs`, in ms. It includes a step that has only just happened. */
  aheadMs (periodMs: number): number {
    this.check()
    return this.#steps.reduce((sum, { at, ms }) => this.#checkedAt - at < periodMs ? sum + ms : sum, 0)
  }

  /** Returns the wall time as if the clock had never stepped back. */
  highestWall (): number {
    this.check()
    return this.#checkedAt + this.#highestOffset
  }
}
