import { isPaddedVarint, MAX_VARINT_BYTES, readVarint, varintEnd, varintSize, writeVarint } from './varint.js'
import type { Entry, EntryKind } from './types.js'

/**
 * A packed block of entries, the same on the wire and on disk. Integers are LEB128 varints of at most 53 bits.
 *
 *     block = first index, count, entry…
 *     entry = tag (1 byte), [term], [time], length of data, data
 *
 * The tag holds the kind (bits 0-1) and says how term and time are given, since the entries of one batch mostly share both:
 * bit 2, the term is that of the entry before; bits 3-4, the time is given in full (0), as that of the entry before (1), or as ms
 * after it (2). The block has no checksum: each medium brings its own.
 *
 * A command with a note is packed as a `noop` with the data: 3, length of the note, note, command. So an older version can read the block,
 * and stops at the command set before it. It would take a new tag for damage.
 */
export class BlockError extends Error {
  override readonly name = 'BlockError'
}

const KINDS: readonly EntryKind[] = ['command', 'noop', 'config']
/** First byte of a command with a note. Marks have the lower numbers. */
const NOTED = 3
const KIND_MASK = 0b11
const SAME_TERM = 0b100
const TIME_MASK = 0b11000
const TIME_FULL = 0b00000
const TIME_SAME = 0b01000
const TIME_LATER = 0b10000
const KNOWN_BITS = KIND_MASK | SAME_TERM | TIME_MASK
/** Before the first entry of a block: neither equal to nor less than any time. */
const NO_TIME = NaN
/** Tag and length: what the smallest entry takes. */
const MIN_ENTRY_BYTES = 2

/**
 * Packs entries with consecutive indexes into an array that `allocate` returns. Throws {@link BlockError} if there are none, or if they are
 * not a piece of a log.
 */
export function encodeBlock (entries: readonly Entry[], allocate = (length: number): Uint8Array => new Uint8Array(length)): Uint8Array {
  if (entries.length === 0) throw new BlockError('no entries to pack: leave the block out')
  const firstIndex = entries[0].index
  checked(firstIndex + entries.length, 'index')
  let size = varintSize(firstIndex) + varintSize(entries.length)
  let term = 0
  let time = NO_TIME
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]
    if (entry.index !== firstIndex + i || entry.index === 0) {
      throw new BlockError(`entry ${i} of the block has index ${entry.index}, where ${firstIndex + i} (1 or more) belongs`)
    }
    if (entry.term < term || entry.term === 0) throw new BlockError(`term ${entry.term} at index ${entry.index} follows term ${term}`)
    const length = packedLength(entry)
    size += 1 + varintSize(length) + length
    if (entry.term !== term) size += varintSize(checked(entry.term, 'term'))
    if (entry.time !== time) size += varintSize(checked(entry.time, 'time') > time ? entry.time - time : entry.time)
    term = entry.term
    time = entry.time
  }
  const out = allocate(size)
  let offset = writeVarint(out, writeVarint(out, 0, firstIndex), entries.length)
  term = 0
  time = NO_TIME
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]
    const timeForm = entry.time === time ? TIME_SAME : entry.time > time ? TIME_LATER : TIME_FULL
    const { note } = entry
    out[offset++] = KINDS.indexOf(note === undefined ? entry.kind : 'noop') | (entry.term === term ? SAME_TERM : 0) | timeForm
    if (entry.term !== term) offset = writeVarint(out, offset, entry.term)
    if (timeForm !== TIME_SAME) offset = writeVarint(out, offset, timeForm === TIME_LATER ? entry.time - time : entry.time)
    offset = writeVarint(out, offset, packedLength(entry))
    if (note !== undefined) {
      out[offset++] = NOTED
      offset = writeVarint(out, offset, note.length)
      out.set(note, offset)
      offset += note.length
    }
    out.set(entry.data, offset)
    offset += entry.data.length
    term = entry.term
    time = entry.time
  }
  return out
}

function packedLength ({ data, note }: Entry): number {
  return note === undefined ? data.length : 1 + varintSize(note.length) + note.length + data.length
}

