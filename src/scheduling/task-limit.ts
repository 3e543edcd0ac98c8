import { Fifo } from '../base/async/fifo.js'
import { abortReason, untilSettled, whenAborted } from '../base/async/signals.js'
import type { Clock } from '../base/async/clock.js'

export interface TaskLimitOptions {
  /** The newest and the oldest task alternate. So one task does not wait for a crowd, and none waits for ever. */
  readonly fromBothEnds?: boolean
  /** A task that takes this long goes on without its turn, so that it holds up no others. */
  readonly longestTurn?: { readonly clock: Clock, readonly ms: number }
}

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

  constructor (most: number, private readonly options: TaskLimitOptions = {}) { this.#free = most }

  /** Whether tasks wait for their turn. */
  get hasBacklog (): boolean { return this.#waiting.length > 0 }

  async run<T> (task: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted()
    if (this.#free > 0) this.#free--
    else await this.#turn(signal)
    const { longestTurn } = this.options
    let outcome: Promise<T>
    try {
      outcome = task()
      if (longestTurn === undefined) return await outcome
      await untilSettled(longestTurn.clock, longestTurn.ms, outcome)
    } finally {
      this.#startNext()
    }
    return await outcome
  }

  #startNext (): void {
    while (this.#waiting.length > 0) {
      const next = (this.#takesNewest ? this.#waiting.pop() : this.#waiting.shift()) as Waiting
      if (next.start === undefined) continue
      this.#takesNewest = this.options.fromBothEnds === true && !this.#takesNewest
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
