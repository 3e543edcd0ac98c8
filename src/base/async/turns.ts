import { untilSettled } from './signals.js'
import { TaskLimit } from './task-limit.js'
import type { Clock } from './clock.js'

/** Runs a limited number of tasks at the same time. A task that takes long goes on without its turn, so that it holds up no others. */
export class Turns {
  readonly #limit: TaskLimit

  constructor (private readonly clock: Clock, most: number, private readonly turnMs: number) { this.#limit = new TaskLimit(most) }

  /** The signal ends only the wait for the turn. */
  async run<T> (task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const { outcome } = await this.#limit.run(async () => {
      const outcome = task()
      await untilSettled(this.clock, this.turnMs, outcome)
      return { outcome }
    }, signal)
    return await outcome
  }
}
