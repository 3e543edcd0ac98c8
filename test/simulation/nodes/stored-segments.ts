import { byteString, concat, prefixRange } from '../../../src/base/bytes.js'
import { u32, u64 } from '../../../src/base/codec.js'
import { decodeMeta, KvKeys } from '../../../src/kv/rows/kv-rows.js'
import { GENERATION_PARTS, generationsPrefix } from '../../../src/storage/index.js'
import { decodeRunRecord } from '../../../src/storage/segments/run-record.js'
import { segmentsOf } from '../../../src/storage/segments/run.js'
import { folderOf } from '../../../src/storage/segments/segment-files.js'
import { folderOfSlot } from '../../../src/storage/segments/slot-rows.js'
import type { SimDisk } from './sim-disk.js'
import type { SegmentPath } from '../../../src/storage/segments/segment-files.js'
import type { Segment } from '../../../src/storage/segments/segment.js'

export interface Slot { readonly namespace: string, readonly slot: number }

/** The places of the valid generation of a slot. */
export interface StoredSegments {
  readonly generation: number
  /** The beginning of the generation's keys. */
  readonly prefix: Uint8Array
  readonly record: Uint8Array
  /** The keys of the small segments, and the paths of the large ones, that the record lists. */
  readonly pages: readonly Uint8Array[]
  readonly files: readonly SegmentPath[]
}

/**
 * Reads the records of a slot from a disk. Undefined if its machine has written nothing.
 *
 * @throws if a record is damaged
 */
export function storedSegments ({ store }: SimDisk, { namespace, slot }: Slot): StoredSegments | undefined {
  const keys = new KvKeys(namespace, slot)
  const meta = store.getNow(keys.meta)
  if (meta === undefined) return undefined
  const { generation } = decodeMeta(namespace, meta)
  const prefix = keys.generation(generation)
  const record = concat(prefix, GENERATION_PARTS.record)
  const stored = store.getNow(record)
  const listed = stored === undefined ? [] : segmentsOf(decodeRunRecord(record, stored, facts => ({ facts }) as Segment).runs)
  const { small = [], large = [] } = Object.groupBy(listed.map(({ facts }) => facts), ({ isFile }) => isFile ? 'large' : 'small')
  return {
    generation,
    prefix,
    record,
    pages: small.flatMap(({ id, pages }) => Array.from({ length: pages + 1 }, (_, number) => concat(prefix, GENERATION_PARTS.pages, u64(id), u32(number)))),
    files: large.map(({ id }): SegmentPath => `${folderOfSlot(namespace, slot)}/${generation}-${id}.rows`)
  }
}

export function hasFiles (disk: SimDisk, namespace: string): boolean {
  const folders = new Set(disk.store.files.contents.keys().map(folderOf))
  return [...disk.slots].some(slot => slot.namespace === namespace && folders.has(folderOfSlot(namespace, slot.slot)))
}

/** Describes a file or a page that no valid record lists, or a key of an obsolete generation. Do not call it from a promise reaction. */
export function leftoverOf (disk: SimDisk): string | undefined {
  const files = new Set(disk.store.files.contents.keys())
  for (const slot of disk.slots) {
    const stored = storedSegments(disk, slot)
    const [valid, listed] = [stored && byteString(stored.prefix), new Set(stored?.pages.map(key => byteString(key)))]
    const isUsed = (key: string): boolean => {
      return valid !== undefined && key.startsWith(valid) && (key.charCodeAt(valid.length) !== GENERATION_PARTS.pages[0] || listed.has(key))
    }
    const unused = disk.rows(prefixRange(generationsPrefix(slot.namespace, slot.slot))).map(([key]) => byteString(key)).find(key => !isUsed(key))
    if (unused !== undefined) return `the key ${JSON.stringify(unused)}`
    for (const path of stored?.files ?? []) files.delete(path)
  }
  return files.size === 0 ? undefined : `the files ${[...files].join(', ')}`
}
