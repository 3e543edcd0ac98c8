/** The layout of a row in an {@link Arena}. The key is left out, because the caller finds the row by it. */
import { readU32, readU64, writeU32, writeU64 } from '../../../base/codec.js'
import type { Arena } from '../../../base/memory/arena.js'
import type { KvRow } from '../commands/kv-types.js'

/** Largest value that is worth packing, in bytes. For larger ones, the copies cost more than the objects. */
export const MAX_PACKED_VALUE = 4_096

// Offsets of the fields.
const CAPACITY = 0
const LENGTH = 4
const MOD_REVISION = 8
const CREATE_REVISION = 16
const VERSION = 24
const LEASE = 32
const MOD_TIME = 40
const FLAGS = 48
const VALUE = 49

const HAS_TIME = 1
const HAS_VALUE = 2

const NOTHING = new Uint8Array(0)

/**
 * Writes a row, and returns its offset.
 *
 * @param value - the row's value, or undefined to keep only its metadata
 * @param previous - offset of a row that is no longer needed, which is overwritten if it is large enough
 */
export function packRow (arena: Arena, row: KvRow, value: Uint8Array | undefined, previous?: number): number {
  const length = value?.length ?? 0
  const at = previous !== undefined && readU32(arena.bytes, previous + CAPACITY) >= length ? previous : reserveRow(arena, length)
  const { bytes } = arena
  writeU32(bytes, at + LENGTH, length)
  writeU64(bytes, at + MOD_REVISION, row.modRevision)
  writeU64(bytes, at + CREATE_REVISION, row.createRevision)
  writeU64(bytes, at + VERSION, row.version)
  writeU64(bytes, at + LEASE, row.lease)
  writeU64(bytes, at + MOD_TIME, row.modTime ?? 0)
  bytes[at + FLAGS] = (row.modTime === undefined ? 0 : HAS_TIME) | (value === undefined ? 0 : HAS_VALUE)
  if (value !== undefined) bytes.set(value, at + VALUE)
  return at
}

/** Returns whether the row at this offset was packed with its value. */
export const hasValue = (arena: Arena, at: number): boolean => (arena.bytes[at + FLAGS] & HAS_VALUE) !== 0

/** Returns the row at this offset, with a copy of its value. */
export function unpackRow (arena: Arena, at: number, key: Uint8Array): KvRow {
  return readRow(arena.bytes, at, key, arena.copy(at + VALUE, readU32(arena.bytes, at + LENGTH)))
}

/** Returns the row at this offset, with an empty key and value. */
export const unpackMetadata = (arena: Arena, at: number): KvRow => readRow(arena.bytes, at, NOTHING, NOTHING)

function reserveRow (arena: Arena, capacity: number): number {
  const at = arena.reserve(VALUE + capacity)
  writeU32(arena.bytes, at + CAPACITY, capacity)
  return at
}

function readRow (bytes: Uint8Array, at: number, key: Uint8Array, value: Uint8Array): KvRow {
  return {
    key,
    value,
    createRevision: readU64(bytes, at + CREATE_REVISION),
    modRevision: readU64(bytes, at + MOD_REVISION),
    version: readU64(bytes, at + VERSION),
    lease: readU64(bytes, at + LEASE),
    modTime: (bytes[at + FLAGS] & HAS_TIME) === 0 ? undefined : readU64(bytes, at + MOD_TIME)
  }
}
