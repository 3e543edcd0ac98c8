import { FlushPlan } from './store/flush-plan.js'
import { Overlay } from './rows/overlay.js'
import type { Timer } from '../../base/async/clock.js'
import type { FlushOptions } from './store/flush-plan.js'
import type { KvBudgets } from './kv-budgets.js'
import type { MachineClock } from './kv-machine.js'
import type { Cell } from './rows/overlay.js'
import type { KnownRow } from './rows/row-cache.js'

/** The part of the key-value machine that {@link WriteBehind} uses. */
export interface WriteBehindHost {
  readonly clock: MachineClock
  readonly appliedIndex: number
  /** Whether only some commands of an entry are applied. Nothing may be written then, because a restart would run these again. */
  readonly isPartial: boolean
  /** Writes everything that is applied. `landed` must be called as soon as that is durable. */
  write: (changes: Overlay) => { durable: Promise<void>, landed: () => void }
}

/**
 * Changes that are applied and not in the store yet, and the writes that bring them there. A change is durable before, in the log, so the
 * writes can wait.
 */
export class WriteBehind {
  readonly #host: WriteBehindHost
  readonly #plan: FlushPlan
  readonly #budget: KvBudgets['pending'] | undefined
  #durable = 0
  #newest = new Overlay()
  /** Changes that are being written. Reads use them until they are in the store. */
  #landing: Overlay | undefined
  /** An empty overlay that has been used before, and still has its memory. */
  #spare: Overlay | undefined
  #writing: Promise<void> | undefined
  #timer: Timer | undefined
  #timerMs = 0
  #held = false
  #failure: Error | undefined

  constructor (host: WriteBehindHost, options: FlushOptions, budget: KvBudgets['pending'] | undefined) {
    this.#host = host
    this.#plan = new FlushPlan(options)
    this.#budget = budget
  }

  /** Last index whose changes are in the store. */
  get durable (): number { return this.#durable }
  /** The error of the write that has failed. Nothing is written after it. */
  get failure (): Error | undefined { return this.#failure }
  /** Whether a restore is ready but not in force. A write could then overwrite the switch to the new state. */
  get held (): boolean { return this.#held }
  /** The changes that commands are adding to. */
  get newest (): Overlay { return this.#newest }
  /** All changes that are not in the store, oldest first. Read them at once, because overlays are cleared and used again. */
  get layers (): Overlay[] { return this.#landing !== undefined ? [this.#landing, this.#newest] : [this.#newest] }

  get (name: string, key: Uint8Array): Cell | undefined { return this.#newest.get(name, key) ?? this.#landing?.get(name, key) }

  metadata (name: string): KnownRow | undefined { return this.#newest.metadata(name) ?? this.#landing?.metadata(name) }

  /** Returns whether a cell has changed since the last write began, and is not part of a running write. */
  isOnlyInNewest (name: string): boolean { return this.#newest.has(name) && this.#landing?.has(name) !== true }

  /** Starts again without changes. `index`: last index in the store. */
  reset (index: number): void {
    this.#durable = index
    this.#newest = new Overlay()
    this.#budget?.set(this, 0)
    this.#held = false
  }

  fail (error: Error): void { this.#failure ??= error }

  /**
   * Call it after entries were applied. Begins or plans a write. Returns a promise if there are so many changes that nothing more must be
   * applied until it resolves.
   */
  applied (): Promise<void> | undefined {
    this.#continue()
    this.#budget?.set(this, this.#newest.bytes)
    return this.#mustWait ? this.#waitForRoom() : undefined
  }

  /** Begins a write, unless one is running or nothing may be written now. */
  start (): void {
    this.#stopTimer()
    if (this.#writing !== undefined || this.#held || this.#host.isPartial || this.#failure !== undefined) return
    const index = this.#host.appliedIndex
    if (this.#durable === index) return
    const landing = this.#newest
    this.#newest = this.#spare ?? new Overlay()
    this.#spare = undefined
    this.#landing = landing
    this.#budget?.set(this, 0)
    const wasFull = this.#plan.isDue(landing)
    this.#plan.next()
    const { durable, landed } = this.#host.write(landing)
    this.#writing = durable.then(
      () => {
        this.#durable = index
        this.#landing = undefined
        this.#writing = undefined
        landed()
        this.#recycle(landing, wasFull)
        this.#continue()
      },
      (error: Error) => {
        // The changes stay in `#landing`, so that reads still see them.
        this.#failure = error
        this.#writing = undefined
      })
  }

  /** Resolves when no write is running. */
  async settled (): Promise<void> { await this.#writing }

  /** Writes nothing until `release` or `reset`. Resolves when no write is running. */
  async hold (): Promise<void> {
    this.#held = true
    this.#stopTimer()
    await this.#writing
  }

  release (): void { this.#held = false }

  close (): void {
    this.#stopTimer()
    this.#budget?.set(this, 0)
  }

  /**
   * Frees the memory of both overlays if no changes have come during the write. Otherwise, keeps that of the landed one if it was full.
   * Many namespaces with a few changes each must not keep two overlays.
   */
  #recycle (landed: Overlay, wasFull: boolean): void {
    if (this.#host.appliedIndex === this.#durable && !this.#host.isPartial) {
      this.#newest = new Overlay()
      return
    }
    if (!wasFull) return
    landed.clear()
    this.#spare = landed
  }

  get #mustWait (): boolean { return !this.#held && (this.#plan.isFull(this.#newest) || this.#isStoreBehind) }

  /** Whether the store is so slow that the changes of all namespaces are far over their budget, and this one cannot write its part yet. */
  get #isStoreBehind (): boolean {
    return this.#writing !== undefined && this.#budget !== undefined && this.#budget.total > 2 * this.#budget.limit
  }

  async #waitForRoom (): Promise<void> {
    while (this.#mustWait && this.#failure === undefined) {
      this.start()
      await this.#writing
    }
  }

  #continue (): void {
    if (this.#plan.isDue(this.#newest)) this.start()
    else if (this.#writing === undefined && !this.#held && this.#durable < this.#host.appliedIndex) this.#schedule()
  }

  #schedule (): void {
    const ms = this.#plan.delay(this.#newest)
    if (this.#timer !== undefined && this.#timerMs <= ms) return
    this.#stopTimer()
    this.#timerMs = ms
    const before = this.#host.appliedIndex
    this.#timer = this.#host.clock.setTimer(ms, () => {
      this.#timer = undefined
      if (this.#host.appliedIndex !== before && this.#plan.mayWait()) this.#schedule()
      else this.start()
    })
  }

  #stopTimer (): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
