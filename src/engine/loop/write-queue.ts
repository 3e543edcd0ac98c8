import { asError } from '../../errors.js'
import { FairQueue } from '../../scheduling/fair-queue.js'
import type { Clock } from '../../base/async/clock.js'
import type { OrderedStore, StoreOp } from '../../storage/types.js'
import type { DurableWrite, PendingWrites } from './pending-writes.js'

/** The part of a group that {@link WriteQueue} uses. */
export interface Writer {
  readonly writes: PendingWrites
  /** Called when these writes are durable. */
  onDurable: (writes: readonly DurableWrite[]) => void
  fail: (error: Error) => void
}

export interface WriteQueueEvents {
  /** A batch is durable, so the next one can be written. */
  onBatchDurable: () => void
  /** The store failed. No message that depends on the batch may leave this node. */
  onStoreFailure: (error: Error) => void
}

/**
 * Size of a batch, unless a single write is larger. A batch is sealed and copied in one step, and every group waits for its sync. It is as
 * large as a leader's window of unapplied entries, so that a lone group needs no more syncs for it.
 */
export const BATCH_BYTES = (4 << 20) + (256 << 10)

/**
 * Group commit for all groups of a node. At most one batch is on its way to the disk, and what is queued meanwhile forms the next one. So
 * the number of syncs depends on the speed of the disk, not on the number of writes. If that is too much for a batch, groups take turns by
 * bytes.
 */
export class WriteQueue {
  readonly #store: OrderedStore
  readonly #clock: Clock
  readonly #events: WriteQueueEvents
  /** Each item stands for the next pending writes of its group. */
  readonly #queue = new FairQueue<Writer, { readonly writer: Writer, readonly bytes: number }>()
  #inFlight = new Set<Writer>()
  /** When the batch in flight was handed to the store. */
  #since: number | undefined
  #urgent = false
  #failed = false
  #batches = 0
  #waiting: Array<() => void> = []

  constructor (store: OrderedStore, clock: Clock, events: WriteQueueEvents) {
    this.#store = store
    this.#clock = clock
    this.#events = events
  }

  get batches (): number { return this.#batches }

  /** Whether writes are queued that need a batch. */
  get isUrgent (): boolean { return this.#urgent }

  /** How long the batch in flight has been waiting for the disk, in ms. 0 if there is none. */
  stalledFor (now: number): number {
    return this.#since === undefined ? 0 : now - this.#since
  }

  /** Queues the pending writes of `writer` that are new. They go into one batch. */
  add (writer: Writer): void {
    const bytes = writer.writes.bytes - this.#queue.bytesOf(writer)
    if (bytes > 0) this.#queue.push(writer, { writer, bytes }, bytes)
    this.#urgent ||= writer.writes.urgent
  }

  /** Drops the pending writes of a group that has ended. */
  remove (writer: Writer): void {
    writer.writes.clear()
    this.#queue.remove(writer)
  }

  /** Whether `writer` has pending writes, or a write is on its way to the disk. */
  has (writer: Writer): boolean { return this.#queue.has(writer) || this.#inFlight.has(writer) }

  /** Writes the pending writes of `writer` at the next flush, even if they alone would not cause a batch. */
  makeUrgent (writer: Writer): void {
    if (this.#queue.has(writer)) this.#urgent = true
  }

  /** Writes the next batch. Does nothing while another batch is in flight. */
  flush (): void {
    if (this.#failed || this.#since !== undefined || !this.#urgent) return
    const shares = new Map<Writer, number>()
    for (const { writer, bytes } of this.#queue.take(BATCH_BYTES)) shares.set(writer, (shares.get(writer) ?? 0) + bytes)
    this.#urgent = this.#queue.length > 0
    const ops: StoreOp[] = []
    const writesByWriter: Array<[Writer, DurableWrite[]]> = []
    let sync = false
    for (const [writer, bytes] of shares) {
      const before = ops.length
      try {
        const built = writer.writes.build(ops, bytes)
        writesByWriter.push([writer, built.writes])
        sync ||= built.sync
      } catch (thrown) {
        // A broken invariant in one group must not affect the writes of the others. Remove the incomplete part of this group from the
        // batch.
        ops.length = before
        writer.fail(asError(thrown))
      }
    }
    this.#inFlight = new Set(writesByWriter.map(([writer]) => writer))
    void this.#write(ops, sync, writesByWriter)
  }

  /** Resolves when `writer` has no pending write and none in flight, or when the store has failed. */
  async settled (writer: Writer): Promise<void> {
    while (!this.#failed && this.has(writer)) await this.#nextBatch(writer)
  }

  /** Like {@link settled}, but does not wait for later writes, of which a busy group always has some. */
  async written (writer: Writer): Promise<void> {
    const end = writer.writes.removedBytes + this.#queue.bytesOf(writer)
    while (!this.#failed && writer.writes.removedBytes < end) await this.#nextBatch(writer)
    if (!this.#failed && this.#inFlight.has(writer)) await this.#nextBatch(writer)
  }

  fail (): void {
    this.#failed = true
    this.#queue.drain()
    this.#wakeWaiting()
  }

  /** Resolves when the batch in flight has ended. Begins one if there is none. */
  #nextBatch (writer: Writer): Promise<void> {
    this.makeUrgent(writer)
    const batchEnds = new Promise<void>(resolve => { this.#waiting.push(resolve) })
    this.flush()
    return batchEnds
  }

  async #write (ops: readonly StoreOp[], sync: boolean, writesByWriter: ReadonlyArray<[Writer, DurableWrite[]]>): Promise<void> {
    this.#since = this.#clock.now()
    try {
      if (ops.length > 0) {
        this.#batches++
        await this.#store.batch(ops, { sync })
      }
      if (this.#store.failure !== undefined) throw this.#store.failure
    } catch (thrown) {
      this.#since = undefined
      this.#inFlight.clear()
      this.#events.onStoreFailure(asError(thrown))
      return
    }
    this.#since = undefined
    this.#inFlight.clear()
    if (this.#failed) return
    for (const [writer, writes] of writesByWriter) writer.onDurable(writes)
    this.#wakeWaiting()
    this.#events.onBatchDurable()
  }

  #wakeWaiting (): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}
