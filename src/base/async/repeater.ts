import { LazyAbortController } from './lazy-abort-controller.js'
import type { Clock, Timer } from './clock.js'

/**
 * Runs a task repeatedly. The task returns the pause before the next run, and `kick()` ends the pause early. After a pause of Infinity,
 * only `kick()` starts it again, and no timer runs. A `kick()` during a run causes another run right after it, because the present run may
 * miss what has changed.
 */
export class Repeater {
  readonly #stopping = new LazyAbortController()
  #running: Promise<void> | undefined
  #again = false
  #timer: Timer | undefined

  /**
   * `task` resolves with the pause until the next run, in ms. If it rejects, `onError` gets the error, and the pause is `retryMs`.
   * `onIdle` is called when only `kick()` can cause another run.
   */
  constructor (
    private readonly clock: Clock,
    private readonly task: (stopping: LazyAbortController) => Promise<number>,
    private readonly onError: (error: unknown) => void,
    private readonly retryMs = 1_000,
    private readonly onIdle?: () => void
  ) {}

  get signal (): AbortSignal { return this.#stopping.signal }

  /** Runs the task now, or again after the present run. */
  kick (): void {
    if (this.#stopping.aborted) return
    if (this.#running !== undefined) {
      this.#again = true
      return
    }
    this.#timer?.cancel()
    this.#timer = undefined
    this.#running = this.#run()
  }

  /** Aborts the task's signal, and resolves once the task has ended. */
  async stop (reason?: Error): Promise<void> {
    this.#stopping.abort(reason)
    this.#timer?.cancel()
    await this.#running
  }

  async #run (): Promise<void> {
    let pause = this.retryMs
    try {
      pause = await this.task(this.#stopping)
    } catch (error) {
      if (!this.#stopping.aborted) this.onError(error)
    }
    this.#running = undefined
    if (this.#stopping.aborted) return
    if (this.#again) {
      this.#again = false
      this.kick()
    } else if (pause === Infinity) this.onIdle?.()
    else this.#timer = this.clock.setTimer(pause, () => { this.kick() })
  }
}
