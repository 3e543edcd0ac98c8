/**
 * Up to format 6, each row was an entry of LevelDB, with its name in plain text. A mark for each such slot lasts until the key-value
 * machine has moved its rows into segments, and they are erased from LevelDB's files. The marks can be read without any key.
 */
import { concat, isBefore, keyAfter, prefixEnd, prefixRange } from '../../base/bytes.js'
import { readU32, u32 } from '../../base/codec.js'
import { mebibytes } from '../../base/values.js'
import { DiskFullError, StoreCorruptError } from '../../errors.js'
import { reseal } from '../at-rest/reseal.js'
import { deleteRange } from '../delete-range.js'
import { GENERATION_PARTS, generationsPrefix, GROUPS, metaKey, nodeKey } from '../keys.js'
import { WORKING_BYTES } from '../room.js'
import type { ByteRange } from '../../base/bytes.js'
import type { OrderedStore, StoreOp } from '../types.js'

/** A slot whose rows are in LevelDB's files. If it `isMigrated`, only their erasure is left. */
export interface OldRows { readonly namespace: string, readonly slot: number, readonly isMigrated: boolean }

const MARKS = nodeKey('old-rows')
const [WAITING, MIGRATED] = [Uint8Array.of(0), Uint8Array.of(1)]
/** Segments may be this much larger than the same rows in LevelDB, because a page that gains less than a fifth is not compressed. */
const GROWTH = 5 / 4

const markOf = (namespace: string, slot: number): Uint8Array => concat(nodeKey(`old-rows${namespace}\0`), u32(slot))

export function hasOldRows (store: OrderedStore, namespace: string, slot: number): boolean {
  return store.getNow(markOf(namespace, slot)) !== undefined
}

/** Returns the operation that allows the erasure. The slot's valid rows must be in segments when it lands. */
export function migratedOldRows (namespace: string, slot: number): StoreOp {
  return { type: 'put', key: markOf(namespace, slot), value: MIGRATED }
}

export const forgetOldRows = (namespace: string, slot: number): StoreOp => ({ type: 'del', key: markOf(namespace, slot) })

export async function listOldRows (store: OrderedStore): Promise<OldRows[]> {
  const found: OldRows[] = []
  for await (const page of store.range(prefixRange(MARKS))) {
    for (const [key, value] of page) {
      const namespace = new TextDecoder().decode(key.subarray(MARKS.length, -5))
      found.push({ namespace, slot: readU32(key, key.length - 4), isMigrated: value[0] === MIGRATED[0] })
    }
  }
  return found
}

/**
 * Returns the marks for a database of an older format.
 *
 * @throws DiskFullError unless the segments of all namespaces fit beside their old rows
 */
export async function markOldRows (
  level: OrderedStore & { bytesIn: (range: ByteRange) => Promise<number> }, path: string, freeBytes: number
): Promise<StoreOp[]> {
  const marks: StoreOp[] = []
  let bytes = 0
  for await (const key of firstKeys(level, GROUPS, key => key.indexOf(0) + 1)) {
    const [, number, namespace] = /^g(\d*)(\/.*)\0$/s.exec(new TextDecoder().decode(key)) ?? []
    if (namespace === undefined) continue
    const ranges = await Array.fromAsync(oldRanges(level, namespace, Number(number)))
    // An interrupted transfer may have left rows without a record, and LevelDB's files may have rows that were deleted.
    if (ranges.length === 0 && !hasMeta(level, namespace, Number(number))) continue
    marks.push({ type: 'put', key: markOf(namespace, Number(number)), value: WAITING })
    for (const range of ranges) bytes += await level.bytesIn(range)
  }
  const needed = GROWTH * bytes + Math.min(bytes, WORKING_BYTES)
  if (freeBytes >= needed) return marks
  // An operator frees as much as the error names.
  const roundedUp = mebibytes(Math.ceil(needed / 2 ** 20) * 2 ** 20)
  throw new DiskFullError(`The data directory ${path} needs ${roundedUp} of free space for the migration of its rows, and its ` +
    `disk has ${mebibytes(freeBytes)}. Nothing was changed: free space or enlarge the disk, or run the earlier version again`)
}

/** Erases the old rows of all migrated slots from LevelDB's files. Resolves with whether there were any. */
export async function eraseOldRows (store: OrderedStore, signal: AbortSignal): Promise<boolean> {
  const due = (await listOldRows(store)).filter(({ isMigrated }) => isMigrated)
  if (due.length === 0) return false
  const cuts: Uint8Array[] = []
  for (const { namespace, slot } of due) {
    for await (const range of oldRanges(store, namespace, slot)) {
      cuts.push(...(await reseal(store, range, { needsRewrite: () => false, change: () => undefined, signal })).slice(1, -1))
      // The compactions make it durable.
      await deleteRange(store, range, { sync: false, signal })
    }
  }
  // Small namespaces share a compaction, because each takes several syncs.
  const prefixes = due.map(({ namespace, slot }) => generationsPrefix(namespace, slot)).sort(Buffer.compare)
  const bounds = [prefixes[0], ...cuts.sort(Buffer.compare), prefixEnd(prefixes[prefixes.length - 1])]
  for (let i = 1; i < bounds.length; i++) await store.compact({ gte: bounds[i - 1], lt: bounds[i] }, { signal })
  await store.batch(due.map(({ namespace, slot }) => forgetOldRows(namespace, slot)), { sync: true })
  return true
}

function hasMeta (store: OrderedStore, namespace: string, slot: number): boolean {
  try {
    return store.getNow(metaKey(namespace, slot)) !== undefined
  } catch (error) {
    // Damaged data has names too.
    if (error instanceof StoreCorruptError) return true
    throw error
  }
}

/** Returns the range of the old rows in each generation of a slot. */
async function * oldRanges (store: OrderedStore, namespace: string, slot: number): AsyncGenerator<ByteRange> {
  const prefix = generationsPrefix(namespace, slot)
  for await (const generation of firstKeys(store, prefixRange(prefix), () => prefix.length + 4)) {
    yield { gte: concat(generation, GENERATION_PARTS.oldRows), lt: concat(generation, GENERATION_PARTS.oldRowsEnd) }
  }
}

/** Returns the different beginnings of the keys in a range. It jumps over the other keys of each, and over damaged blocks. */
async function * firstKeys (store: OrderedStore, range: ByteRange, lengthOf: (key: Uint8Array) => number): AsyncGenerator<Uint8Array> {
  for (let { gte } = range; ;) {
    const [[key] = []] = (await Array.fromAsync(store.range({ gte, lt: range.lt, limit: 1, keysOnly: true, skipDamaged: true }))).flat()
    if (key === undefined || isBefore(key, gte)) return
    const beginning = key.subarray(0, lengthOf(key))
    if (beginning.length > 0) yield beginning
    gte = beginning.length > 0 ? prefixEnd(beginning) : keyAfter(key)
  }
}
