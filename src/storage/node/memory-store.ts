import { lowerBound } from '../../base/binary-search.js'
import { ClosedError, StorePoisonedError } from '../../errors.js'
import { byteString, copyOf } from '../../base/bytes.js'
import { MemoryFiles } from '../segments/memory-files.js'
import { SegmentStore } from '../segments/segment-store.js'
import { checkOps } from './check-ops.js'
import { RangeSnapshot } from './range-snapshot.js'
import type { ByteRange } from '../../base/bytes.js'
import type { FileChange } from '../segments/memory-files.js'
import type { SegmentSizes } from '../segments/segment-builder.js'
import type { OrderedStore, RangeOptions, StoreOp, StoreSnapshot } from '../types.js'

/** A batch as {@link MemoryOrderedStore.history} keeps it. A change of the files counts as an unsynced batch without operations. */
export interface RecordedBatch { readonly ops: readonly StoreOp[], readonly sync: boolean, readonly files?: FileChange }

export interface MemoryStoreOptions {
  /** Runs before each batch lands, in order. A promise delays this batch and those after it. A throw makes the write fail. */
  beforeWrite?: (batch: RecordedBatch, number: number) => void | Promise<void>
  /** Whether `history` keeps every batch, for tests that crash after each of them. */
  record?: boolean
  /** Number of entries in one page of a range. Default 64. */
  pageEntries?: number
  /** Default: those of a node. */
  segmentSizes?: SegmentSizes
}

interface Row { readonly key: Uint8Array, readonly value: Uint8Array }

class Rows {
  constructor (readonly keys: string[] = [], readonly byKey = new Map<string, Row>()) {}

  clone (): Rows { return new Rows([...this.keys], new Map(this.byKey)) }

  /** Returns the position of the first key at or after `key`. */
  position (key: string): number { return lowerBound(this.keys, key) }

  set (key: string, row: Row | undefined): void {
    const known = this.byKey.has(key)
    if (row !== undefined) {
      if (!known) this.keys.splice(this.position(key), 0, key)
      this.byKey.set(key, row)
    } else if (known) {
      this.keys.splice(this.position(key), 1)
      this.byKey.delete(key)
    }
  }

  slice ({ gte, lt, reverse, limit }: RangeOptions): Row[] {
    const keys = this.keys.slice(this.position(byteString(gte)), this.position(byteString(lt)))
    if (reverse === true) keys.reverse()
    return keys.slice(0, limit ?? keys.length).map(key => this.byKey.get(key) as Row)
  }
}

/**
 * An ordered store in memory, for tests and the simulator. It is deterministic, can lose unsynced batches in a crash, and can fail writes.
 * `crash` simulates a process that dies. {@link MemoryOrderedStore.replay} builds any state that a power cut may leave.
 */
