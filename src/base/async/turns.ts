import { LinkedSignal, untilSettled } from './signals.js'
import { TaskLimit } from './task-limit.js'
import type { Clock } from './clock.js'
import type { TaskOrder } from './task-limit.js'

/** Runs a limited number of tasks at the same time. A task that takes long goes on without its turn, so that it holds up no others. */
export class Turns {
  readonly #limit: TaskLimit

  constructor (private readonly clock: Clock, most: number, private readonly turnMs: number, order?: TaskOrder) {
    this.#limit = new TaskLimit(most, order)
  }

  /** The signal ends only the wait for the turn. */
  async run<T> (task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const { outcome } = await this.#limit.run(async () => {
      const outcome = task()
      await untilSettled(this.clock, this.turnMs, outcome)
      return { outcome }
    }, signal)
    return await outcome
  }

  /** Like {@link run}, but begins the task without a turn after `waitMs`, or when the signal aborts. The task must handle the signal. */
  async runWithin<T> (waitMs: number, task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    using wait = new LinkedSignal([signal])
    wait.limit(this.clock, waitMs, () => new Error('no turn has come'))
    let outcome: Promise<T> | undefined
    const begin = async (): Promise<T> => await (outcome ??= task())
    // If the task itself has failed, the second call only repeats its error.
    return await this.run(begin, wait.signal).catch(begin)
  }
}
