import { MAX_VARINT_BYTES } from '../../base/varint.js'
import { unreadable } from './checks.js'

/** A message type of the generated code. `limits` has the most elements of each list. */
interface Readable<T, Limits> { read: (reader: FrameReader, end: number, limits?: Limits) => T }

/** Decodes a message, whose `bytes` fields are views of `bytes`. Throws a MalformedFrameError that names `what`. */
export function decodeFrame<T, Limits> (what: string, type: Readable<T, Limits>, bytes: Uint8Array, limits: NoInfer<Limits>): T {
  try {
    return type.read(new FrameReader(bytes), bytes.length, limits)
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
 * RangeError if the bytes are not valid.
 */
export class FrameReader {
  /** Where the next field begins. */
  pos = 0
  /** The value of the present field, if it is a safe integer. */
  varint: number | undefined = undefined
  /** Where the content of the present field begins, if it has a length. */
  #from = -1
  readonly #bytes: Uint8Array

  constructor (bytes: Uint8Array) { this.#bytes = bytes }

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
  bytes (): Uint8Array { return this.#from < 0 ? this.wrongType() : this.#bytes.subarray(this.#from, this.pos) }

  string (): string {
    if (this.#from < 0) this.wrongType()
    // Most strings are names. If they are short and ASCII, this loop is cheaper than a call into native code.
    const codes: number[] = []
    const end = Math.min(this.pos, this.#from + SHORT_TEXT)
    for (let at = this.#from; at < end && this.#bytes[at] < 0x80; at++) codes.push(this.#bytes[at])
    return codes.length === this.pos - this.#from ? String.fromCharCode(...codes) : utf8.decode(this.bytes())
  }

  /** Goes back to the first field of the present one, which is a message. Returns where it ends. */
  enter (): number {
    if (this.#from < 0) this.wrongType()
    const end = this.pos
    this.pos = this.#from
    return end
  }

  wrongType (): never { throw new RangeError(`the field before offset ${this.pos} has the wrong wire type, or is over 2^53`) }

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
