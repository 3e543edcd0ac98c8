import { MalformedFrameError } from '../../errors.js'
import { MAX_BATCH_OPERATIONS } from '../../base/size-limits.js'
import { byteString, concatAll, isBefore } from '../../base/bytes.js'
import { CodecError, Reader, readU32, readU64, Writer, writeU32, writeU64 } from '../../base/codec.js'
import { CHANGE_HEADER_BYTES, changeSize, readChange, skipEvent, storedEventSize, writeChange } from '../history/kv-change.js'
import { finishSteps } from '../../scheduling/steps.js'
import { checkSegment, decodeWholeSegment, encodeSegmentHead } from '../../storage/index.js'
import { checkedModRevision, decodeRow, isRowKey, RECORD_TABLES, ROW_NUMBERS, rowValueOffset } from '../rows/kv-rows.js'
import { MAX_LEASES } from '../commands/kv-types.js'
import { StreamReader } from '../../machine/stream-reader.js'
import type { WholeSegment } from '../../storage/index.js'
import type { KvChange, KvRow, RecordTable } from '../commands/kv-types.js'

/**
 * An item of a KV snapshot. The items come in this order: the revisions, rows by key, records by table and key, and the remaining history.
 * A snapshot begins with `RMKV` and the version. Then come the items:
 *
 *   head    4, last compacted revision (8 bytes), last revision (8)
 *   head    6, like 4, and the fingerprint (4). Only with command set 13 or later
 *   row     1, key length (4), value length (4), mod revision (8), create revision (8), version (8), lease (8), key, value
 *   row     5, like 1, with the mod time (8 bytes) before the key
 *   record  2, table (1), key length (4), value length (4), key, value
 *   change  3, length (4), revision, events
 *   segment 7, length (4), head, stored bytes. Only in version 4, in the place of its rows: see `WholeSegment`
 *   end     0, number of items (8)
 */
export type KvItem =
  | { readonly type: 'head', readonly compacted: number, readonly revision: number, readonly fingerprint?: number | undefined }
  | { readonly type: 'row', readonly row: KvRow }
  | { readonly type: 'record', readonly table: RecordTable, readonly key: Uint8Array, readonly value: Uint8Array }
  | { readonly type: 'change', readonly change: KvChange }

/** An item that is checked, with its row or change still encoded. A large state takes much less time to copy in this form. */
export type EncodedKvItem =
  | Extract<KvItem, { type: 'head' | 'record' }>
  | { readonly type: 'row', readonly key: Uint8Array, readonly numbers: Uint8Array, readonly value: Uint8Array }
  | { readonly type: 'change', readonly encoded: Uint8Array }
  // Its rows are not checked yet.
  | { readonly type: 'segment', readonly segment: WholeSegment }

const MAGIC = Uint8Array.of(0x52, 0x4d, 0x4b, 0x56)
const VERSION = 3
const SEGMENTS_VERSION = 4
const END = 0
const ROW = 1
const RECORD = 2
const CHANGE = 3
const HEAD = 4
const TIMED_ROW = 5
const PRINTED_HEAD = 6
const SEGMENT = 7
/** Size of each kind of item without its key, value or events. */
const HEAD_BYTES = 17
const PRINTED_HEAD_BYTES = 21
const ROW_BYTES = 41
const TIMED_ROW_BYTES = 49
const RECORD_BYTES = 10
const CHANGE_BYTES = 5
const SEGMENT_BYTES = 5
/** The same, by tag. */
const HEADERS: ReadonlyArray<number | undefined> = [
  undefined, ROW_BYTES, RECORD_BYTES, CHANGE_BYTES, HEAD_BYTES, TIMED_ROW_BYTES, PRINTED_HEAD_BYTES, SEGMENT_BYTES
]
/**
 * Maximum bytes of a row, a record or an event. The largest is the result of a transaction that a session keeps: it can have one value of
 * the largest size, and the keys of a whole command.
 */
