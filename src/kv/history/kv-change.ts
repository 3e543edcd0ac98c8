import { allocateShared } from '../../base/bytes.js'
import { CodecError, Reader, readU32, readU64, writeU32, writeU64 } from '../../base/codec.js'
import type { KvChange, KvEvent } from '../commands/kv-types.js'
import type { Entry } from '../../raft/types.js'

const DELETE = 0
const PUT = 1
/** A put with a mod time. */
const TIMED_PUT = 2
/** The same two, with a reference to the log in place of the value. */
const LOGGED_PUT = 3
const TIMED_LOGGED_PUT = 4
/** Bytes of a reference to the log: index of the entry, and offset and length of the value in its data. */
const REFERENCE = 16
/** Encoded changes begin with their number, which takes this many bytes. */
export const COUNT_BYTES = 4
/** An encoded change begins with its revision and the number of its events, which take this many bytes. */
export const CHANGE_HEADER_BYTES = 12
/** Estimated bytes of a change or an event, besides its keys and values. */
const CHANGE_OVERHEAD = 64

/** An entry of the log, or the part of it whose commands have made the changes. */
export interface LoggedCommand extends Pick<Entry, 'index' | 'data'> {
  /** Offset of `data` in the data of the whole entry. Default 0. */
  readonly start?: number
}

/** Returns a value that is in the log. Throws if the log does not have the entry. */
export type ReadValue = (index: number, offset: number, length: number) => Uint8Array

/** Returns the offset of `value` in the whole entry, or -1 if it is not a view of `entry.data`, or shorter than a reference. */
function offsetIn (entry: LoggedCommand | undefined, value: Uint8Array): number {
  if (entry === undefined || value.length <= REFERENCE || value.buffer !== entry.data.buffer) return -1
  const offset = value.byteOffset - entry.data.byteOffset
  return offset >= 0 && offset + value.length <= entry.data.length ? (entry.start ?? 0) + offset : -1
}

/** Returns the key that an event changes. */
export function keyOf (event: KvEvent): Uint8Array { return event.type === 'put' ? event.row.key : event.key }

/** Returns whether any value of the changes is in the data of `entry`, and longer than a reference to it. */
export function refersTo (entry: LoggedCommand, changes: readonly KvChange[]): boolean {
  return changes.some(({ events }) => events.some(event => event.type === 'put' && offsetIn(entry, event.row.value) !== -1))
}

/** Returns the estimated size of a change in memory, or in a chunk. */
export function changeBytes ({ events }: KvChange): number {
  let bytes = CHANGE_OVERHEAD
  for (const event of events) {
    bytes += CHANGE_OVERHEAD + (event.type === 'put' ? event.row.key.length + event.row.value.length : event.key.length)
  }
  return bytes
}

/** Returns the exact number of bytes that {@link writeChange} writes. */
export function changeSize ({ events }: KvChange, entry?: LoggedCommand): number {
  let size = CHANGE_HEADER_BYTES
  for (const event of events) {
    if (event.type === 'delete') {
      size += 5 + event.key.length
      continue
    }
    const { key, value, modTime } = event.row
    size += (modTime === undefined ? 29 : 37) + key.length + (offsetIn(entry, value) === -1 ? 4 + value.length : REFERENCE)
  }
  return size
}

/**
 * Writes a change at `offset`. Returns the offset after it. Values that are in the data of `entry` are written as references to the log.
 *
 * Not with a `Writer`, because this runs for every write.
 */
