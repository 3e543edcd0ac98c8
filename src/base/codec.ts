import { crc32 } from 'node:zlib'
import { allocateShared, utf8Bytes } from './bytes.js'

/** Bytes cannot be decoded. Callers turn this into an error that names what they were reading. */
export class CodecError extends Error {
  override readonly name = 'CodecError'
}

const strictUtf8 = new TextDecoder('utf-8', { fatal: true })

/** Collects fields and writes them into one byte array of exactly the right size. Its subclasses encode the numbers. */
export class Fields {
  /** Single bytes and arrays. An array for each number would cost more than the rest. */
  readonly #parts: Array<number | Uint8Array> = []
  #length = 0

  byte (value: number): this {
    this.#parts.push(value)
    this.#length++
    return this
  }

  raw (value: Uint8Array): this {
    this.#parts.push(value)
    this.#length += value.length
    return this
  }

  finish (allocate?: (length: number) => Uint8Array): Uint8Array {
    const out = allocate?.(this.#length) ?? new Uint8Array(this.#length)
    for (let i = 0, offset = 0; i < this.#parts.length; i++) {
      const part = this.#parts[i]
      if (typeof part === 'number') out[offset++] = part
      else {
        out.set(part, offset)
        offset += part.length
      }
    }
    return out
  }

  /** Copies the first `length` bytes at once, so that the caller can use `source` again. */
  protected copy (source: Uint8Array, length: number): this {
    for (let i = 0; i < length; i++) this.#parts.push(source[i])
    this.#length += length
    return this
  }
}

const scratch = new Uint8Array(8)

/** Writes the fields of a record. Integers are big-endian, so that keys sort by them. */
export class Writer extends Fields {
  u8 (value: number): this { return this.byte(value) }

  u32 (value: number): this {
    writeU32(scratch, 0, value)
    return this.copy(scratch, 4)
  }

  u64 (value: number): this {
    writeU64(scratch, 0, value)
    return this.copy(scratch, 8)
  }

  /** Writes the length (4 bytes), then the bytes. */
  bytes (value: Uint8Array): this { return this.u32(value.length).raw(value) }

  text (value: string): this { return this.bytes(utf8Bytes(value)) }
}

/**
 * Reads what {@link Writer} wrote. It checks every length against the remaining bytes before it allocates anything.
 *
 * @throws CodecError from every method, if the bytes are not what the method reads
 */
export class Reader {
  #offset = 0
  constructor (readonly source: Uint8Array) {}

  /** Number of bytes not read yet. */
  get left (): number { return this.source.length - this.#offset }

  u8 (): number { return this.source[this.skip(1)] }

  u32 (): number { return readU32(this.source, this.skip(4)) }

  u64 (): number { return readU64(this.source, this.skip(8)) }

  bytes (): Uint8Array { return this.raw(this.u32()) }

  text (): string {
    const bytes = this.bytes()
    try {
      return bytes.length === 0 ? '' : strictUtf8.decode(bytes)
    } catch {
      throw new CodecError('text is not UTF-8')
    }
  }

  /** Returns the next `length` bytes as a view, not a copy. */
  raw (length: number): Uint8Array {
    const from = this.skip(length)
    return this.source.subarray(from, from + length)
  }

  /** Throws if any bytes are left. */
  end (): void {
    if (this.left !== 0) throw new CodecError(`${this.left} bytes after the end`)
  }

  /** Moves on by `length` bytes, and returns the offset where they begin. */
  protected skip (length: number): number {
    const from = this.#offset
    if (length > this.left) throw new CodecError(`${length} bytes expected at offset ${from}, but only ${this.left} are left`)
    this.#offset = from + length
    return from
  }
}

export function u32 (value: number): Uint8Array {
  const out = new Uint8Array(4)
  writeU32(out, 0, value)
  return out
}

export function u64 (value: number): Uint8Array {
  const out = new Uint8Array(8)
  writeU64(out, 0, value)
  return out
}

// Not with a DataView: these functions run for every key and row, and creating the view costs more than the rest.

export function writeU32 (out: Uint8Array, offset: number, value: number): void {
  out[offset] = value >>> 24
  out[offset + 1] = value >>> 16
  out[offset + 2] = value >>> 8
  out[offset + 3] = value
}

export function writeU64 (out: Uint8Array, offset: number, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new CodecError(`${value} is not a safe integer of 0 or more`)
  for (let i = 3, high = Math.floor(value / 0x1_0000_0000) >>> 0, low = value >>> 0; i >= 0; i--, high >>>= 8, low >>>= 8) {
    out[offset + i] = high
    out[offset + 4 + i] = low
  }
}

/** The caller must have checked that 4 bytes are there. */
export function readU32 (bytes: Uint8Array, offset: number): number {
  return ((bytes[offset] << 24) | (bytes[offset + 1] << 16) | (bytes[offset + 2] << 8) | bytes[offset + 3]) >>> 0
}

/** The caller must have checked that 8 bytes are there. */
export function readU64 (bytes: Uint8Array, offset: number): number {
  const value = readU32(bytes, offset) * 0x1_0000_0000 + readU32(bytes, offset + 4)
  if (!Number.isSafeInteger(value)) throw new CodecError('an integer is over 2^53')
  return value
}

/**
 * Returns a value with a checksum: format, CRC-32 over `context` and body, body.
 *
 * LevelDB has checksums of its own, but classic-level cannot make it verify them on every read. They also don't notice a valid value under
 * the wrong key. So `context` says where the value belongs.
 *
 * Write the result to the store soon, see {@link allocateShared}.
 */
export function withChecksum (format: number, context: Uint8Array, body: Uint8Array): Uint8Array {
  const copy = allocateBody(body.length)
  copy.set(body)
  return withChecksumInPlace(format, context, copy)
}

/** Returns an array to be filled by the caller, with room before it for {@link withChecksumInPlace}. */
export const allocateBody = (length: number): Uint8Array => allocateShared(5 + length).subarray(5)

/** Like {@link withChecksum}, without a copy. `body` must come from {@link allocateBody}. */
export function withChecksumInPlace (format: number, context: Uint8Array, body: Uint8Array): Uint8Array {
  const out = new Uint8Array(body.buffer, body.byteOffset - 5, 5 + body.length)
  out[0] = format
  writeU32(out, 1, crc32(body, crc32(context)))
  return out
}

/**
 * Returns the body of a value that {@link withChecksum} made for the same format and context.
 *
 * @throws CodecError
 */
export function verifyChecksum (format: number, context: Uint8Array, checksummed: Uint8Array): Uint8Array {
  if (checksummed.length < 5) throw new CodecError(`a record has at least 5 bytes, not ${checksummed.length}`)
  if (checksummed[0] !== format) throw new CodecError(`it has format ${checksummed[0]}, and this version of raftmesh reads ${format}`)
  const body = checksummed.subarray(5)
  if (readU32(checksummed, 1) !== crc32(body, crc32(context))) throw new CodecError('checksum mismatch')
  return body
}

/** Returns what `read` makes of the whole input. Undefined if that is not valid, or has more bytes. */
export function readExactly<I extends { end: () => void }, T> (input: I, read: (input: I) => T): T | undefined {
  try {
    const value = read(input)
    input.end()
    return value
  } catch (error) {
    if (error instanceof CodecError) return undefined
    throw error
  }
}