export const MAX_ROW_BYTES = 32 * 1024 * 1024
/** Maximum bytes of a change. It can be far larger than its command, because the end of a lease writes its queue items again. */
export const MAX_CHANGE_BYTES = 256 * 1024 * 1024
/** Maximum number of events in a change. A batch has the most. */
export const MAX_CHANGE_EVENTS = MAX_BATCH_OPERATIONS
/** Bytes of a change before its first event. */
const EVENTS_OFFSET = CHANGE_BYTES + CHANGE_HEADER_BYTES
/** Bytes of a row before its numbers. */
const NUMBERS_OFFSET = 9
/** Items are gathered into pieces of this size. A larger item is a piece of its own. */
const PIECE_BYTES = 64 * 1024

/** Encodes the items of a snapshot into pieces. They must be in the order that {@link KvItem} describes. */
export class KvSnapshotWriter {
  #full: Uint8Array[]
  #piece = new Uint8Array(PIECE_BYTES)
  #used = 0
  #count = 0

  constructor (hasSegments = false) { this.#full = [Uint8Array.of(...MAGIC, hasSegments ? SEGMENTS_VERSION : VERSION)] }

  /** Whether {@link take} would return anything. */
  get hasFullPiece (): boolean { return this.#full.length > 0 }

  add (item: KvItem): void {
    const offset = this.#reserve(encodedSize(item))
    writeItem(this.#piece, offset, item)
  }

  /** Adds a row in the form of `encodeRow`. */
  addRow (key: Uint8Array, encoded: Uint8Array): void {
    const valueOffset = rowValueOffset(encoded)
    const header = NUMBERS_OFFSET + valueOffset - ROW_NUMBERS
    const offset = this.#reserve(header + key.length + encoded.length - valueOffset)
    const out = this.#piece
    // One copy puts the value into its place. The numbers move in front of the key afterwards.
    const copy = offset + header + key.length - valueOffset
    out.set(encoded, copy)
    out.copyWithin(offset + NUMBERS_OFFSET, copy + ROW_NUMBERS, copy + valueOffset)
    out[offset] = header === ROW_BYTES ? ROW : TIMED_ROW
    writeU32(out, offset + 1, key.length)
    writeU32(out, offset + 5, encoded.length - valueOffset)
    out.set(key, offset + header)
  }

  addSegment (segment: WholeSegment): void {
    const head = encodeSegmentHead(segment)
    this.#closePiece()
    this.#count++
    this.#full.push(new Writer().u8(SEGMENT).u32(head.length + segment.stored.length).raw(head).finish(), segment.stored)
  }

  /** Adds a change in the form of `writeChange`, without references to the log. */
  addChange (encoded: Uint8Array): void {
    const offset = this.#reserve(CHANGE_BYTES + encoded.length)
    this.#piece[offset] = CHANGE
    writeU32(this.#piece, offset + 1, encoded.length)
    this.#piece.set(encoded, offset + CHANGE_BYTES)
  }

  /** Returns the pieces that have become full since the last call. */
  take (): Uint8Array[] {
    const full = this.#full
    this.#full = []
    return full
  }

  /** Returns the remaining pieces, with the end of the snapshot. */
  end (): Uint8Array[] {
    this.#closePiece()
    return [...this.take(), new Writer().u8(END).u64(this.#count).finish()]
  }

  /** Returns the offset of the next item. It may begin another piece. */
  #reserve (size: number): number {
    if (this.#used + size > this.#piece.length) {
      this.#closePiece()
      this.#piece = new Uint8Array(Math.max(PIECE_BYTES, size))
    }
    this.#count++
    this.#used += size
    return this.#used - size
  }

  #closePiece (): void {
    if (this.#used > 0) this.#full.push(this.#piece.subarray(0, this.#used))
    this.#piece = this.#piece.subarray(this.#used)
    this.#used = 0
  }
}

/**
 * Encodes a snapshot. The items must be in the order that {@link KvItem} describes. They come in lists, because a step of an asynchronous
 * iteration takes longer than to encode a row.
 */
export async function * encodeKvSnapshot (lists: AsyncIterable<readonly KvItem[]>): AsyncGenerator<Uint8Array> {
  const writer = new KvSnapshotWriter()
  for await (const items of lists) {
    for (const item of items) writer.add(item)
    yield * writer.take()
  }
  yield * writer.end()
}

/** Returns the number of bytes that {@link writeItem} writes. */
function encodedSize (item: KvItem): number {
  switch (item.type) {
    case 'head': return item.fingerprint === undefined ? HEAD_BYTES : PRINTED_HEAD_BYTES
    case 'row': return (item.row.modTime === undefined ? ROW_BYTES : TIMED_ROW_BYTES) + item.row.key.length + item.row.value.length
    case 'record': return RECORD_BYTES + item.key.length + item.value.length
    case 'change': return CHANGE_BYTES + changeSize(item.change)
  }
}

/** Returns the offset after the item. Not with a `Writer`, because this runs for every row of the state. */
function writeItem (out: Uint8Array, offset: number, item: KvItem): number {
  switch (item.type) {
    case 'head':
      out[offset] = item.fingerprint === undefined ? HEAD : PRINTED_HEAD
      writeU64(out, offset + 1, item.compacted)
      writeU64(out, offset + 9, item.revision)
      if (item.fingerprint !== undefined) writeU32(out, offset + HEAD_BYTES, item.fingerprint)
      return offset + encodedSize(item)
    case 'row': {
      const { key, value, modRevision, createRevision, version, lease, modTime } = item.row
      out[offset] = modTime === undefined ? ROW : TIMED_ROW
      writeU32(out, offset + 1, key.length)
      writeU32(out, offset + 5, value.length)
      writeU64(out, offset + 9, modRevision)
      writeU64(out, offset + 17, createRevision)
      writeU64(out, offset + 25, version)
      writeU64(out, offset + 33, lease)
      if (modTime !== undefined) writeU64(out, offset + ROW_BYTES, modTime)
      return writePair(out, offset + (modTime === undefined ? ROW_BYTES : TIMED_ROW_BYTES), key, value)
    }
    case 'record':
      out[offset] = RECORD
      out[offset + 1] = RECORD_TABLES.indexOf(item.table)
      writeU32(out, offset + 2, item.key.length)
      writeU32(out, offset + 6, item.value.length)
      return writePair(out, offset + RECORD_BYTES, item.key, item.value)
    case 'change': {
      const end = writeChange(out, offset + CHANGE_BYTES, item.change)
      out[offset] = CHANGE
      writeU32(out, offset + 1, end - offset - CHANGE_BYTES)
      return end
    }
  }
}

function writePair (out: Uint8Array, offset: number, key: Uint8Array, value: Uint8Array): number {
  out.set(key, offset)
  out.set(value, offset + key.length)
  return offset + key.length + value.length
}

/**
 * Decodes a snapshot from {@link encodeKvSnapshot}. Returns its items in lists of any length.
 *
 * @throws MalformedFrameError if the snapshot is damaged, incomplete or out of order
 */
export async function * decodeKvSnapshot (source: AsyncIterable<Uint8Array>): AsyncGenerator<KvItem[]> {
  for await (const items of splitKvSnapshot(source)) yield items.flatMap(decodeItem)
}

function decodeSegment (segment: WholeSegment): KvItem[] {
  const items: KvItem[] = []
  try {
    finishSteps(checkSegment(segment, (key, value) => {
      checkedModRevision(value)
      items.push({ type: 'row', row: decodeRow(key.slice(1), value.slice()) })
    }))
  } catch (error) {
    throw asMalformed(error)
  }
  return items
}

function decodeItem (item: EncodedKvItem): KvItem | KvItem[] {
  if (item.type === 'segment') return decodeSegment(item.segment)
  if (item.type === 'change') return { type: 'change', change: readChange(new Reader(item.encoded)) }
  if (item.type !== 'row') return item
  const input = new Reader(item.numbers)
  const [modRevision, createRevision, version, lease] = [input.u64(), input.u64(), input.u64(), input.u64()]
  const modTime = input.left > 0 ? input.u64() : undefined
  return { type: 'row', row: { key: item.key, value: item.value, createRevision, modRevision, version, lease, modTime } }
}

/**
 * Like {@link decodeKvSnapshot}, but leaves rows and changes encoded, and segments unopened.
 *
 * @throws MalformedFrameError
 */
export async function * splitKvSnapshot (source: AsyncIterable<Uint8Array>): AsyncGenerator<EncodedKvItem[]> {
  const input = new StreamReader(source, () => malformed('it ends early'))
  try {
    yield * readItems(input)
  } catch (error) {
    throw asMalformed(error)
  } finally {
    await input.close()
  }
}

async function * readItems (input: StreamReader): AsyncGenerator<EncodedKvItem[]> {
  if (byteString(await input.take(4)) !== byteString(MAGIC)) throw malformed('it does not begin with RMKV')
  const version = (await input.take(1))[0]
  if (version !== VERSION && version !== SEGMENTS_VERSION) {
    throw malformed(`it has version ${version}, and this node reads version ${VERSION} or ${SEGMENTS_VERSION}. ` +
      'Run the raftmesh version that made it')
  }
  const order = new ItemOrder()
  while (true) {
    const { items, used, needed } = readArrived(input.arrived, order)
    input.skip(used)
    if (items.length > 0) yield items
    if (needed === 0) break
    if (needed > PIECE_BYTES && input.arrived[0] === CHANGE) {
      const item = await readLongChange(input, needed, order.count)
      order.add(item)
      yield [item]
    } else await input.gather(needed)
  }
  const items = new Reader((await input.take(9)).subarray(1)).u64()
  if (items !== order.count || items === 0) throw malformed(`it has ${order.count} items, but its end says ${items}`)
  if (!await input.ended()) throw malformed('bytes follow its end')
}

/** Reads a change of `size` bytes as its events arrive, so that an invalid one is refused before the rest has arrived. */
async function readLongChange (input: StreamReader, size: number, position: number): Promise<EncodedKvItem> {
  const parts = [(await input.take(EVENTS_OFFSET)).subarray(CHANGE_BYTES)]
  let left = size - EVENTS_OFFSET
  let checked = 0
  for (let events = readU32(parts[0], CHANGE_HEADER_BYTES - 4); events > 0;) {
    const { arrived } = input
    const needed = storedEventSize(arrived, checked)
    if (needed > MAX_ROW_BYTES) throw tooLarge(`an event of item ${position}`, needed, 'bytes', MAX_ROW_BYTES)
    if (needed > left) throw malformed(`the events of item ${position} are longer than the item`)
    if (checked + needed > arrived.length) {
      if (checked > 0) parts.push(await input.take(checked))
      checked = 0
      await input.gather(needed)
      continue
    }
    checked = skipEvent(arrived, checked)
    left -= needed
    events--
  }
  if (left > 0) throw malformed(`${left} bytes follow the events of item ${position}`)
  parts.push(await input.take(checked))
  return { type: 'change', encoded: concatAll(parts) }
}

/** Checks the order of items, and counts them. */
class ItemOrder {
  count = 0
  #leases = 0
  #last: EncodedKvItem | undefined

  add (item: EncodedKvItem): void {
    if (this.#last !== undefined && !follows(item, this.#last)) throw malformed(`item ${this.count} is out of order`)
    if ((this.#last === undefined) !== (item.type === 'head')) throw malformed('its head is missing, or not the first item')
    // A node keeps all leases in memory.
    if (item.type === 'record' && item.table === 'lease' && ++this.#leases > MAX_LEASES) {
      throw malformed(`it has more than ${MAX_LEASES} leases`)
    }
    this.#last = item
    this.count++
  }
}

/** Returns whether an item may come after `last`. */
function follows (item: EncodedKvItem, last: EncodedKvItem): boolean {
  switch (item.type) {
    case 'head': return false
    case 'row': case 'segment': {
      if (last.type !== 'row' && last.type !== 'segment') return last.type === 'head'
      const before = last.type === 'row' ? last.key : last.segment.last.subarray(1)
      return isBefore(before, item.type === 'row' ? item.key : item.segment.first.subarray(1))
    }
    case 'record':
      if (last.type !== 'record') return last.type !== 'change'
      if (last.table === item.table) return isBefore(last.key, item.key)
      return RECORD_TABLES.indexOf(last.table) < RECORD_TABLES.indexOf(item.table)
    case 'change': {
      // Also for the first change, because reading the revision checks it.
      const revision = readU64(item.encoded, 0)
      return last.type !== 'change' || readU64(last.encoded, 0) < revision
    }
  }
}

/** Reads all items that have arrived completely. `needed`: bytes that must arrive before the next one can be read, or 0 at the end. */
function readArrived (arrived: Uint8Array, order: ItemOrder): { items: EncodedKvItem[], used: number, needed: number } {
  const items: EncodedKvItem[] = []
  let used = 0
  while (true) {
    if (used === arrived.length) return { items, used, needed: 1 }
    if (arrived[used] === END) return { items, used, needed: 0 }
    const size = storedSize(arrived, used, order.count)
    if (used + size > arrived.length) return { items, used, needed: size }
    const item = readItem(arrived, used, used + size)
    order.add(item)
    items.push(item)
    used += size
  }
}

/** Returns the size of the item that begins at `offset`. If too few bytes have arrived to know it, returns the number that is needed. */
function storedSize (bytes: Uint8Array, offset: number, count: number): number {
  const tag = bytes[offset]
  const header = HEADERS[tag]
  if (header === undefined) throw malformed(`item ${count} has the unknown type ${tag}`)
  if (tag === HEAD || tag === PRINTED_HEAD || offset + header > bytes.length) return header
  const at = offset + (tag === RECORD ? 2 : 1)
  const size = header + readU32(bytes, at) + (tag === CHANGE || tag === SEGMENT ? 0 : readU32(bytes, at + 4))
  const most = tag === CHANGE ? MAX_CHANGE_BYTES : MAX_ROW_BYTES
  if (size > most) throw tooLarge(`item ${count}`, size, 'bytes', most)
  if (tag !== CHANGE || size < EVENTS_OFFSET) return size
  if (offset + EVENTS_OFFSET > bytes.length) return EVENTS_OFFSET
  const events = readU32(bytes, offset + EVENTS_OFFSET - 4)
  if (events > MAX_CHANGE_EVENTS) throw tooLarge(`item ${count}`, events, 'events', MAX_CHANGE_EVENTS)
  return size
}

/** Reads the item from `offset` to `end`, which {@link storedSize} has found. */
function readItem (bytes: Uint8Array, offset: number, end: number): EncodedKvItem {
  const tag = bytes[offset]
  const body = offset + (HEADERS[tag] as number)
  switch (tag) {
    case HEAD:
    case PRINTED_HEAD: {
      const head = { type: 'head', compacted: readU64(bytes, offset + 1), revision: readU64(bytes, offset + 9) } as const
      return tag === HEAD ? head : { ...head, fingerprint: readU32(bytes, offset + HEAD_BYTES) }
    }
    case RECORD: {
      const table = RECORD_TABLES[bytes[offset + 1]] as RecordTable | undefined
      if (table === undefined) throw malformed('a record belongs to an unknown table')
      const keyEnd = body + readU32(bytes, offset + 2)
      return { type: 'record', table, key: bytes.subarray(body, keyEnd), value: bytes.subarray(keyEnd, end) }
    }
    case CHANGE: return { type: 'change', encoded: checkedChange(bytes.subarray(body, end)) }
    case SEGMENT: {
      const segment = decodeWholeSegment(bytes.subarray(body, end))
      if (!isRowKey(segment.first) || !isRowKey(segment.last)) throw malformed('a segment has more than rows')
      return { type: 'segment', segment }
    }
    default: {
      // Reading a number checks it.
      for (let at = offset + NUMBERS_OFFSET; at < body; at += 8) readU64(bytes, at)
      const keyEnd = body + readU32(bytes, offset + 1)
      const numbers = bytes.subarray(offset + NUMBERS_OFFSET, body)
      return { type: 'row', key: bytes.subarray(body, keyEnd), numbers, value: bytes.subarray(keyEnd, end) }
    }
  }
}

function checkedChange (encoded: Uint8Array): Uint8Array {
  if (encoded.length < CHANGE_HEADER_BYTES) throw malformed(`a change has only ${encoded.length} bytes`)
  let offset = CHANGE_HEADER_BYTES
  for (let events = readU32(encoded, offset - 4); events > 0; events--) offset = skipEvent(encoded, offset)
  if (offset < encoded.length) throw malformed(`${encoded.length - offset} bytes follow the events of a change`)
  return encoded
}

/** Returns the error to report if a part of a snapshot cannot be decoded. */
export const asMalformed = (error: unknown): unknown => error instanceof CodecError ? malformed(error.message) : error

const tooLarge = (what: string, found: number, unit: string, most: number): MalformedFrameError =>
  malformed(`${what} has ${found} ${unit}, and at most ${most} are possible`)

const malformed = (what: string): MalformedFrameError =>
  new MalformedFrameError(`The snapshot of a key-value namespace is not valid: ${what}`)