export class MemoryOrderedStore implements OrderedStore {
  readonly files = new MemoryFiles({
    assertUsable: () => { this.#assertUsable() },
    write: async files => {
      this.#assertUsable()
      await this.#inTurn(async () => { await this.#write({ ops: [], sync: false, files }) })
    }
  })

  readonly segments: SegmentStore
  readonly #options: MemoryStoreOptions
  readonly #listeners: Array<(error: Error) => void> = []
  readonly history: RecordedBatch[] = []
  #rows = new Rows()
  /** The previous rows of each batch since the last sync, to undo it in a crash. */
  #undo: Array<Array<[string, Row | undefined]>> = []
  #tail: Promise<void> = Promise.resolve()
  #written = 0
  #failure: StorePoisonedError | undefined
  #closed: string | undefined

  constructor (options: MemoryStoreOptions = {}) {
    this.#options = options
    this.segments = new SegmentStore(this.files, { sizes: options.segmentSizes, secret: new Uint8Array(32) })
  }

  /** Returns a store in which these batches are durable. */
  static replay (batches: Iterable<RecordedBatch>, options?: MemoryStoreOptions): MemoryOrderedStore {
    const store = new MemoryOrderedStore(options)
    for (const batch of batches) store.#land(batch)
    store.#undo = []
    store.files.syncAll()
    return store
  }

  get failure (): Error | undefined { return this.#failure }
  /** Number of batches that a crash would undo. */
  get unsynced (): number { return this.#undo.length }
  get size (): number { return this.#rows.keys.length }

  onFailure (listener: (error: Error) => void): void {
    this.#listeners.push(listener)
  }

  /**
   * Returns the store as it is after the process or the machine dies: with all synced batches, and the first `keep` of the unsynced ones
   * after them. This store is closed from then on, and writes that are still running have no effect.
   *
   * @param keepsFiles - whether the unsynced changes of the files last
   */
  crash (keep = 0, keepsFiles = false): MemoryOrderedStore {
    const next = new MemoryOrderedStore(this.#options)
    next.files.takeOver(this.files, keepsFiles)
    next.#rows = this.#rows.clone()
    for (const undo of this.#undo.slice(keep).reverse()) {
      for (const [key, row] of undo.slice().reverse()) next.#rows.set(key, row)
    }
    this.#closed = 'This store crashed: use the one that crash() returned'
    return next
  }

  async batch (ops: readonly StoreOp[], { sync }: { sync: boolean }): Promise<void> {
    this.#assertUsable()
    checkOps(ops)
    const batch = {
      sync, ops: ops.map(op => op.type === 'put' ? { ...op, key: copyOf(op.key), value: copyOf(op.value) } : { ...op, key: copyOf(op.key) })
    }
    await this.#inTurn(async () => { await this.#write(batch) })
  }

  async rewrite (
    keys: readonly Uint8Array[], change: (key: Uint8Array, value: Uint8Array) => Uint8Array | undefined, { sync }: { sync: boolean }
  ): Promise<void> {
    this.#assertUsable()
    await this.#inTurn(async () => {
      const ops: StoreOp[] = []
      for (const key of keys) {
        const row = this.#rows.byKey.get(byteString(key))
        const value = row === undefined ? undefined : change(key, copyOf(row.value))
        if (value !== undefined) ops.push({ type: 'put', key: copyOf(key), value: copyOf(value) })
      }
      if (ops.length > 0) await this.#write({ sync, ops })
    })
  }

  async get (key: Uint8Array): Promise<Uint8Array | undefined> {
    this.#assertUsable()
    const row = this.#rows.byKey.get(byteString(key))
    return row === undefined ? undefined : copyOf(row.value)
  }

  getNow (key: Uint8Array): Uint8Array | undefined {
    this.#assertUsable()
    const row = this.#rows.byKey.get(byteString(key))
    return row === undefined ? undefined : copyOf(row.value)
  }

  async * range (options: RangeOptions): AsyncGenerator<Array<[Uint8Array, Uint8Array]>> {
    this.#assertUsable()
    options.signal?.throwIfAborted()
    yield * this.#pages(this.#rows.slice(options), options)
  }

  async * #pages (rows: readonly Row[], options: RangeOptions): AsyncGenerator<Array<[Uint8Array, Uint8Array]>> {
    this.#assertUsable()
    const size = this.#options.pageEntries ?? 64
    for (let from = 0; from < rows.length; from += size) {
      yield rows.slice(from, from + size).map(
        ({ key, value }) => [copyOf(key), options.keysOnly === true ? new Uint8Array(0) : copyOf(value)])
      options.signal?.throwIfAborted()
      this.#assertUsable()
    }
  }

  async preload (): Promise<() => void> { return () => {} }

  snapshot (ranges: readonly ByteRange[]): StoreSnapshot {
    this.#assertUsable()
    return new RangeSnapshot(ranges.map(range => ({ ...range, pages: this.#pages(this.#rows.slice(range), range) })))
  }

  async compact (): Promise<void> { this.#assertUsable() }

  async close (): Promise<void> {
    this.#closed ??= 'The store is closed: open it again'
    await this.#tail
  }

  async #inTurn (work: () => Promise<void>): Promise<void> {
    const done = this.#tail.then(work)
    // The next batch waits for this one even if it fails. Only the caller of this one gets the error.
    this.#tail = done.catch(() => {})
    await done
  }

  async #write (batch: RecordedBatch): Promise<void> {
    // After a crash or a failed write, the batches that were still waiting are not written.
    if (this.#failure !== undefined) throw this.#failure
    try {
      await this.#options.beforeWrite?.(batch, this.#written)
    } catch (error) {
      this.#poison(error as Error)
      throw this.#failure
    }
    if (this.#closed?.startsWith('This store crashed') === true) throw new ClosedError(this.#closed)
    this.#written++
    this.#land(batch)
    if (this.#options.record === true) this.history.push(batch)
  }

  #land (batch: RecordedBatch): void {
    if (batch.files !== undefined) this.files.land(batch.files)
    const undo: Array<[string, Row | undefined]> = []
    for (const op of batch.ops) {
      const key = byteString(op.key)
      undo.push([key, this.#rows.byKey.get(key)])
      this.#rows.set(key, op.type === 'put' ? { key: op.key, value: op.value } : undefined)
    }
    if (batch.sync) this.#undo = []
    else this.#undo.push(undo)
  }

  #poison (cause: Error): void {
    this.#failure = new StorePoisonedError(
      `Writing to the store failed (${cause.message}), and nothing more is written: fix the cause, then restart`, { cause })
    for (const listener of this.#listeners) listener(this.#failure)
  }

  #assertUsable (): void {
    if (this.#failure !== undefined) throw this.#failure
    if (this.#closed !== undefined) throw new ClosedError(this.#closed)
  }
}
