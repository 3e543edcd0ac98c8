import { asError } from '../../errors.js'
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
 * Group commit for all groups of a node. At most one batch is on its way to the disk, and everything that is queued meanwhile forms the
 * next one. So the number of syncs depends on the speed of the disk, not on the number of writes.
 */
export class WriteQueue {
  readonly #store: OrderedStore
  readonly #clock: Clock
  readonly #events: WriteQueueEvents
  #writers = new Set<Writer>()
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

  /** Includes the pending writes of `writer` in the next batch. */
  add (writer: Writer): void {
    this.#writers.add(writer)
    this.#urgent ||= writer.writes.urgent
  }

  /** Drops the pending writes of a group that has ended. */
  remove (writer: Writer): void {
    writer.writes.clear()
    this.#writers.delete(writer)
  }

  /** Whether `writer` has pending writes, or a write is on its way to the disk. */
  has (writer: Writer): boolean { return this.#writers.has(writer) || this.#inFlight.has(writer) }

  /** Writes the pending writes of `writer` at the next flush, even if they alone would not cause a batch. */
  makeUrgent (writer: Writer): void {
    if (this.#writers.has(writer)) this.#urgent = true
  }

  /** Writes everything that is queued as one batch. Does nothing while another batch is in flight. */
  flush (): void {
    if (this.#failed || this.#since !== undefined || !this.#urgent) return
    const writers = this.#writers
    this.#writers = new Set()
    this.#urgent = false
    const ops: StoreOp[] = []
    const writesByWriter: Array<[Writer, DurableWrite[]]> = []
    let sync = false
    for (const writer of writers) {
      const before = ops.length
      try {
        const built = writer.writes.build(ops)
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

  /** Resolves when `writer` has no pending write and none in flight, when the store has failed, or after `mostBatches` batches. */
  async settled (writer: Writer, mostBatches = Infinity): Promise<void> {
    for (let left = mostBatches; left > 0 && !this.#failed && (this.#inFlight.has(writer) || this.#writers.has(writer)); left--) {
      this.#urgent ||= this.#writers.has(writer)
      const batchEnds = new Promise<void>(resolve => { this.#waiting.push(resolve) })
      this.flush()
      await batchEnds
    }
  }

  fail (): void {
    this.#failed = true
    this.#writers.clear()
    this.#wakeWaiting()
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
