import type { RangeOptions } from '../types.js'
import type { Iterator, Level } from 'level'

export type RootLevel = Level<Uint8Array, Uint8Array>
export type LevelIterator = Iterator<RootLevel, Uint8Array, Uint8Array>
/** The part of an iterator that a read of a range uses. */
export interface PageReader { nextv: (size: number) => Promise<Array<[Uint8Array, Uint8Array]>>, close: () => Promise<void> }

export const VIEWS = { keyEncoding: 'view', valueEncoding: 'view' } as const
/** Maximum bytes of one page of a range, which a slow reader holds in memory. */
const PAGE_BYTES = 256 * 1024

/**
 * Opens an iterator for each range. They all show the database as it is now.
 *
 * No LevelDB snapshot may outlive this call, because compactions under one can bring old values back (docs/internals/damage.md). Without
 * the option `snapshot`, classic-level would hold one until the iterator is closed. LevelDB does not need that: an iterator copies the
 * snapshot's sequence number, and keeps its own files (db_impl.cc, NewIterator).
 */
export function openIterators (level: RootLevel, ranges: ReadonlyArray<Partial<RangeOptions>>): LevelIterator[] {
  // An iterator calls these two for each page, and `ref` throws once the snapshot is closed.
  const snapshot = Object.assign(level.snapshot(), { ref: () => {}, unref: () => {} })
  try {
    return ranges.map(({ gte, lt, reverse, limit, keysOnly }) => level.iterator({
      // Level would encode a bound that is undefined.
      ...gte && { gte },
      ...lt && { lt },
      reverse,
      limit: limit ?? -1,
      values: keysOnly !== true,
      highWaterMarkBytes: PAGE_BYTES,
      // A scan of cold data must not push hot data out of the cache.
      fillCache: limit !== undefined,
      snapshot,
      ...VIEWS
    }))
  } finally {
    // This releases it synchronously, and cannot fail.
    void snapshot.close()
  }
}
