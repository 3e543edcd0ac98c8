import { concat } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { runInTurns } from '../../scheduling/steps.js'
import { endOf, sizeOfRow, writeRow } from './page.js'
import { SegmentBuilder } from './segment-builder.js'
import { Segment } from './segment.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { StoreOp } from '../entry-store.js'
import type { RowPlace } from './cursor.js'
import type { BuiltSegment } from './segment-builder.js'
import type { Shelf } from './shelf.js'

export interface WriterOptions {
  readonly share: Share
  readonly signal?: Pick<AbortSignal, 'throwIfAborted'> | undefined
  /** Called before each segment is written, with its size. The writer fails if this rejects. */
  readonly takeRoom?: ((bytes: number) => Promise<void>) | undefined
}

/** Bytes that are added between two looks at the clock. A row counts for at least `ROW_WORK`. */
const STEP_BYTES = 32 << 10
const ROW_WORK = 256
/** Small segments wait for the batch of their record, unless they add up to this size. */
const WAITING_BYTES = 1 << 20

/**
 * Cuts rows into the segments of a run. They must come in the order of their keys. One segment is written while the next is built.
 *
 * Dispose of it at the end. That deletes its segments, unless a record has listed them.
 */
export class RunWriter implements AsyncDisposable {
  /** Number of segments that it has filled. */
  filled = 0
  #builder: SegmentBuilder
  /** Comes after `#segments` in the run. */
  readonly #queue: Array<SegmentBuilder | BuiltSegment | Segment> = []
  readonly #segments: Segment[] = []
  #ops: StoreOp[] = []
  #waitingBytes = 0
  #writing: Promise<void> | undefined
  #work = 0
  #isEnding = false

  constructor (private readonly shelf: Shelf, private readonly options: WriterOptions) {
    this.#builder = new SegmentBuilder(shelf.shared.sizes)
  }

  /** Whether the caller must wait for {@link pause} before it adds more. */
  get mustPause (): boolean {
    if (this.#queue.length > 0) return true
    if (this.#work < STEP_BYTES) return false
    this.#work = 0
    return this.options.share.isOver
  }

  /** Returns whether a row of this size would go into the present segment. */
  fits (size: number): boolean { return this.#builder.fits(size) }

  /** Adds a row whose value comes in parts. An undefined value makes a deletion. */
  add (key: Uint8Array, value: readonly Uint8Array[] | undefined): void {
    const at = this.#reserve(sizeOfRow(key, value))
    writeRow(this.#builder.bytes, at, key, value)
    this.#builder.added()
  }

  copy ({ page, row }: RowPlace): void {
    const end = endOf(page, row)
    const at = this.#reserve(end - row)
    this.#builder.bytes.set(page.subarray(row, end), at)
    this.#builder.added()
  }

  /** Adds a segment as it is: one of this shelf, or one that has come from elsewhere. */
  keep (segment: Segment | BuiltSegment): void {
    this.#cut()
    this.#queue.push(segment)
  }

  /** Counts a row that the caller has left out, so that it pauses now and then. */
  skip (): void { this.#work += ROW_WORK }

  async pause (): Promise<void> {
    const { share, signal } = this.options
    for (const next of this.#queue.splice(0)) {
      if (next instanceof Segment) {
        this.shelf.hold([next])
        this.#segments.push(next)
      } else await this.#store(next)
    }
    if (share.isOver) await share.turn()
    signal?.throwIfAborted()
  }

  /** Returns the segments, and the operations that must be in the batch of their record. */
  async end (): Promise<{ segments: readonly Segment[], ops: readonly StoreOp[] }> {
    this.#isEnding = true
    this.#cut()
    await this.pause()
    await this.#writing
    return { segments: [...this.#segments], ops: this.#ops }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    // After a failure, the caller has an error already.
    await Promise.allSettled([this.#writing])
    this.shelf.release(this.#segments.splice(0))
  }

  #reserve (size: number): number {
    this.#work += Math.max(size, ROW_WORK)
    if (!this.fits(size)) {
      this.filled++
      this.#cut()
    }
    return this.#builder.reserve(size)
  }

  #cut (): void {
    if (this.#builder.rowBytes === 0) return
    this.#queue.push(this.#builder)
    this.#builder = new SegmentBuilder(this.shelf.shared.sizes)
  }

  async #store (next: SegmentBuilder | BuiltSegment): Promise<void> {
    const { shelf, options: { share, takeRoom } } = this
    const id = shelf.nextId++
    const builder = next instanceof SegmentBuilder ? next : undefined
    const sealing = builder?.finish(shelf.shared.secret, concat(shelf.prefix, u64(id)))
    const built = sealing === undefined ? next as BuiltSegment : await runInTurns(sealing, share)
    await this.#writing
    await takeRoom?.(built.stored.length)
    const segment = shelf.create(id, built)
    this.#segments.push(segment)
    this.#writing = shelf.write(segment, built).then(async ops => {
      if (ops.length === 0) return builder?.free()
      this.#ops.push(...ops)
      // The operations keep the whole buffer in memory.
      if ((this.#waitingBytes += (builder?.bytes ?? built.stored).length) < WAITING_BYTES || this.#isEnding) return
      this.#waitingBytes = 0
      await shelf.slot.store.batch(this.#ops.splice(0), { sync: true })
    })
    // The caller gets the error with the next segment, or at the end.
    this.#writing.catch(() => {})
  }
}
