import { Uint8ArrayList } from 'uint8arraylist'
import { isBytes } from '../../base/realms.js'
import { isPaddedVarint, readVarint, varintEnd, varintSize, writeVarint } from '../../base/varint.js'
import { allocateShared, asPlainBytes, concatShared } from '../../base/bytes.js'
import { MalformedFrameError } from '../../errors.js'
import { freeIfMarked, isWorthFreeing, markFreeable, markViewFreeable } from '../../base/memory/free.js'

/** Default for the maximum size of a frame. Large enough for a log entry with the largest command, which has 4 MiB. */
export const DEFAULT_MAX_FRAME_BYTES = 8 * 1024 * 1024

/**
 * Size up to which messages are gathered into one frame and one send. A larger message travels alone. The receiver can then keep it without
 * a copy, and work on it while the next one is on its way.
 */
export const GATHERED_FRAME_BYTES = 256 * 1024

/** Size from which copying a frame costs more than the queues that a list has to pass. */
export const LARGE_FRAME_BYTES = 12 * 1024

// 4 bytes can encode lengths up to 2^28 - 1, which is more than any frame may have.
const MAX_PREFIX_BYTES = 4

/** Reads the length of a frame that begins at `start`. Returns undefined if a part of the length is missing. */
function decodeLength (bytes: Uint8Array, start: number): number | undefined {
  const end = varintEnd(bytes, start, MAX_PREFIX_BYTES)
  if (end === undefined) {
    if (bytes.byteLength - start < MAX_PREFIX_BYTES) return undefined
    throw new MalformedFrameError(`a frame length is longer than ${MAX_PREFIX_BYTES} bytes: the peer sent a broken frame`)
  }
  if (isPaddedVarint(bytes, start, end)) {
    throw new MalformedFrameError('a frame length is not in its shortest form: the peer sent a broken frame')
  }
  return readVarint(bytes, start, end)
}

/** The buffers in which a decoder has joined the parts of large frames. */
const joined = new WeakSet<ArrayBufferLike>()
/** Those of them that hold a single frame, and no part of the next one. */
const singleFrames = new WeakSet<ArrayBufferLike>()

/**
 * Returns whether a large part of a decoded frame may be overwritten with its plain text. A transport may still use the memory of frames
 * that were not joined. And the part must fill most of its buffer, so that a kept view of it keeps no plain text of another key.
 */
export function isOwnedPart ({ length, buffer }: Uint8Array): boolean {
  return length >= LARGE_FRAME_BYTES && 2 * length > buffer.byteLength && joined.has(buffer)
}

/**
 * Returns a part of a decoded frame that the caller can keep, marked as freeable. It is a copy, unless the frame is alone in a buffer of
 * the decoder. The caller must keep no other view of that frame.
 */
export function takePart (part: Uint8Array): Uint8Array {
  return isOwnedPart(part) && singleFrames.has(part.buffer) ? markViewFreeable(part) : markFreeable(part.slice())
}

/** Splits the data of a stream into frames. A frame that is too long is refused as soon as its length has been read. */
export class FrameDecoder {
  /** The beginning of a frame whose end has not arrived. Joining the parts at every read would take quadratic time. */
  #parts: Uint8Array[] = []
  #held = 0
  /** Number of bytes that the parts must have before they are worth another look. */
  #needed = 0

  /** Number of bytes read of a frame that is not complete. */
  get held (): number { return this.#held }

  constructor (readonly maxFrameBytes: number) {}

  /**
   * Returns the frames that `data` completes, without empty ones. They may be views of `data`, so copy what must be kept. Throws
   * MalformedFrameError. The decoder cannot be used after that.
   */
  * decode (data: Uint8Array | Uint8ArrayList): Generator<Uint8Array> {
    const bytes = this.#withIncomplete(data)
    if (bytes === undefined) return
    let at = 0
    while (at < bytes.byteLength) {
      const length = decodeLength(bytes, at)
      if (length === undefined) {
        this.#keep(bytes, at, 1)
        return
      }
      if (length > this.maxFrameBytes) {
        throw new MalformedFrameError(
          `a frame is longer than the limit of ${this.maxFrameBytes} bytes: use the same limits.frameBytes on all nodes`)
      }
      const start = at + varintSize(length)
      const end = start + length
      if (end > bytes.byteLength) {
        this.#keep(bytes, at, end - bytes.byteLength)
        return
      }
      if (at === 0 && end === bytes.byteLength && length >= LARGE_FRAME_BYTES && joined.has(bytes.buffer)) singleFrames.add(bytes.buffer)
      at = end
      if (length > 0) yield bytes.subarray(start, end)
    }
  }

  /** Returns `data` after what was kept before. Returns undefined if the frame is still incomplete. */
  #withIncomplete (data: Uint8Array | Uint8ArrayList): Uint8Array | undefined {
    if (data.byteLength === 0) return undefined
    // libp2p still uses the arrays of a list. New views of them are never freed.
    if (this.#held === 0) return asPlainBytes(isBytes(data) ? data : data.subarray().subarray())
    if (isBytes(data)) this.#parts.push(data)
    else for (const part of data) this.#parts.push(part.subarray())
    this.#held += data.byteLength
    if (this.#held < this.#needed) return undefined
    const bytes = concatShared(this.#parts)
    if (isWorthFreeing(bytes)) joined.add(bytes.buffer)
    for (const part of this.#parts) freeIfMarked(part)
    this.#parts = []
    this.#held = 0
    return bytes
  }

  #keep (bytes: Uint8Array, at: number, missing: number): void {
    // A view is never freed, which protects the frames before `at`.
    this.#parts = [at === 0 ? bytes : bytes.subarray(at)]
    this.#held = bytes.byteLength - at
    this.#needed = this.#held + missing
  }
}

/** Joins frames and their lengths into one array, because a stream's cost is per send. */
export function joinFrames (frames: readonly Uint8Array[]): Uint8Array {
  let size = 0
  for (const f of frames) size += varintSize(f.byteLength) + f.byteLength
  const out = allocateShared(size)
  let at = 0
  for (const f of frames) {
    at = writeVarint(out, at, f.byteLength)
    out.set(f, at)
    at += f.byteLength
  }
  return out
}

/**
 * Returns the data to send for these frames. A single large frame becomes a list, which yamux and noise pass on without a copy. They would
 * copy an array three times.
 */
export function packFrames (frames: readonly Uint8Array[]): Uint8Array | Uint8ArrayList {
  const [frame] = frames
  if (frames.length !== 1 || frame.byteLength < LARGE_FRAME_BYTES) return joinFrames(frames)
  const prefix = allocateShared(varintSize(frame.byteLength))
  writeVarint(prefix, 0, frame.byteLength)
  return new Uint8ArrayList(prefix, frame)
}
