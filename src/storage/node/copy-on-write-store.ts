import { concat } from '../../base/bytes.js'
import { SegmentStore } from '../segments/segment-store.js'
import { MemoryOrderedStore } from './memory-store.js'
import { RangeSnapshot } from './range-snapshot.js'
import type { ByteRange } from '../../base/bytes.js'
import type { OrderedStore, RangeOptions, StoreOp, StoreSnapshot } from '../types.js'

type Page = Array<[Uint8Array, Uint8Array]>

/** A change is stored as this byte and the new value. A deletion is stored as no bytes. */
const WRITTEN = Uint8Array.of(1)
const DELETED = new Uint8Array(0)

const valueOf = (change: Uint8Array): Uint8Array | undefined => change.length === 0 ? undefined : change.subarray(WRITTEN.length)

/**
 * A view of a store that keeps all its own writes in memory. Opening a group cleans up and begins an epoch of encryption. On this view,
 * none of that reaches the disk. Its segments are only read, so a key-value machine keeps what it applies in its write buffer.
 *
 * The keys that it reads must not change in the original meanwhile.
 */
export class CopyOnWriteStore implements OrderedStore {
  readonly segments: SegmentStore
  readonly #changes = new MemoryOrderedStore()

  constructor (private readonly original: Pick<OrderedStore, 'failure' | 'getNow' | 'onFailure' | 'range' | 'segments'>) {
    this.segments = new SegmentStore(original.segments.files, { isReadOnly: true })
  }

  get failure (): Error | undefined { return this.original.failure }

  onFailure (listener: (error: Error) => void): void { this.original.onFailure(listener) }

  async batch (ops: readonly StoreOp[]): Promise<void> {
    const changes = ops.map((op): StoreOp => ({ type: 'put', key: op.key, value: op.type === 'put' ? concat(WRITTEN, op.value) : DELETED }))
    // The store in memory keeps a record of each unsynced batch, to undo it.
    await this.#changes.batch(changes, { sync: true })
  }

  async rewrite (keys: readonly Uint8Array[], change: (key: Uint8Array, value: Uint8Array) => Uint8Array | undefined): Promise<void> {
    await this.batch([])
    await this.batch(keys.flatMap((key): StoreOp[] => {
      const old = this.getNow(key)
      const value = old === undefined ? undefined : change(key, old)
      return value === undefined ? [] : [{ type: 'put', key, value }]
    }))
  }

  async get (key: Uint8Array): Promise<Uint8Array | undefined> { return this.getNow(key) }

  getNow (key: Uint8Array): Uint8Array | undefined {
    const change = this.#changes.getNow(key)
    return change === undefined ? this.original.getNow(key) : valueOf(change)
  }

  range (options: RangeOptions): AsyncIterable<Page> {
    return this.#merged(options, this.#changes.range({ gte: options.gte, lt: options.lt }))
  }

  snapshot (ranges: readonly ByteRange[]): StoreSnapshot {
    const changes = this.#changes.snapshot(ranges)
    return new RangeSnapshot(ranges.map(range => ({ ...range, pages: this.#merged(range, changes.range(range)) })))
  }

  async preload (): Promise<() => void> { return () => {} }

  /** Does nothing, because this view has no files. */
  async compact (): Promise<void> {}

  /** Leaves the original open. */
  async close (): Promise<void> { await this.#changes.close() }

  /** Returns the pages of a range. `changed` has the changes of that range, in ascending order. */
  async * #merged (options: RangeOptions, changed: AsyncIterable<Page>): AsyncGenerator<Page> {
    const changes: Page = []
    for await (const page of changed) changes.push(...page)
    const { limit, reverse = false, keysOnly = false } = options
    if (reverse) changes.reverse()
    // Each change may hide one row of the original.
    const pages = this.original.range(limit === undefined ? options : { ...options, limit: limit + changes.length })
    let left = limit ?? Infinity
    for await (const page of withChanges(pages, changes, reverse ? -1 : 1)) {
      const rows = page.slice(0, left)
      if (rows.length > 0) yield keysOnly ? rows.map(([key]) => [key, new Uint8Array(0)]) : rows
      left -= rows.length
      if (left <= 0) return
    }
  }
}

/** Merges changes into pages. Both are in the same order: ascending for the `direction` 1, and descending for -1. */
async function * withChanges (pages: AsyncIterable<Page>, changes: Page, direction: 1 | -1): AsyncGenerator<Page> {
  let next = 0
  const takeChange = (into: Page): void => {
    const [key, change] = changes[next++]
    const value = valueOf(change)
    if (value !== undefined) into.push([key, value])
  }
  const order = (key: Uint8Array): number => next < changes.length ? direction * Buffer.compare(changes[next][0], key) : 1
  for await (const page of pages) {
    const merged: Page = []
    for (const row of page) {
      while (order(row[0]) < 0) takeChange(merged)
      if (order(row[0]) === 0) takeChange(merged)
      else merged.push(row)
    }
    yield merged
  }
  const rest: Page = []
  while (next < changes.length) takeChange(rest)
  yield rest
}
