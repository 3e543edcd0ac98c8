import { crc32 } from 'node:zlib'
import { allocateShared, concat, prefixRange } from '../../base/bytes.js'
import { CodecError, Reader, readU32, u32, withChecksum, verifyChecksum, Writer, writeU32, writeU64 } from '../../base/codec.js'
import { decodeStored, machinePrefix } from '../../storage/index.js'
import type { ByteRange } from '../../base/bytes.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { KvRow, RecordTable } from '../commands/kv-types.js'
import type { TallyValue } from './tally.js'

const ROW = 2
const RECORD = 3
const HISTORY_CHUNK = 4
const TIMED_ROW = 5
const META = 6
const TALLIED_META = 7
const FINGERPRINT = 8
const HEADER = 37
const TIMED_HEADER = 45

/**
 * Encodes a row for the store: format, CRC-32 over the key and the rest, mod revision, create revision, version, lease, mod time (only in
 * format 5), value.
 *
 * Without the checksum, a flipped bit on one member could reach other members through a read or a snapshot.
 */
export function encodeRow ({ key, value, createRevision, modRevision, version, lease, modTime }: KvRow): Uint8Array {
  const header = modTime === undefined ? HEADER : TIMED_HEADER
  const out = allocateShared(header + value.length)
  out[0] = modTime === undefined ? ROW : TIMED_ROW
  writeU64(out, 5, modRevision)
  writeU64(out, 13, createRevision)
  writeU64(out, 21, version)
  writeU64(out, 29, lease)
  if (modTime !== undefined) writeU64(out, HEADER, modTime)
  out.set(value, header)
  writeU32(out, 1, crc32(out.subarray(5), crc32(key)))
  return out
}

/** Offset of the numbers in an encoded row. They begin with the mod revision, and have the same layout in a snapshot. */
export const ROW_NUMBERS = 5

/** Returns the offset of the value in an encoded row. */
export const rowValueOffset = (encoded: Uint8Array): number => encoded[0] === TIMED_ROW ? TIMED_HEADER : HEADER

/** Like {@link encodeRow}, for a row whose numbers are encoded already. */
export function joinRow (key: Uint8Array, numbers: Uint8Array, value: Uint8Array): Uint8Array {
  const header = ROW_NUMBERS + numbers.length
  const out = allocateShared(header + value.length)
  out[0] = header === HEADER ? ROW : TIMED_ROW
  out.set(numbers, ROW_NUMBERS)
  out.set(value, header)
  writeU32(out, 1, crc32(out.subarray(ROW_NUMBERS), crc32(key)))
  return out
}

/** Returns the value that was put, from the bytes that are stored. With encryption at rest, it decrypts them. */
export type OpenRecord = (stored: Uint8Array) => Uint8Array
const asStored: OpenRecord = stored => stored

/** @throws StoreCorruptError */
export function decodeRow (namespace: string, key: Uint8Array, stored: Uint8Array, open = asStored): KvRow {
  return decodeStored(namespace, 'a row', () => {
    const checksummed = open(stored)
    const isTimed = checksummed[0] === TIMED_ROW
    const body = new Reader(verifyChecksum(isTimed ? TIMED_ROW : ROW, key, checksummed))
    const [modRevision, createRevision, version, lease] = [body.u64(), body.u64(), body.u64(), body.u64()]
    const modTime = isTimed ? body.u64() : undefined
    return { key, value: body.raw(body.left), createRevision, modRevision, version, lease, modTime }
  })
}

/**
 * Returns a stored row in the form of {@link encodeRow}, after a check of its checksum.
 *
 * @throws StoreCorruptError
 */
export function checkedRow (namespace: string, key: Uint8Array, stored: Uint8Array, open = asStored): Uint8Array {
  return decodeStored(namespace, 'a row', () => {
    const encoded = open(stored)
    verifyChecksum(encoded[0] === TIMED_ROW ? TIMED_ROW : ROW, key, encoded)
    if (encoded.length < rowValueOffset(encoded)) throw new CodecError(`it has only ${encoded.length} bytes`)
    return encoded
  })
}

