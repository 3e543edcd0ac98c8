import { Fifo } from '../base/async/fifo.js'
import { abortReason, whenAborted } from '../base/async/signals.js'

/** With `both ends`, the newest and the oldest task alternate. So one task does not wait for a crowd, and none waits for ever. */
export type TaskOrder = 'oldest first' | 'both ends'

interface Waiting { start: (() => void) | undefined }

/**
 * Runs a limited number of tasks at the same time. The others wait for their turn, by default in order.
 *
 * The signal ends only the wait. A task that has begun must handle it by itself, so that `run` never rejects while its task still works.
 */
export class TaskLimit {
  readonly #waiting = new Fifo<Waiting>()
  #free: number
  #takesNewest = false

  constructor (most: number, private readonly order: TaskOrder = 'oldest first') { this.#free = most }

  /** Whether tasks wait for their turn. */
  get hasBacklog (): boolean { return this.#waiting.length > 0 }

  async run<T> (task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted()
    if (this.#free > 0) this.#free--
    else await this.#turn(signal)
    try {
      return await task()
    } finally {
      this.#startNext()
    }
  }

  #startNext (): void {
    while (this.#waiting.length > 0) {
      const next = (this.#takesNewest ? this.#waiting.pop() : this.#waiting.shift()) as Waiting
      if (next.start === undefined) continue
      this.#takesNewest = this.order === 'both ends' && !this.#takesNewest
      next.start()
      return
    }
    this.#free++
  }

  async #turn (signal: AbortSignal | undefined): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const waiting: Waiting = {
        start: () => {
          unlisten()
          resolve()
        }
      }
      const unlisten = whenAborted(signal, () => {
        waiting.start = undefined
        reject(abortReason(signal as AbortSignal))
      })
      this.#waiting.push(waiting)
    })
  }
}
