import type { Clock, Timer } from './clock.js'

export interface Visited { visit: () => void }

/** Number of steps in a round. */
const STEPS = 360

/** Visits each of many parts once in a round, evenly spread over time. One timer serves them all. */
export class PeriodicSweep<T extends Visited> {
  /** The next one to visit is first. */
  readonly #parts = new Set<T>()
  /** How many parts are due. Mostly a fraction. */
  #due = 0
  #timer: Timer | undefined

  constructor (private readonly clock: Pick<Clock, 'setTimer'>, private readonly roundMs: number) {}

  add (part: T): void {
    this.#parts.add(part)
    this.#arm()
  }

  delete (part: T): void {
    this.#parts.delete(part)
    if (this.#parts.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #step (): void {
    this.#timer = undefined
    this.#due += this.#parts.size / STEPS
    for (; this.#due >= 1; this.#due--) {
      const [next] = this.#parts
      this.#parts.delete(next)
      this.#parts.add(next)
      next.visit()
    }
    if (this.#parts.size > 0) this.#arm()
  }

  #arm (): void { this.#timer ??= this.clock.setTimer(this.roundMs / STEPS, () => { this.#step() }) }
}
