import type { Overlay } from '../rows/overlay.js'

export interface FlushOptions {
  /** Write to the store when about this many rows, or bytes, have changed. Defaults 16,384 and 16 MiB. */
  readonly flushRows?: number
  readonly flushBytes?: number
  /** Make `apply` wait for the store when this many rows, or bytes, are not written yet. Defaults 65,536 and 24 MiB. */
  readonly maxPendingRows?: number
  readonly maxPendingBytes?: number
  /**
   * Fewer rows are written when nothing was applied for this many milliseconds, or after {@link MAX_WAITS} times as long. Default 1,000,
   * and ten times as much for a few small changes.
   */
  readonly flushDelay?: number
  /** Returns a number in [0, 1). Default: always 0.5. */
  readonly random?: () => number
}

/** Number of delays after which changes are written even if more keep coming. */
const MAX_WAITS = 10
/** Changes below this size wait longer. Otherwise, a group that is written every few seconds would write its rows each time. */
const SMALL_BYTES = 16 * 1024

/**
 * Returns the size that is compared with the limits. Unpacked cells count two more times, because their large values keep their log entries
 * in memory, and are copied into a segment.
 */
const weightOf = ({ bytes, unpackedBytes }: Overlay): number => bytes + 2 * unpackedBytes

/**
 * Decides when the key-value machine writes its changes to the store. It waits for long, because a key that changes again meanwhile is
 * written only once. But the log from there on must be replayed after a crash.
 *
 * Each time, it waits for another number of rows. Otherwise, all members would write at the same moment, and no majority could acknowledge
 * anything meanwhile.
 */
export class FlushPlan {
  readonly #delay: number | undefined
  readonly #rows: number
  readonly #bytes: number
  readonly #maxRows: number
  readonly #maxBytes: number
  readonly #random: () => number
  /** Part of the limits at which the next write is due: 0.75 to 1.25. */
  #part: number
  #waits = 0

  constructor (options: FlushOptions) {
    this.#delay = options.flushDelay
    this.#rows = options.flushRows ?? 16_384
    this.#bytes = options.flushBytes ?? 16 * 1024 * 1024
    this.#maxRows = options.maxPendingRows ?? 65_536
    this.#maxBytes = options.maxPendingBytes ?? 24 * 1024 * 1024
    this.#random = options.random ?? (() => 0.5)
    this.#part = 0.75 + this.#random() / 2
  }

  isDue (changes: Overlay): boolean { return changes.size >= this.#rows * this.#part || weightOf(changes) >= this.#bytes * this.#part }

  /** Whether there are so many changes that the machine must not apply more before they are written. */
  isFull (changes: Overlay): boolean { return changes.size >= this.#maxRows || weightOf(changes) >= this.#maxBytes }

  /** Returns how long to wait for further changes, in ms. */
  delay ({ bytes }: Overlay): number { return this.#delay ?? (bytes < SMALL_BYTES ? 10_000 : 1_000) }

  /** Returns whether the changes may wait for one more delay, because more are coming. */
  mayWait (): boolean { return ++this.#waits < MAX_WAITS }

  /** Call it when a write begins. */
  next (): void {
    this.#part = 0.75 + this.#random() / 2
    this.#waits = 0
  }
}
