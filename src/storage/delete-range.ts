import { keyAfter } from '../base/bytes.js'
import type { ByteRange } from '../base/bytes.js'
import type { EntryStore } from './entry-store.js'

/** Maximum number of keys that one batch deletes. */
export const KEYS_PER_BATCH = 1000

/**
 * Deletes a range in batches of limited size, so that neither memory nor the wait of other writers grows with the range.
 *
 * It is not atomic, so use it only for data that nothing refers to any more. With `sync: false`, deleted records may return after a power
 * cut. Use that only for data that the next start looks for and deletes again.
 */
export async function deleteRange (store: EntryStore, range: ByteRange, options: { sync: boolean, signal?: AbortSignal }): Promise<void> {
  let { gte } = range
  while (true) {
    options.signal?.throwIfAborted()
    const keys: Uint8Array[] = []
    for await (const page of store.range({ gte, lt: range.lt, limit: KEYS_PER_BATCH, keysOnly: true, skipDamaged: true })) {
      keys.push(...page.map(([key]) => key))
    }
    if (keys.length === 0) return store.forgetDamage?.(range)
    await store.batch(keys.map(key => ({ type: 'del', key })), { sync: options.sync })
    // LevelDB keeps a tombstone for each deleted key. A scan from the start of the range would step over all of them again.
    gte = keyAfter(keys[keys.length - 1])
  }
}

/** Returns the first key of a range, or undefined if the range is empty. */
export async function firstKey (store: EntryStore, range: ByteRange & { readonly reverse?: boolean }): Promise<Uint8Array | undefined> {
  for await (const page of store.range({ ...range, limit: 1, keysOnly: true })) return page[0]?.[0]
  return undefined
}
