import { isPaddedVarint, readVarint, varintEnd, writeVarint } from '../../base/varint.js'
import { equalBytes, utf8Bytes } from '../../base/bytes.js'
import { Fields } from '../../base/codec.js'

/** Keeps a byte order mark: without it, two different names would become the same. */
const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
/** Size of the longest varint of 53 bits. */
const MAX_NUMBER_BYTES = 8
const scratch = new Uint8Array(MAX_NUMBER_BYTES)

/**
 * Writes the fields of a command or result. Numbers are safe integers of 0 or more, encoded as LEB128. Byte arrays and texts have their
 * length before them.
 */
export class Output extends Fields {
  number (value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is not a safe integer of 0 or more`)
    return this.copy(scratch, writeVarint(scratch, 0, value))
  }

  flag (value: boolean): this { return this.byte(value ? 1 : 0) }

  numbers (values: readonly number[]): this { return this.list(values, value => { this.number(value) }) }

  /** Writes a safe integer that may be negative: 1 if it is or else 0, then its magnitude. */
  signed (value: number): this { return this.flag(value < 0).number(Math.abs(value)) }

  bytes (value: Uint8Array): this { return this.number(value.length).raw(value) }

  text (value: string): this { return this.bytes(utf8Bytes(value)) }

  list<T> (values: readonly T[], write: (value: T) => void): this {
    this.number(values.length)
    values.forEach(write)
    return this
  }
}

/** Why a command cannot be decoded. */
export const Refused = { unknownCommand: 'unknown-command', malformed: 'malformed' } as const
export type Refused = typeof Refused[keyof typeof Refused]

/** A command has an unknown tag, or is not valid. Every member then refuses it, and none may throw instead. */
export class KvCommandError extends Error {
  override readonly name = 'KvCommandError'
  constructor (message: string, readonly reason: Refused) { super(message) }
}

/** A list has more items than the reader accepts. */
export class TooManyItemsError extends Error {
  override readonly name = 'TooManyItemsError'
  constructor (readonly count: number, readonly most: number) { super(`a list has ${count} items, and at most ${most} are accepted`) }
}

/**
 * Reads what {@link Output} wrote, and refuses everything else. Each value has only one encoding, so that equal commands are equal bytes.
 * Byte arrays in the results are views of the source.
 */
export class Input {
  #offset = 0
  /** The pushes of a transaction mostly name the same queue, and a comparison is faster than the decoder. */
  #lastText: { readonly bytes: Uint8Array, readonly text: string } | undefined

  /**
   * @param fail - returns the error to throw for a problem
   * @param maxItems - longest list to accept; a longer one is refused before anything is allocated for it
   */
  constructor (readonly source: Uint8Array, readonly fail: (what: string) => Error, readonly maxItems = Infinity) {}

  get left (): number { return this.source.length - this.#offset }

  byte (): number {
    if (this.left === 0) throw this.fail('it ends early')
    return this.source[this.#offset++]
  }

  number (): number {
    const { source } = this
    const start = this.#offset
    // Most numbers have one byte, which needs none of the checks.
    if (source[start] < 0x80) return source[this.#offset++]
    const end = varintEnd(source, start, MAX_NUMBER_BYTES)
    if (end === undefined) throw this.fail(this.left < MAX_NUMBER_BYTES ? 'it ends early' : 'a number is over 2^53')
    if (isPaddedVarint(source, start, end)) throw this.fail('a number has more bytes than it needs')
    const value = readVarint(source, start, end)
    if (!Number.isSafeInteger(value)) throw this.fail('a number is over 2^53')
    this.#offset = end
    return value
  }

  numbers (): number[] { return this.list(1, () => this.number()) }

  flag (): boolean {
    const byte = this.byte()
    if (byte > 1) throw this.fail(`a flag is ${byte}, not 0 or 1`)
    return byte === 1
  }

  signed (): number {
    const [isNegative, magnitude] = [this.flag(), this.number()]
    if (isNegative && magnitude === 0) throw this.fail('a number is -0')
    return isNegative ? -magnitude : magnitude
  }

  bytes (): Uint8Array { return this.raw(this.number()) }

  text (most: number): string {
    const bytes = this.bytes()
    if (bytes.length > most) throw this.fail(`a text has ${bytes.length} bytes, more than ${most}`)
    if (this.#lastText !== undefined && equalBytes(this.#lastText.bytes, bytes)) return this.#lastText.text
    try {
      this.#lastText = { bytes, text: strictUtf8.decode(bytes) }
      return this.#lastText.text
    } catch {
      throw this.fail('a text is not UTF-8')
    }
  }

  key (): Uint8Array { return this.filled(this.bytes()) }

  filled (key: Uint8Array): Uint8Array {
    if (key.length === 0) throw this.fail('a key is empty')
    return key
  }

  /**
   * @param least - size of the shortest value, in bytes; a count that cannot fit into the remaining bytes is refused before anything is
   *   allocated
   * @param most - longest list that is valid
   */
  list<T> (least: number, read: () => T, most = Infinity): T[] {
    const count = this.number()
    if (count > most) throw this.fail(`a list has ${count} items, more than ${most}`)
    if (count > this.maxItems) throw new TooManyItemsError(count, this.maxItems)
    if (count * least > this.left) throw this.fail(`a list of ${count} items cannot fit into ${this.left} bytes`)
    const values: T[] = []
    for (let i = 0; i < count; i++) values.push(read())
    return values
  }

  raw (length: number): Uint8Array {
    if (length > this.left) throw this.fail(`${length} bytes expected, but only ${this.left} are left`)
    const view = this.source.subarray(this.#offset, this.#offset + length)
    this.#offset += length
    return view
  }

  rest (): Uint8Array { return this.raw(this.left) }

  end (): void {
    if (this.left !== 0) throw this.fail(`${this.left} bytes after the end`)
  }
}
