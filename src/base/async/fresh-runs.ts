import { pause } from './signals.js'
import type { Clock } from './clock.js'

/**
 * Shares a costly task between callers, without giving any of them a result that was begun before its call. One run is active at a time,
 * and each is followed by a rest of its own length, up to `maxRestMs`. So no number of callers keeps the task running all the time.
 */
export class FreshRuns<T> {
  #next: Promise<T> | undefined
  #idle: Promise<unknown> = Promise.resolve()
  #restsUntil = -Infinity

  constructor (private readonly clock: Clock, private readonly maxRestMs: number, private readonly task: () => Promise<T>) {}

  async run (): Promise<T> {
    if (this.#next === undefined) this.#idle = Promise.allSettled([this.#next = this.#runAfter(this.#idle)])
    return await this.#next
  }

  async #runAfter (idle: Promise<unknown>): Promise<T> {
    const { clock } = this
    await idle
    if (clock.now() < this.#restsUntil) await pause(clock, this.#restsUntil - clock.now())
    this.#next = undefined
    const startedAt = clock.now()
    try {
      return await this.task()
    } finally {
      this.#restsUntil = clock.now() + Math.min(this.maxRestMs, clock.now() - startedAt)
    }
  }
}
