import { allocateShared, concat, prefixEnd } from '../../base/bytes.js'
import { CodecError, Reader, readU64, u32, withChecksum, verifyChecksum, Writer, writeU64 } from '../../base/codec.js'
import { decodeStored, GENERATION_PARTS, generationsPrefix, machinePrefix, metaKey } from '../../storage/index.js'
import type { ByteRange } from '../../base/bytes.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { NewRow, TallyValue } from '../../storage/index.js'
import type { KvRow, RecordTable } from '../commands/kv-types.js'
import type { Cell, TableSpan } from './overlay.js'

const HISTORY_CHUNK = 4
const UNTALLIED_META = 6
const OLD_META = 7
const FINGERPRINT = 8
const META = 9

/** A key in a segment begins with the letter of its table. The letters also determine the order of the tables in snapshots. */
const LETTERS: Readonly<Record<Cell['table'], number>> = { row: 0x6b, lease: 0x6c, attached: 0x6d, answer: 0x6e }
export const RECORD_TABLES: readonly RecordTable[] = ['lease', 'attached', 'answer']
/** All tables, in their order. */
export const CELL_TABLES: ReadonlyArray<'row' | RecordTable> = ['row', ...RECORD_TABLES]

/** Returns the key in the segments of a table's key. */
export function segmentKey (table: Cell['table'], key: Uint8Array): Uint8Array {
  const out = allocateShared(1 + key.length)
  out[0] = LETTERS[table]
  out.set(key, 1)
  return out
}

export const isRowKey = (inSegment: Uint8Array): boolean => inSegment[0] === LETTERS.row

export function segmentRange ({ table, from, to }: TableSpan): ByteRange {
  return { gte: segmentKey(table, from), lt: to === undefined ? prefixEnd(Uint8Array.of(LETTERS[table])) : segmentKey(table, to) }
}

/**
 * A stored row begins with the size of its numbers (1 byte). These have the same layout in a snapshot: mod revision, create revision,
 * version, lease, and perhaps the mod time. The value follows. A record is stored as it is.
 */
export const ROW_NUMBERS = 1
export const NUMBERS_BYTES = 32
export const TIMED_NUMBERS_BYTES = 40
/** The first byte of a row, by the size of its numbers. */
export const ROW_HEADS: Readonly<Record<number, Uint8Array>> = {
  [NUMBERS_BYTES]: Uint8Array.of(NUMBERS_BYTES), [TIMED_NUMBERS_BYTES]: Uint8Array.of(TIMED_NUMBERS_BYTES)
}

/** Returns the offset of the value in an encoded row. */
export const rowValueOffset = (encoded: Uint8Array): number => ROW_NUMBERS + encoded[0]

/** Returns the two parts of a stored row. */
export function encodeRow ({ value, createRevision, modRevision, version, lease, modTime }: KvRow): Uint8Array[] {
  const head = allocateShared(ROW_NUMBERS + (modTime === undefined ? NUMBERS_BYTES : TIMED_NUMBERS_BYTES))
  head[0] = head.length - ROW_NUMBERS
  writeU64(head, 1, modRevision)
  writeU64(head, 9, createRevision)
  writeU64(head, 17, version)
  writeU64(head, 25, lease)
  if (modTime !== undefined) writeU64(head, 33, modTime)
  return [head, value]
}

/** The value is a view of `encoded`. */
export function decodeRow (key: Uint8Array, encoded: Uint8Array): KvRow {
  return {
    key,
    value: encoded.subarray(rowValueOffset(encoded)),
    createRevision: readU64(encoded, 9),
    modRevision: readU64(encoded, 1),
    version: readU64(encoded, 17),
    lease: readU64(encoded, 25),
    modTime: encoded[0] === TIMED_NUMBERS_BYTES ? readU64(encoded, 33) : undefined
  }
}

/**
 * Returns the mod revision of a row that has come from elsewhere, after a check of its form.
 *
 * @throws CodecError
 */
export function checkedModRevision (encoded: Uint8Array): number {
  const end = rowValueOffset(encoded)
  if (!(encoded[0] in ROW_HEADS) || encoded.length < end) throw new CodecError('a row of a segment lacks its numbers')
  // Reading a number checks it.
  for (let at = ROW_NUMBERS + 8; at < end; at += 8) readU64(encoded, at)
  return readU64(encoded, ROW_NUMBERS)
}

/** Returns what stores a cell, or deletes it. */
export function newRow ({ table, key, row, value }: Cell): NewRow {
  return { key: segmentKey(table, key), value: row === undefined ? value && [value] : encodeRow(row) }
}