/** The reverse. Each entry's data is a view of `bytes`. Throws {@link BlockError} on anything that {@link encodeBlock} can't have made. */
export function decodeBlock (bytes: Uint8Array): Entry[] {
  const reader = new BlockReader(bytes)
  const { firstIndex, count } = reader.header()
  // Grown entry by entry: the count is a peer's word, so nothing is allocated from it.
  const entries: Entry[] = []
  let term = 0
  let time = NO_TIME
  for (let i = 0; i < count; i++) {
    const index = firstIndex + i
    const tag = reader.byte()
    const kind = KINDS[tag & KIND_MASK]
    if (kind === undefined || (tag & ~KNOWN_BITS) !== 0) throw new BlockError(`entry ${index} has the unknown tag ${tag}`)
    const lastTerm = term
    if ((tag & SAME_TERM) === 0) term = reader.varint()
    if (term < lastTerm || term === 0) throw new BlockError(`term ${term} at index ${index} follows term ${lastTerm}`)
    const timeForm = tag & TIME_MASK
    if (timeForm === TIME_FULL) time = reader.varint()
    else if (i === 0 || timeForm === TIME_MASK) throw new BlockError(`entry ${index} has the invalid tag ${tag}`)
    else if (timeForm === TIME_LATER) time += reader.varint()
    if (!Number.isSafeInteger(time)) throw new BlockError(`the time of entry ${index} is over 2^53`)
    const data = reader.bytes(reader.varint())
    entries.push(kind === 'noop' && data[0] === NOTED ? notedCommand(index, term, time, data) : { index, term, kind, time, data })
  }
  reader.end()
  return entries
}

function notedCommand (index: number, term: number, time: number, packed: Uint8Array): Entry {
  const reader = new BlockReader(packed)
  reader.byte()
  const note = reader.bytes(reader.varint())
  return { index, term, kind: 'command', time, data: reader.rest(), note }
}

/** The header of a block, which can be read without unpacking the block. */
export function blockHeader (bytes: Uint8Array): { firstIndex: number, count: number } {
  return new BlockReader(bytes).header()
}

class BlockReader {
  #offset = 0
  readonly #bytes: Uint8Array

  constructor (bytes: Uint8Array) { this.#bytes = bytes }

  header (): { firstIndex: number, count: number } {
    const firstIndex = this.varint()
    const count = this.varint()
    if (firstIndex === 0) throw new BlockError('the block starts at index 0: the first index of a log is 1')
    if (count === 0) throw new BlockError('the block holds no entries')
    const most = (this.#bytes.length - this.#offset) / MIN_ENTRY_BYTES
    if (count > most) throw new BlockError(`the block claims ${count} entries in ${this.#bytes.length} bytes`)
    if (!Number.isSafeInteger(firstIndex + count)) throw new BlockError(`the block's indexes, ${count} from ${firstIndex}, run over 2^53`)
    return { firstIndex, count }
  }

  byte (): number {
    if (this.#offset >= this.#bytes.length) throw this.#cutShort()
    return this.#bytes[this.#offset++]
  }

  varint (): number {
    const bytes = this.#bytes
    const start = this.#offset
    // Most numbers have one byte, which needs none of the checks.
    if (bytes[start] < 0x80) return bytes[this.#offset++]
    const end = varintEnd(bytes, start, MAX_VARINT_BYTES)
    if (end === undefined && bytes.length - start < MAX_VARINT_BYTES) throw this.#cutShort()
    const value = end === undefined ? Infinity : readVarint(bytes, start, end)
    if (end === undefined || !Number.isSafeInteger(value)) throw new BlockError('an integer of the block is over 2^53')
    if (isPaddedVarint(bytes, start, end)) throw new BlockError('an integer of the block is longer than it needs to be')
    this.#offset = end
    return value
  }

  #cutShort (): BlockError { return new BlockError(`the block is cut short at ${this.#bytes.length} bytes`) }

  bytes (length: number): Uint8Array {
    const end = this.#offset + length
    if (end > this.#bytes.length) {
      throw new BlockError(`the block is cut short: ${length} bytes wanted, ${this.#bytes.length - this.#offset} left`)
    }
    const view = this.#bytes.subarray(this.#offset, end)
    this.#offset = end
    return view
  }

  rest (): Uint8Array { return this.bytes(this.#bytes.length - this.#offset) }

  end (): void {
    if (this.#offset !== this.#bytes.length) {
      throw new BlockError(`${this.#bytes.length - this.#offset} bytes follow the block's last entry`)
    }
  }
}

function checked (value: number, what: string): number {
  if (!Number.isSafeInteger(value) || value < 0) throw new BlockError(`${value} is no ${what}: a safe integer of 0 or more is needed`)
  return value
}
