import type { Step, WaitingSteps } from './step-queue.js'

/** Divides the time between two queues of steps while both have some. Neither earns credit while it has none. */
export class SplitQueue implements WaitingSteps {
  /** The time by which the second queue is ahead of its part, in ms. The first one is next unless it is negative. */
  #secondLead = 0
  #isFirstRunning = false

  /** `secondPerFirst` returns how many times as long the second queue gets now. */
  constructor (
    private readonly first: WaitingSteps, private readonly second: WaitingSteps, private readonly secondPerFirst: () => number
  ) {}

  get length (): number { return this.first.length + this.second.length }

  shift (): Step {
    this.#isFirstRunning = this.first.length > 0 && (this.second.length === 0 || this.#secondLead >= 0)
    return this.#isFirstRunning ? this.first.shift() : this.second.shift()
  }

  charge (ms: number): void {
    if (this.#isFirstRunning) {
      this.#secondLead = Math.max(this.#secondLead, 0) - this.secondPerFirst() * ms
      this.first.charge(ms)
    } else {
      this.second.charge(ms)
      this.#secondLead = Math.min(this.#secondLead + ms, this.first.length > 0 ? Infinity : 0)
    }
  }
}
