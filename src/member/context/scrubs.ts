import { PeriodicSweep } from '../../scheduling/periodic-sweep.js'
import { pause } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import type { Clock } from '../../base/async/clock.js'
import type { Visited } from '../../scheduling/periodic-sweep.js'
import type { ScrubAllowance } from '../../kv/index.js'

export interface ScrubLimits {
  /** Time in which each namespace is scrubbed once, in ms. Default 6 hours. */
  readonly intervalMs?: number
  /** Bytes that the namespaces of a starting node read before they serve. Default 256 MiB: a store of 100 MB, with its compression. */
  readonly openingBytes?: number
  /** Rate of all scrubs in the background together. The allowance for opening namespaces refills at this rate, too. Default 16 MiB. */
  readonly bytesPerSecond?: number
}

/** A row counts as at least this many bytes, because small rows cost CPU time rather than reading. */
const MIN_ROW_BYTES = 1024
/** Shorter pauses are put off until they add up to this, in ms. So a small namespace is scrubbed without any. */
const MIN_PAUSE_MS = 20

/** Decides when and how fast the namespaces of a node are scrubbed. */
export class Scrubs implements ScrubAllowance {
  /** Visits each open group once in an interval. */
  readonly sweep: PeriodicSweep<Visited>
  /** Runs the scrubs that nobody waits for one after the other, because each keeps a snapshot of the store. */
  readonly queue = new TaskLimit(1)
  /** Time in which each namespace is scrubbed once, in ms. */
  readonly intervalMs: number
  readonly #clock: Clock
  readonly #openingBytes: number
  readonly #bytesPerMs: number
  #left: number
  #leftAt: number
  /** Time until which the reads so far have used up the rate. */
  #busyUntil = -Infinity

  constructor (clock: Clock, limits: ScrubLimits = {}) {
    const { intervalMs = 6 * 60 * 60_000, openingBytes = 256 << 20, bytesPerSecond = 16 << 20 } = limits
    this.sweep = new PeriodicSweep(clock, intervalMs)
    this.intervalMs = intervalMs
    this.#clock = clock
    this.#openingBytes = this.#left = openingBytes
    this.#bytesPerMs = bytesPerSecond / 1_000
    this.#leftAt = clock.now()
  }

  get bytes (): number { return Math.min(this.#openingBytes, this.#left + (this.#clock.now() - this.#leftAt) * this.#bytesPerMs) }

  take (bytes: number): boolean {
    const left = this.bytes - bytes
    this.#left = Math.max(0, left)
    this.#leftAt = this.#clock.now()
    return left >= 0
  }

  /** Call it after each part that a scrub in the background has read. Resolves when it may go on. */
  async pace (bytes: number, rows: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const now = this.#clock.now()
    this.#busyUntil = Math.max(now, this.#busyUntil) + Math.max(bytes, rows * MIN_ROW_BYTES) / this.#bytesPerMs
    if (this.#busyUntil - now >= MIN_PAUSE_MS) await pause(this.#clock, this.#busyUntil - now, signal)
  }
}