/** Encodes a record of a table other than the rows. `at`: the record's whole key in the store. */
export const encodeRecord = (at: Uint8Array, value: Uint8Array): Uint8Array => withChecksum(RECORD, at, value)

/** @throws StoreCorruptError */
export function decodeRecord (namespace: string, at: Uint8Array, stored: Uint8Array, open = asStored): Uint8Array {
  return decodeStored(namespace, 'a lease or session', () => verifyChecksum(RECORD, at, open(stored)))
}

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
  /** Tally of the rows and records, and revision of the newest change in the history. Absent before format 6, until the first scrub. */
  readonly contents?: TallyValue & { readonly lastChange: number }
}

const METADATA = new TextEncoder().encode('kv-meta')

export function encodeMeta ({ generation, applied, revision, compacted, contents }: KvMeta): Uint8Array {
  const body = new Writer().u64(generation).u64(applied).u64(revision).u64(compacted)
  if (contents === undefined) return withChecksum(META, METADATA, body.finish())
  // Damage can make a row appear and then be deleted, which the count has never included. The sum still shows that.
  return withChecksum(TALLIED_META, METADATA, body.u64(Math.max(0, contents.count)).u32(contents.sum).u64(contents.lastChange).finish())
}

/** @throws StoreCorruptError */
export function decodeMeta (namespace: string, stored: Uint8Array, open = asStored): KvMeta {
  return decodeStored(namespace, 'its applied index', () => {
    const checksummed = open(stored)
    const isTallied = checksummed[0] === TALLIED_META
    const body = new Reader(verifyChecksum(isTallied ? TALLIED_META : META, METADATA, checksummed))
    const meta = { generation: body.u64(), applied: body.u64(), revision: body.u64(), compacted: body.u64() }
    const contents = isTallied ? { count: body.u64(), sum: body.u32(), lastChange: body.u64() } : undefined
    body.end()
    return contents === undefined ? meta : { ...meta, contents }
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

/** Tables of a generation: rows, records, and chunks of history by their last revision. */
export type Table = 'row' | RecordTable | 'history'

/** Letters of the tables in the store's keys. They also determine the order of the tables there and in snapshots. */
const LETTERS: Readonly<Record<Table, number>> = { history: 0x68, row: 0x6b, lease: 0x6c, attached: 0x6d, answer: 0x6e }
export const RECORD_TABLES: readonly RecordTable[] = ['lease', 'attached', 'answer']
/** All tables but the history, in their order. */
export const CELL_TABLES: ReadonlyArray<'row' | RecordTable> = ['row', ...RECORD_TABLES]

/**
 * The machine's keys under `<namespace>/data/`: one record with the generation and the applied index, one with the fingerprint, and the
 * tables of each generation. A restore writes a new generation beside the valid one, and then a single batch switches to it.
 */
export class KvKeys {
  readonly meta: Uint8Array
  readonly fingerprint: Uint8Array
  readonly #generations: Uint8Array

  constructor (namespace: string, slot = 0) {
    const data = machinePrefix(namespace, slot)
    this.meta = concat(data, Uint8Array.of(0x6d)) // m
    this.fingerprint = concat(data, Uint8Array.of(0x70)) // p
    this.#generations = concat(data, Uint8Array.of(0x72)) // r
  }

  /** Range of all tables of all generations. */
  get all (): ByteRange { return prefixRange(this.#generations) }

  /** Returns the prefix of all keys of a generation. */
  generation (generation: number): Uint8Array { return concat(this.#generations, u32(generation)) }

  /** Returns the prefix of all keys of a table. */
  table (generation: number, table: Table): Uint8Array { return concat(this.generation(generation), Uint8Array.of(LETTERS[table])) }

  /** Returns the generation that a key belongs to. */
  generationOf (key: Uint8Array): number {
    if (key.length < this.#generations.length + 4) throw new CodecError('a key has no generation')
    return readU32(key, this.#generations.length)
  }
}
