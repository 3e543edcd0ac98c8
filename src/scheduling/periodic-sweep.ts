import type { Clock, Timer } from '../base/async/clock.js'

export interface Visited {
  visit: () => void
  /** Whether a round has passed since its last visit, also if that was in an earlier process. */
  readonly isOverdue?: boolean
  /** Whether the work of its last visit still runs. */
  readonly isBusy?: boolean
}

/** Number of steps in a round. */
const STEPS = 360

/**
 * Visits each of many parts once in a round, evenly spread over time. One timer serves them all. Overdue parts go first.
 * Each step visits at least one of them, unless a part is busy. So they get their turn even if the process ends within a round.
 */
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
    const parts = [...this.#parts]
    const overdue = parts.filter(part => part.isOverdue)
    if (this.#due < 1 && overdue.length > 0 && !parts.some(part => part.isBusy)) this.#due = 1
    for (; this.#due >= 1; this.#due--) this.#visit(overdue.shift() ?? this.#parts.values().next().value as T)
    if (this.#parts.size > 0) this.#arm()
  }

  #visit (part: T): void {
    this.#parts.delete(part)
    this.#parts.add(part)
    part.visit()
  }

  #arm (): void { this.#timer ??= this.clock.setTimer(this.roundMs / STEPS, () => { this.#step() }) }
}