export function writeChange (out: Uint8Array, offset: number, { revision, events }: KvChange, entry?: LoggedCommand): number {
  writeU64(out, offset, revision)
  writeU32(out, offset + 8, events.length)
  offset += CHANGE_HEADER_BYTES
  for (const event of events) {
    if (event.type === 'delete') {
      out[offset++] = DELETE
      offset = writeBytes(out, offset, event.key)
      continue
    }
    const { key, value, createRevision, version, lease, modTime } = event.row
    const logged = offsetIn(entry, value)
    out[offset++] = (modTime === undefined ? PUT : TIMED_PUT) + (logged === -1 ? 0 : LOGGED_PUT - PUT)
    offset = writeBytes(out, offset, key)
    writeU64(out, offset, createRevision)
    writeU64(out, offset + 8, version)
    writeU64(out, offset + 16, lease)
    offset += 24
    if (modTime !== undefined) {
      writeU64(out, offset, modTime)
      offset += 8
    }
    if (logged === -1) {
      offset = writeBytes(out, offset, value)
    } else {
      writeU64(out, offset, (entry as LoggedCommand).index)
      writeU32(out, offset + 8, logged)
      writeU32(out, offset + 12, value.length)
      offset += REFERENCE
    }
  }
  return offset
}

function writeBytes (out: Uint8Array, offset: number, bytes: Uint8Array): number {
  writeU32(out, offset, bytes.length)
  out.set(bytes, offset + 4)
  return offset + 4 + bytes.length
}

/**
 * Reads a change that {@link writeChange} wrote. Without `readValue`, it must have no references to the log.
 *
 * @throws CodecError
 */
export function readChange (input: Reader, readValue?: ReadValue): KvChange {
  const revision = input.u64()
  const count = input.u32()
  // The smallest event takes 5 bytes.
  if (count * 5 > input.left) throw new CodecError(`a change has ${count} events, which cannot fit into ${input.left} bytes`)
  const events: KvEvent[] = []
  for (let i = 0; i < count; i++) events.push(readEvent(input, revision, readValue))
  return { revision, events }
}

/**
 * Returns the size of the event that begins at `offset` and has no reference to the log. If too few bytes have arrived to know it, returns
 * the number that is needed.
 */
export function storedEventSize (bytes: Uint8Array, offset: number): number {
  if (offset + 5 > bytes.length) return 5
  const untilKeyEnd = 5 + readU32(bytes, offset + 1)
  if (bytes[offset] === DELETE) return untilKeyEnd
  const untilValue = untilKeyEnd + (bytes[offset] === TIMED_PUT ? 36 : 28)
  return offset + untilValue > bytes.length ? untilValue : untilValue + readU32(bytes, offset + untilValue - 4)
}

/**
 * Checks the event that begins at `offset` as {@link readEvent} does, without references to the log. Returns the offset after it.
 *
 * @throws CodecError
 */
export function skipEvent (bytes: Uint8Array, offset: number): number {
  const type = bytes[offset]
  if (type > TIMED_PUT) throw new CodecError(`an event has the unknown type ${type}`)
  const end = offset + storedEventSize(bytes, offset)
  if (end > bytes.length) throw new CodecError('an event is longer than its change')
  if (type === DELETE) return end
  const numbers = offset + 5 + readU32(bytes, offset + 1)
  for (let at = numbers; at < numbers + numbersBytes(type); at += 8) readU64(bytes, at)
  return end
}

const numbersBytes = (type: number): number => type === TIMED_PUT || type === TIMED_LOGGED_PUT ? 32 : 24

/**
 * Returns each change in a value of {@link encodeChanges} as {@link writeChange} writes it without references to the log. It decodes no
 * events. A change that has no references is a view of `encoded`.
 *
 * @throws CodecError
 */
export function splitChanges (encoded: Uint8Array, readValue?: ReadValue): Uint8Array[] {
  const changes: Uint8Array[] = []
  let offset = COUNT_BYTES
  let last = 0
  for (let left = new Reader(encoded).u32(); left > 0; left--) {
    const { end, growth } = measureChange(encoded, offset, readValue !== undefined)
    const revision = readU64(encoded, offset)
    if (revision <= last) throw new CodecError(`revision ${revision} of the history is out of order`)
    const change = encoded.subarray(offset, end)
    changes.push(growth === undefined ? change : withValues(change, change.length + growth, readValue as ReadValue))
    last = revision
    offset = end
  }
  if (offset < encoded.length) throw new CodecError(`${encoded.length - offset} bytes after the end`)
  return changes
}

