import { crc32 } from 'node:zlib'
import { allocateShared } from '../../../base/bytes.js'
import { CRC_32, differInOneBit, hasFlippedBit } from '../../flipped-bit.js'
import { ALIGNMENT } from './location.js'
import { readU32, readU64, u64, writeU32, writeU64 } from '../../../base/codec.js'
import type { StoreOp } from '../../types.js'

/**
 * A record is one atomic batch: size of its operations, checksum, number of the record, operations. The checksum starts from the salt of
 * the file's life, because a file that is used again still has records of an earlier one.
 */
export const RECORD_HEADER = 16
/** Where a record has its number. */
const NUMBER_OFFSET = 8
/** Before each operation: size of the value, size of the key, and whether the key is deleted. */
const OP_HEADER = 8
const DELETED = 1

/** An operation in a file or record. `value`: undefined if the key is deleted. Key and value are views. */
export interface StoredOp {
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
  readonly offset: number
  readonly size: number
}

const aligned = (size: number): number => Math.ceil(size / ALIGNMENT) * ALIGNMENT

/** Encodes operations, which copies them into an array that `allocate` returns. */
export function encodeOps (ops: readonly StoreOp[], allocate = allocateShared): Uint8Array {
  // Reading the value may seal it, and must happen once.
  const values = ops.map(op => op.type === 'put' ? op.value : undefined)
  const sizes = ops.map(({ key }, i) => aligned(OP_HEADER + key.length + (values[i]?.length ?? 0)))
  const out = allocate(sizes.reduce((sum, size) => sum + size, 0)).fill(0)
  let at = 0
  for (const [i, { key }] of ops.entries()) {
    const value = values[i]
    writeU32(out, at, value?.length ?? 0)
    out[at + 4] = key.length >>> 8
    out[at + 5] = key.length
    out[at + 6] = value === undefined ? DELETED : 0
    out.set(key, at + OP_HEADER)
    if (value !== undefined) out.set(value, at + OP_HEADER + key.length)
    at += sizes[i]
  }
  return out
}

/** An operation that changes nothing: it deletes a key that never exists. */
export const NO_CHANGE = encodeOps([{ type: 'del', key: Uint8Array.of(0) }])

/** Reads the operation at `at`. */
export function readOp (bytes: Uint8Array, at: number): StoredOp {
  const keyEnd = at + OP_HEADER + ((bytes[at + 4] << 8) | bytes[at + 5])
  const valueEnd = keyEnd + readU32(bytes, at)
  return {
    key: bytes.subarray(at + OP_HEADER, keyEnd),
    value: bytes[at + 6] === DELETED ? undefined : bytes.subarray(keyEnd, valueEnd),
    offset: at,
    size: aligned(valueEnd - at)
  }
}

/** Reads the operations between two offsets. */
export function * readOps (bytes: Uint8Array, from: number, end: number): Generator<StoredOp> {
  for (let at = from; at < end;) {
    const op = readOp(bytes, at)
    yield op
    at += op.size
  }
}

/** Writes the header of a record at `at`. Its operations, up to `end`, must be there already. */
export function writeRecordHeader (out: Uint8Array, at: number, end: number, { number, salt }: { number: number, salt: number }): void {
  writeU32(out, at, end - at - RECORD_HEADER)
  writeU64(out, at + NUMBER_OFFSET, number)
  writeU32(out, at + 4, checksum(out, at, end, salt))
}

/** Returns the size of a record's operations. `header`: the first bytes of the record. */
export const operationsSize = (header: Uint8Array): number => readU32(header, 0)

/** Returns the number and the end of the record at `at`. Undefined if there is none of this life of the file, or only a part. */
export function readRecord (bytes: Uint8Array, at: number, salt: number): { readonly number: number, readonly end: number } | undefined {
  if (at + RECORD_HEADER > bytes.length) return undefined
  const end = endOf(bytes, at, readU32(bytes, at))
  if (end === undefined || readU32(bytes, at + 4) !== checksum(bytes, at, end, salt)) return undefined
  return { number: readU64(bytes, at + NUMBER_OFFSET), end }
}

/** Returns whether the unreadable bytes at `at` are the complete record `number`, except for one flipped bit. */
export function isFlippedRecord (bytes: Uint8Array, at: number, { number, salt }: { number: number, salt: number }): boolean {
  if (at + RECORD_HEADER > bytes.length) return false
  const [size, stored] = [readU32(bytes, at), readU32(bytes, at + 4)]
  const expected = u64(number)
  const checksumUpTo = (end: number): number => crc32(bytes.subarray(at + RECORD_HEADER, end), crc32(expected, salt))
  const end = endOf(bytes, at, size)
  // Zeros, or what an earlier life of the file has left, have another number.
  const [high, low] = [0, 4].map(offset => readU32(bytes, at + NUMBER_OFFSET + offset) ^ readU32(expected, offset))
  if (high !== 0 || low !== 0) return differInOneBit(high, low) && end !== undefined && stored === checksumUpTo(end)
  for (let bit = 0; bit < 32; bit++) {
    const otherEnd = endOf(bytes, at, (size ^ (1 << bit)) >>> 0)
    if (otherEnd !== undefined && stored === checksumUpTo(otherEnd)) return true
  }
  if (end === undefined) return false
  const computed = checksumUpTo(end)
  return differInOneBit(stored, computed) || hasFlippedBit(bytes, { from: at + RECORD_HEADER, end }, stored ^ computed, CRC_32)
}

/** Returns the end of a record at `at` whose operations have `size` bytes, if there can be one. */
function endOf (bytes: Uint8Array, at: number, size: number): number | undefined {
  const end = at + RECORD_HEADER + size
  return size === 0 || size % ALIGNMENT !== 0 || end > bytes.length ? undefined : end
}

/** Returns whether there is a record from `from` on whose number is above `number`. It need not follow an intact one. */
export function hasLaterRecord (bytes: Uint8Array, from: number, { number, salt }: { number: number, salt: number }): boolean {
  for (let at = from; at + RECORD_HEADER <= bytes.length; at += ALIGNMENT) {
    const ahead = readU32(bytes, at + NUMBER_OFFSET) * 2 ** 32 + readU32(bytes, at + NUMBER_OFFSET + 4) - number
    // The records between must fit in. This saves nearly all checksums.
    if (ahead > 0 && ahead * RECORD_HEADER <= at - from && readRecord(bytes, at, salt) !== undefined) return true
  }
  return false
}

const checksum = (bytes: Uint8Array, at: number, end: number, salt: number): number => crc32(bytes.subarray(at + NUMBER_OFFSET, end), salt)
