import { free } from '../../base/memory/free.js'
import { MAX_VARINT_BYTES, varintSize, writeVarint } from '../../base/varint.js'
import type { Codec, Writer } from 'protons-runtime'

/**
 * Encodes a message with its generated code into one buffer.
 *
 * The library's own writer creates a closure for each field, to find out the lengths of nested messages before it writes them. For a frame
 * with many small requests, these closures were the main cost. This writer reserves one byte for the length of a nested message. It rarely
 * needs more, and then moves the message.
 *
 * The result is a view of a buffer that other frames use too, because allocating a buffer costs more than encoding a small frame. So send
 * or copy it soon: a frame that is kept also keeps the others in memory.
 *
 * @param into - memory for the result, which is used if it is large enough
 */
export function encodeFrame<T> (codec: Codec<T>, message: T, into?: Uint8Array): Uint8Array {
  if (into !== undefined) return encodeWith(new FrameWriter(Buffer.from(into.buffer, into.byteOffset, into.byteLength)), codec, message)
  const writer = idle ?? new FrameWriter(NO_BUFFER)
  idle = undefined
  try {
    return encodeWith(writer, codec, message)
  } finally {
    writer.reset()
    idle = writer
  }
}

/** Returns whether a result of {@link encodeFrame} without `into` is too long to share its buffer with others. */
export const hasOwnBuffer = (frame: Uint8Array): boolean => frame.length > SHARED_BYTES

/** Frees a result of {@link encodeFrame} without `into`, if it has its own buffer. */
export function freeFrame (frame: Uint8Array): void { if (hasOwnBuffer(frame)) free(new Uint8Array(frame.buffer)) }

function encodeWith<T> (writer: FrameWriter, codec: Codec<T>, message: T): Uint8Array {
  // FrameWriter has only the methods that the generated code calls. A test compares its result with the library's for every message.
  codec.encode(message, writer as unknown as Writer, { lengthDelimited: false })
  return writer.finish()
}

/** Size of the buffer that frames share. Longer frames get one of their own. */
const SHARED_BYTES = 64 * 1024
/** Room for the few bytes that usually follow a large field, which would otherwise double the buffer. */
const TAIL_BYTES = 256
const NO_BUFFER = Buffer.alloc(0)

class FrameWriter {
  #buf: Buffer
  /** Where the present frame begins. The frames before it are in use, and must not be changed. */
  #start = 0
  #pos = 0
  /** Positions of the lengths of the nested messages that are being written, from `#start`. */
  readonly #forks: number[] = []

  constructor (buffer: Buffer) { this.#buf = buffer }

  uint32 (value: number): this {
    value >>>= 0
    // Nearly all tags, lengths and flags have one byte.
    if (value >= 0x80 || this.#pos === this.#buf.length) return this.uint64Number(value)
    this.#buf[this.#pos++] = value
    return this
  }

  int32 (value: number): this {
    return value < 0 ? this.#refuse(`int32 ${value}`) : this.uint32(value)
  }

  sint32 (value: number): this {
    return this.uint32((value << 1) ^ (value >> 31))
  }

  bool (value: boolean): this {
    return this.uint32(value ? 1 : 0)
  }

  uint64Number (value: number): this {
    if (!Number.isSafeInteger(value) || value < 0) return this.#refuse(`uint64 ${value}`)
    this.#reserve(MAX_VARINT_BYTES)
    this.#pos = writeVarint(this.#buf, this.#pos, value)
    return this
  }

  bytes (value: Uint8Array): this {
    this.uint32(value.byteLength)
    this.#reserve(value.byteLength)
    this.#buf.set(value, this.#pos)
    this.#pos += value.byteLength
    return this
  }

  string (value: string): this {
    // Most strings are names of namespaces and peers. For short ASCII strings, copying them here is cheaper than a call into native code.
    if (value.length < 64 && this.#ascii(value)) return this
    const length = Buffer.byteLength(value)
    this.uint32(length)
    this.#reserve(length)
    this.#pos += this.#buf.write(value, this.#pos, length, 'utf8')
    return this
  }

  fork (): this {
    this.#forks.push(this.#pos - this.#start)
    return this.uint32(0)
  }

  ldelim (): this {
    const fork = this.#forks.pop()
    if (fork === undefined) return this.#refuse('the end of a nested message that was never begun')
    const length = this.#pos - this.#start - fork - 1
    if (length >= 2 ** 28) return this.#refuse(`a nested message of ${length} bytes`)
    if (length >= 0x80) {
      const extra = varintSize(length) - 1
      this.#reserve(extra)
      this.#buf.copyWithin(this.#pos - length + extra, this.#pos - length, this.#pos)
    }
    this.#pos = writeVarint(this.#buf, this.#start + fork, length) + length
    return this
  }

  finish (): Uint8Array {
    const frame = new Uint8Array(this.#buf.buffer, this.#buf.byteOffset + this.#start, this.#pos - this.#start)
    this.#start = this.#pos
    return frame
  }

  /** Prepares for the next frame. Drops the present one if it is not finished. */
  reset (): void {
    this.#forks.length = 0
    if (this.#buf.byteLength > SHARED_BYTES) {
      this.#buf = NO_BUFFER
      this.#start = 0
    }
    this.#pos = this.#start
  }

  #ascii (value: string): boolean {
    this.#reserve(1 + value.length)
    const at = this.#pos
    this.#buf[this.#pos++] = value.length
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i)
      if (code > 0x7f) {
        this.#pos = at
        return false
      }
      this.#buf[this.#pos++] = code
    }
    return true
  }

  #reserve (bytes: number): void {
    if (this.#pos + bytes <= this.#buf.byteLength) return
    const length = this.#pos - this.#start
    const next = Buffer.allocUnsafeSlow(Math.max(SHARED_BYTES, 2 * length, length + bytes + TAIL_BYTES))
    next.set(this.#buf.subarray(this.#start, this.#pos))
    this.#buf = next
    this.#start = 0
    this.#pos = length
  }

  #refuse (what: string): never {
    throw new RangeError(`cannot encode ${what}`)
  }
}

let idle: FrameWriter | undefined