/** Returns the offset after a change. `growth`: bytes that it gains if values replace its references. Undefined if it has none. */
function measureChange (bytes: Uint8Array, offset: number, mayRefer: boolean): { end: number, growth: number | undefined } {
  let end = offset + CHANGE_HEADER_BYTES
  let growth: number | undefined
  for (let left = readU32(bytes, end - 4); left > 0 && end <= bytes.length; left--) {
    if (mayRefer && isLoggedPut(bytes[end])) {
      end = referenceOffset(bytes, end) + REFERENCE
      growth = (growth ?? 0) + 4 + readU32(bytes, end - 4) - REFERENCE
    } else end = skipEvent(bytes, end)
  }
  if (end > bytes.length) throw new CodecError('a change is incomplete')
  return { end, growth }
}

const isLoggedPut = (type: number): boolean => type === LOGGED_PUT || type === TIMED_LOGGED_PUT

/** Returns the offset of the reference in the event that begins at `offset`. */
const referenceOffset = (bytes: Uint8Array, offset: number): number => offset + 5 + readU32(bytes, offset + 1) + numbersBytes(bytes[offset])

/** Returns a copy of a change, with values in place of its references. The copy has `size` bytes. */
function withValues (change: Uint8Array, size: number, readValue: ReadValue): Uint8Array {
  const out = allocateShared(size)
  let copied = 0
  let written = 0
  for (let offset = CHANGE_HEADER_BYTES; offset < change.length;) {
    if (!isLoggedPut(change[offset])) {
      offset += storedEventSize(change, offset)
      continue
    }
    const reference = referenceOffset(change, offset)
    const length = readU32(change, reference + 12)
    const value = readValue(readU64(change, reference), readU32(change, reference + 8), length)
    if (value.length !== length) throw new CodecError('a value lies outside of its log entry')
    out.set(change.subarray(copied, reference), written)
    out[written + offset - copied] -= LOGGED_PUT - PUT
    written = writeBytes(out, written + reference - copied, value)
    copied = offset = reference + REFERENCE
  }
  out.set(change.subarray(copied), written)
  return out
}

/** @throws CodecError */
function readEvent (input: Reader, modRevision: number, readValue?: ReadValue): KvEvent {
  const type = input.u8()
  const key = input.bytes()
  if (type === DELETE) return { type: 'delete', key }
  const isLogged = isLoggedPut(type)
  if (type > TIMED_LOGGED_PUT || (isLogged && readValue === undefined)) throw new CodecError(`an event has the unknown type ${type}`)
  const [createRevision, version, lease] = [input.u64(), input.u64(), input.u64()]
  const modTime = type === TIMED_PUT || type === TIMED_LOGGED_PUT ? input.u64() : undefined
  const value = isLogged ? (readValue as ReadValue)(input.u64(), input.u32(), input.u32()) : input.bytes()
  return { type: 'put', row: { key, createRevision, modRevision, version, lease, modTime, value } }
}

/**
 * Encodes changes as one value, because LevelDB's cost depends on the number of operations, not on the bytes. Values that are in the data
 * of `entry` become references to the log. The result may share its buffer; see {@link allocateShared}.
 */
export function encodeChanges (changes: readonly KvChange[], entry?: LoggedCommand): Uint8Array {
  let size = COUNT_BYTES
  for (const change of changes) size += changeSize(change, entry)
  const out = allocateShared(size)
  writeU32(out, 0, changes.length)
  let offset = COUNT_BYTES
  for (const change of changes) offset = writeChange(out, offset, change, entry)
  return out
}

/**
 * Decodes the value of {@link encodeChanges}. Without `readValue`, it must have no references to the log.
 *
 * @throws CodecError
 */
export function decodeChanges (encoded: Uint8Array, readValue?: ReadValue): KvChange[] {
  const input = new Reader(encoded)
  const changes: KvChange[] = []
  for (let left = input.u32(); left > 0; left--) {
    const change = readChange(input, readValue)
    if (change.revision <= (changes.at(-1)?.revision ?? 0)) {
      throw new CodecError(`revision ${change.revision} of the history is out of order`)
    }
    changes.push(change)
  }
  input.end()
  return changes
}
