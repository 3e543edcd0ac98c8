import { LinkedSignal, untilSettled } from './signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import type { Clock } from './clock.js'
import type { TaskOrder } from '../../scheduling/task-limit.js'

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

  /** Like {@link run}, but begins the task without a turn if none has come within `waitMs`. */
  async runWithin<T> (waitMs: number, task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const late = new Error('no turn has come')
    using wait = new LinkedSignal([signal])
    wait.limit(this.clock, waitMs, () => late)
    try {
      return await this.run(task, wait.signal)
    } catch (error) {
      if (error !== late) throw error
      return await task()
    }
  }
}
