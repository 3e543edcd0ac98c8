import { UNLIMITED_SHARE } from '../../scheduling/scheduler.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { keyAfter } from '../../base/bytes.js'
import { isOfLog } from '../keys.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { ByteRange } from '../../base/bytes.js'
import type { OrderedStore } from '../types.js'

/** Maximum rows and bytes in one batch. Other groups' batches wait for it, and the event loop waits while it is sealed. */
const MAX_BATCH_ROWS = 128
const MAX_BATCH_BYTES = 128 * 1024
/** Bytes of a slice. Closing the store waits until a slice is compacted. */
const SLICE_BYTES = 32 * 1024 * 1024

/** Limits how fast a node seals its records again. Its namespaces share the limit, because a change of key starts them all at once. */
export interface ResealPace {
  readonly share?: Share | undefined
  /** Limits the pages that are read and written at a time. The store's threads and its writer would serve nobody else otherwise. */
  readonly reseals?: TaskLimit | undefined
}

export interface Reseal extends ResealPace {
  /** Returns whether to pass this record to `change`. */
  readonly needsRewrite: (key: Uint8Array, stored: Uint8Array) => boolean
  /** Returns the record's new form, or undefined to leave it as it is. */
  readonly change: (key: Uint8Array, stored: Uint8Array) => Uint8Array | undefined
  readonly signal: AbortSignal
}

/**
 * Walks through a range and rewrites some of its records, in small batches. The walk only chooses the keys. The store calls `change` with
 * the value that is there when the batch is written, so it never undoes a newer write or deletion.
 *
 * Returns keys that divide the range into slices, to be compacted one by one.
 */
export async function reseal (
  store: OrderedStore, { gte, lt }: ByteRange, options: Reseal
): Promise<Uint8Array[]> {
  const { reseals = new TaskLimit(1), signal } = options
  const cuts: Uint8Array[] = [gte]
  let slice = 0
  for (let from = gte; ;) {
    const page = await reseals.run(async () => await resealPage(store, { gte: from, lt }, options), signal)
    if (page.length === 0) return [...cuts, lt]
    from = keyAfter(page[page.length - 1][0])
    // A log must stay in one slice, because each slice with a part of it rewrites the whole journal.
    slice += page.reduce((sum, [key, stored]) => isOfLog(key) ? sum : sum + key.length + stored.length, 0)
    if (slice < SLICE_BYTES) continue
    cuts.push(from)
    slice = 0
  }
}

/** Rewrites the first page of a range, and returns it as it was. */
async function resealPage (store: OrderedStore, range: ByteRange, options: Reseal): Promise<Array<[Uint8Array, Uint8Array]>> {
  const { needsRewrite, change, signal, share = UNLIMITED_SHARE } = options
  const page = await firstPage(store, range)
  for (const keys of inBatches(page.filter(([key, stored]) => needsRewrite(key, stored)))) {
    if (share.isOver) await share.turn()
    signal.throwIfAborted()
    // Synced. A power cut could otherwise undo this batch and keep the later record that says that the old key is not needed any more.
    await store.rewrite(keys, change, { sync: true })
  }
  return page
}

/**
 * Returns the first page of a range, and closes the iterator. An open iterator would keep everything on disk that is deleted or replaced
 * meanwhile.
 */
async function firstPage (store: OrderedStore, range: ByteRange): Promise<Array<[Uint8Array, Uint8Array]>> {
  for await (const page of store.range({ ...range, skipDamaged: true })) return page
  return []
}

function * inBatches (rows: ReadonlyArray<[Uint8Array, Uint8Array]>): Generator<Uint8Array[]> {
  let keys: Uint8Array[] = []
  let bytes = 0
  for (const [key, stored] of rows) {
    if (keys.length === MAX_BATCH_ROWS || (keys.length > 0 && bytes + stored.length > MAX_BATCH_BYTES)) {
      yield keys
      keys = []
      bytes = 0
    }
    keys.push(key)
    bytes += stored.length
  }
  if (keys.length > 0) yield keys
}