export function decodeCell (table: Cell['table'], key: Uint8Array, stored: Uint8Array): Cell {
  return table === 'row' ? { table, key, row: decodeRow(key, stored) } : { table, key, value: stored }
}

/** Returns the value that was put, from the bytes that are stored. With encryption at rest, it decrypts them. */
export type OpenRecord = (stored: Uint8Array) => Uint8Array
const asStored: OpenRecord = stored => stored

/** Encodes a chunk of history. `at`: its whole key in the store. */
export const encodeHistoryChunk = (at: Uint8Array, body: Uint8Array): Uint8Array => withChecksum(HISTORY_CHUNK, at, body)

/** @throws StoreCorruptError */
export function decodeHistoryChunk (namespace: string, at: Uint8Array, stored: Uint8Array, open: OpenRecord): Uint8Array {
  return decodeStored(namespace, 'a part of its history', () => verifyChecksum(HISTORY_CHUNK, at, open(stored)))
}

/** State of the tables in the store. */
export interface KvMeta {
  /** The valid generation. */
  readonly generation: number
  /** The last log index whose changes are in the tables. */
  readonly applied: number
  /** The last revision, and the last one that is compacted. */
  readonly revision: number
  readonly compacted: number
  /** Tally of the rows and records, and revision of the newest change in the history. Absent before format 6. */
  readonly contents?: StoredContents | undefined
  /** Whether the rows are entries of LevelDB, as before format 7. */
  readonly hasOldRows: boolean
}

export type StoredContents = TallyValue & { readonly lastChange: number }

/** The state that a write stores. */
export interface NewMeta extends Pick<KvMeta, 'applied' | 'compacted' | 'revision'> { readonly contents: StoredContents }

const METADATA = new TextEncoder().encode('kv-meta')

export function encodeMeta (generation: number, { applied, revision, compacted, contents }: NewMeta): Uint8Array {
  const body = new Writer().u64(generation).u64(applied).u64(revision).u64(compacted)
  // Damage can make a row appear and then be deleted, which the count has never included. The sum still shows that.
  return withChecksum(META, METADATA, body.u64(Math.max(0, contents.count)).u32(contents.sum).u64(contents.lastChange).finish())
}

/** @throws StoreCorruptError */
export function decodeMeta (namespace: string, stored: Uint8Array, open = asStored): KvMeta {
  return decodeStored(namespace, 'its applied index', () => {
    const checksummed = open(stored)
    const format = [UNTALLIED_META, OLD_META].find(old => old === checksummed[0]) ?? META
    const body = new Reader(verifyChecksum(format, METADATA, checksummed))
    const meta = { generation: body.u64(), applied: body.u64(), revision: body.u64(), compacted: body.u64() }
    const contents = format === UNTALLIED_META ? undefined : { count: body.u64(), sum: body.u32(), lastChange: body.u64() }
    body.end()
    return { ...meta, contents, hasOldRows: format !== META }
  })
}

/**
 * Encodes the record that is written together with the applied index: index (8 bytes), value (4). It is a record of its own, because a
 * release up to 0.4.0 would take a longer record of the applied index for damage, before it sees that it is too old for the group.
 */
export function encodeFingerprint (at: Uint8Array, { index, value }: Fingerprint): Uint8Array {
  return withChecksum(FINGERPRINT, at, new Writer().u64(index).u32(value).finish())
}

/** @throws StoreCorruptError */
export function decodeFingerprint (namespace: string, at: Uint8Array, stored: Uint8Array, open = asStored): Fingerprint {
  return decodeStored(namespace, 'its fingerprint', () => {
    const body = new Reader(verifyChecksum(FINGERPRINT, at, open(stored)))
    return { index: body.u64(), value: body.u32() }
  })
}

/**
 * The machine's keys under `<namespace>/data/`: one record with the generation and the applied index, one with the fingerprint, and the
 * history and the segments of each generation. A restore writes a new generation beside the valid one, and then a single batch switches to
 * it.
 */
export class KvKeys {
  readonly meta: Uint8Array
  readonly fingerprint: Uint8Array
  readonly #generations: Uint8Array

  constructor (namespace: string, slot = 0) {
    this.meta = metaKey(namespace, slot)
    this.fingerprint = concat(machinePrefix(namespace, slot), Uint8Array.of(0x70)) // p
    this.#generations = generationsPrefix(namespace, slot)
  }

  /** Returns the prefix of all keys of a generation. */
  generation (generation: number): Uint8Array { return concat(this.#generations, u32(generation)) }

  /** Returns the prefix of the chunks of a generation's history. Their last revision follows it. */
  history (generation: number): Uint8Array { return concat(this.generation(generation), GENERATION_PARTS.history) }
}
