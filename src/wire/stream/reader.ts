import { MAX_VARINT_BYTES } from '../../base/varint.js'
import { unreadable } from './checks.js'

/** Maximum number of values in a frame. Each message, string, byte array and element of a list is one, so a message in a list is two. */
export const MAX_FRAME_VALUES = 524_288

/**
 * Number of values that may still be decoded from a frame, and from the messages that its bytes contain. The limits of single lists are
 * not enough, because lists contain lists: a value of two bytes takes about a hundred when it is decoded.
 */
export interface FrameBudget { values: number }

export const frameBudget = (): FrameBudget => ({ values: MAX_FRAME_VALUES })

/** A message type of the generated code. */
interface Readable<T> { read: (reader: FrameReader, end: number) => T }

/** Decodes a message, whose `bytes` fields are views of `bytes`. Throws a MalformedFrameError that names `what`. */
export function decodeFrame<T> (what: string, type: Readable<T>, bytes: Uint8Array, budget?: FrameBudget): T {
  try {
    return type.read(new FrameReader(bytes, budget), bytes.length)
  } catch (err) {
    throw unreadable(what, err)
  }
}

const VARINT = 0
const FIXED64 = 1
const BYTES = 2
const FIXED32 = 5

const SHORT_TEXT = 64
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })

/**
 * Reads protobuf fields for the generated code. Each step passes a whole field, so unknown fields need no code. Its methods throw
 * RangeError if the bytes are not valid, or exceed the budget.
 */
export class FrameReader {
  /** Where the next field begins. */
  pos = 0
  /** The value of the present field, if it is a safe integer. */
  varint: number | undefined = undefined
  /** Where the content of the present field begins, if it has a length. */
  #from = -1
  readonly #bytes: Uint8Array
  readonly #budget: FrameBudget

  constructor (bytes: Uint8Array, budget = frameBudget()) {
    this.#bytes = bytes
    this.#budget = budget
  }

  /** Takes one value from the budget. */
  count (): void {
    if (--this.#budget.values < 0) throw new RangeError(`the frame has more than ${MAX_FRAME_VALUES} values: send less in one frame`)
  }

  /** Moves on to the next field of a message that ends at `end`. Returns the field's number. */
  next (end: number): number {
    const bytes = this.#bytes
    // Most tags, lengths and flags have one byte.
    const tag = bytes[this.pos] < 0x80 ? bytes[this.pos++] : this.#longVarint()
    const type = tag & 7
    this.varint = undefined
    this.#from = -1
    if (type === VARINT || type === BYTES) {
      const value = bytes[this.pos] < 0x80 ? bytes[this.pos++] : this.#longVarint()
      if (type === BYTES) {
        this.#from = this.pos
        this.pos += value
      } else if (value <= Number.MAX_SAFE_INTEGER) this.varint = value
    } else if (type === FIXED64) this.pos += 8
    else if (type === FIXED32) this.pos += 4
    else this.wrongType()
    if (this.pos > end) throw new RangeError(`field ${tag >>> 3} ends at offset ${this.pos}, after its message`)
    return tag >>> 3
  }

  /** Returns the present field as a view. */
  bytes (): Uint8Array {
    this.#takeContent()
    return this.#bytes.subarray(this.#from, this.pos)
  }

  string (): string {
    this.#takeContent()
    // Most strings are names. If they are short and ASCII, this loop is cheaper than a call into native code.
    const codes: number[] = []
    const end = Math.min(this.pos, this.#from + SHORT_TEXT)
    for (let at = this.#from; at < end && this.#bytes[at] < 0x80; at++) codes.push(this.#bytes[at])
    return codes.length === this.pos - this.#from ? String.fromCharCode(...codes) : utf8.decode(this.#bytes.subarray(this.#from, this.pos))
  }

  /** Goes back to the first field of the present one, which is a message. Returns where it ends. */
  enter (): number {
    this.#takeContent()
    const end = this.pos
    this.pos = this.#from
    return end
  }

  wrongType (): never { throw new RangeError(`the field before offset ${this.pos} has the wrong wire type, or is over 2^53`) }

  #takeContent (): void {
    if (this.#from < 0) this.wrongType()
    this.count()
  }

  #longVarint (): number {
    const limit = Math.min(this.#bytes.length, this.pos + MAX_VARINT_BYTES)
    for (let value = 0, factor = 1; this.pos < limit; factor *= 0x80) {
      const byte = this.#bytes[this.pos++]
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
    throw new RangeError(`the number before offset ${this.pos} has no end`)
  }
}

/** Returns the name of an enum's number, or the number of its name. */
export function mapEnum (values: Readonly<Record<string | number, string | number | undefined>>, key: string | number): string | number {
  const mapped = values[key]
  if (mapped === undefined) throw new RangeError('Invalid enum value')
  return mapped
}
