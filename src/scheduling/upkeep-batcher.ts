import type { Clock } from '../base/async/clock.js'
import type { Scheduler } from './scheduler.js'

/** Longest wait, in ms. */
const MAX_WAIT_MS = 100
/** Maximum number that go on together. Their writes and messages are sealed in one round of the event loop. */
const MAX_SIZE = 32

/**
 * Holds back the writes and messages of upkeep while further steps of it wait, so that they share a sync of the disk and a packet. If those
 * of each short round left by themselves, many foundings would take twice the CPU time. Work that is alone does not wait.
 */
export class UpkeepBatcher {
  #next: { readonly flushed: PromiseWithResolvers<undefined>, readonly since: number, size: number } | undefined

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly scheduler: Pick<Scheduler, 'upkeepDelayMs' | 'control'>) {}

  /** Resolves when the write or message may leave. Returns undefined if it may leave at once. */
  join (): Promise<void> | undefined {
    if (this.#next === undefined) {
      if (this.scheduler.upkeepDelayMs === 0) return undefined
      this.#next = { flushed: Promise.withResolvers(), since: this.clock.now(), size: 0 }
      this.scheduler.control(this.#look)
    }
    this.#next.size++
    return this.#next.flushed.promise
  }

  readonly #look = (): void => {
    const next = this.#next
    if (next === undefined) return
    if (this.scheduler.upkeepDelayMs > 0 && next.size < MAX_SIZE && this.clock.now() - next.since < MAX_WAIT_MS) {
      this.scheduler.control(this.#look)
      return
    }
    this.#next = undefined
    next.flushed.resolve(undefined)
  }
}
