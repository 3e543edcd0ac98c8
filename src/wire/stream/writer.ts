import { free } from '../../base/memory/free.js'
import { MAX_VARINT_BYTES, varintSize, writeVarint } from '../../base/varint.js'

/** A message type of the generated code. */
export interface Writable<T> { write: (message: T, writer: FrameWriter) => void }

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
export function encodeFrame<T> (type: Writable<T>, message: NoInfer<T>, into?: Uint8Array): Uint8Array {
  const writer = into === undefined ? sharedWriter : new FrameWriter(Buffer.from(into.buffer, into.byteOffset, into.byteLength))
  return writer.frame(type, message)
}

/** Returns whether a result of {@link encodeFrame} without `into` is too long to share its buffer with others. */
export const hasOwnBuffer = (frame: Uint8Array): boolean => frame.length > SHARED_BYTES

/** Frees a result of {@link encodeFrame} without `into`, if it has its own buffer. */
export function freeFrame (frame: Uint8Array): void { if (hasOwnBuffer(frame)) free(new Uint8Array(frame.buffer)) }

/** Size of the buffer that frames share. Longer frames get one of their own. */
const SHARED_BYTES = 64 * 1024
/** Room for the few bytes that usually follow a large field, which would otherwise double the buffer. */
const TAIL_BYTES = 256
const NO_BUFFER = Buffer.alloc(0)
const SHORT_ASCII = /^[ -~]{0,64}$/

/** Writes protobuf fields for the generated code. A tag is a field's number and its wire type. */
export class FrameWriter {
  #buf: Buffer
  /** Where the present frame begins. The frames before it are in use, and must not be changed. */
  #start = 0
  #pos = 0

  constructor (buffer: Buffer) { this.#buf = buffer }

  frame<T> (type: Writable<T>, message: T): Uint8Array {
    try {
      type.write(message, this)
      const frame = new Uint8Array(this.#buf.buffer, this.#buf.byteOffset + this.#start, this.#pos - this.#start)
      this.#start = this.#pos
      return frame
    } finally {
      if (this.#buf.length > SHARED_BYTES) {
        this.#buf = NO_BUFFER
        this.#start = 0
      }
      // Drops an unfinished frame.
      this.#pos = this.#start
    }
  }

  /** Writes a tag and a number, and makes room for `following` more bytes. */
  varint (tag: number, value: number, following = 0): void {
    if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`cannot encode ${value} as an unsigned integer`)
    const room = 2 * MAX_VARINT_BYTES + following
    if (this.#pos + room > this.#buf.length) this.#grow(room)
    // Most tags, lengths and flags have one byte.
    if (tag < 0x80) this.#buf[this.#pos++] = tag
    else this.#pos = writeVarint(this.#buf, this.#pos, tag)
    if (value < 0x80) this.#buf[this.#pos++] = value
    else this.#pos = writeVarint(this.#buf, this.#pos, value)
  }

  bytes (tag: number, value: Uint8Array): void {
    this.varint(tag, value.byteLength, value.byteLength)
    this.#buf.set(value, this.#pos)
    this.#pos += value.byteLength
  }

  string (tag: number, value: string): void {
    // Most strings are names of namespaces and peers. For short ASCII strings, copying them here is cheaper than a call into native code.
    const isShortAscii = SHORT_ASCII.test(value)
    const length = isShortAscii ? value.length : Buffer.byteLength(value)
    this.varint(tag, length, length)
    if (isShortAscii) for (let i = 0; i < length; i++) this.#buf[this.#pos + i] = value.charCodeAt(i)
    else this.#buf.write(value, this.#pos, length, 'utf8')
    this.#pos += length
  }

  message<T> (tag: number, type: Writable<T>, message: T): void {
    this.varint(tag, 0)
    // Counted from the start of the frame, which moves if the buffer grows.
    const from = this.#pos - this.#start
    type.write(message, this)
    const length = this.#pos - this.#start - from
    if (length < 0x80) {
      this.#buf[this.#start + from - 1] = length
      return
    }
    const extra = varintSize(length) - 1
    if (this.#pos + extra > this.#buf.length) this.#grow(extra)
    this.#buf.copyWithin(this.#pos - length + extra, this.#pos - length, this.#pos)
    this.#pos = writeVarint(this.#buf, this.#start + from - 1, length) + length
  }

  /** Moves the present frame to a new buffer, with room for `bytes` more. */
  #grow (bytes: number): void {
    const length = this.#pos - this.#start
    const next = Buffer.allocUnsafeSlow(Math.max(SHARED_BYTES, 2 * length, length + bytes + TAIL_BYTES))
    next.set(this.#buf.subarray(this.#start, this.#pos))
    this.#buf = next
    this.#start = 0
    this.#pos = length
  }
}

const sharedWriter = new FrameWriter(NO_BUFFER)
