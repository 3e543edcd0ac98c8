/**
 * The layout of a row in an {@link Arena}. The key is left out, because the caller finds the row by it. The layout is never stored, so
 * its numbers are doubles, which need no conversion.
 */
import type { Arena } from '../../base/memory/arena.js'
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
  const at = previous !== undefined && arena.view.getUint32(previous + CAPACITY) >= length ? previous : reserveRow(arena, length)
  const { view } = arena
  view.setUint32(at + LENGTH, length)
  view.setFloat64(at + MOD_REVISION, row.modRevision)
  view.setFloat64(at + CREATE_REVISION, row.createRevision)
  view.setFloat64(at + VERSION, row.version)
  view.setFloat64(at + LEASE, row.lease)
  view.setFloat64(at + MOD_TIME, row.modTime ?? 0)
  view.setUint8(at + FLAGS, (row.modTime === undefined ? 0 : HAS_TIME) | (value === undefined ? 0 : HAS_VALUE))
  if (value !== undefined) arena.bytes.set(value, at + VALUE)
  return at
}

/** Returns whether the row at this offset was packed with its value. */
export const hasValue = (arena: Arena, at: number): boolean => (arena.bytes[at + FLAGS] & HAS_VALUE) !== 0

/** Returns the row at this offset, with a copy of its value. */
export function unpackRow (arena: Arena, at: number, key: Uint8Array): KvRow {
  return readRow(arena.view, at, key, arena.copy(at + VALUE, arena.view.getUint32(at + LENGTH)))
}

/** Returns the row at this offset, with an empty key and value. */
export const unpackMetadata = (arena: Arena, at: number): KvRow => readRow(arena.view, at, NOTHING, NOTHING)

function reserveRow (arena: Arena, capacity: number): number {
  const at = arena.reserve(VALUE + capacity)
  arena.view.setUint32(at + CAPACITY, capacity)
  return at
}

function readRow (view: DataView, at: number, key: Uint8Array, value: Uint8Array): KvRow {
  return {
    key,
    value,
    createRevision: view.getFloat64(at + CREATE_REVISION),
    modRevision: view.getFloat64(at + MOD_REVISION),
    version: view.getFloat64(at + VERSION),
    lease: view.getFloat64(at + LEASE),
    modTime: (view.getUint8(at + FLAGS) & HAS_TIME) === 0 ? undefined : view.getFloat64(at + MOD_TIME)
  }
}
