import type { RangeOptions } from '../types.js'
import type { Iterator, Level } from 'level'

export type RootLevel = Level<Uint8Array, Uint8Array>
export type LevelIterator = Iterator<RootLevel, Uint8Array, Uint8Array>
type Page = Array<[Uint8Array, Uint8Array]>
/** The part of an iterator that a read of a range uses. */
export interface PageReader {
  nextv: (size: number) => Promise<Page>
  /** Ends a read that has not reached the end. Rejects if its pages have lacked rows because of damage. */
  confirm?: () => Promise<void>
  close: () => Promise<void>
}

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

/**
 * Opens a reader for a range whose caller may not read to its end.
 *
 * LevelDB steps over a block that it cannot decode, and only notes that in the iterator's status. classic-level looks at the status only
 * when it is asked for more rows than are left.
 */
export function openReader (level: RootLevel, range: RangeOptions): PageReader {
  const [iterator] = openIterators(level, [range])
  const inner = iterator as unknown as { _nextv: (size: number, options: object) => Promise<Page> }
  const read = inner._nextv.bind(iterator)
  let left = range.limit === undefined || range.limit < 0 ? Infinity : range.limit
  let isConfirmed = true
  // This replaces the inner method, because the public one never asks for more rows than the limit has left.
  inner._nextv = async (size, options) => {
    const asked = size < left ? size : size + 1
    const page = await read(asked, options)
    left -= page.length
    isConfirmed = page.length < asked && page.reduce((sum, [key, value]) => sum + key.length + (value?.length ?? 0), 0) <= PAGE_BYTES
    if (left === 0 && !isConfirmed) isConfirmed = (await read(1, options)).length === 0
    return page
  }
  return {
    nextv: size => iterator.nextv(size),
    close: () => iterator.close(),
    confirm: async () => {
      if (isConfirmed) return
      iterator.seek(range.reverse === true ? range.gte : keyJustBefore(range.lt))
      while (!isConfirmed && (await iterator.nextv(2)).length > 0);
    }
  }
}

/** Returns a key before `limit` that hardly any other comes after. */
function keyJustBefore (limit: Uint8Array): Uint8Array {
  const [start, last] = [limit.subarray(0, -1), limit[limit.length - 1]]
  return last === 0 ? start : Uint8Array.of(...start, last - 1, 0xff, 0xff, 0xff, 0xff)
}
