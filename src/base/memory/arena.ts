import { allocateShared } from '../bytes.js'

const EMPTY = new Uint8Array(0)
const EMPTY_VIEW = new DataView(EMPTY.buffer)
const MIN_BYTES = 512

/**
 * A buffer that is filled from front to back, cleared, and used again.
 *
 * It saves garbage collections and memory. Objects that live for a few seconds reach V8's old generation, which grows to several times its
 * live size before it is collected. And each few MB of new buffers can start a full collection, however soon they die.
 */
export class Arena {
  #bytes = EMPTY
  #view = EMPTY_VIEW
  #used = 0

  /** @param maxKeptBytes - {@link clear} frees a buffer that has grown beyond this size */
  constructor (private readonly maxKeptBytes = Infinity) {}

  /** The buffer. {@link reserve} may replace it, and it is overwritten later, so keep no views of it. */
  get bytes (): Uint8Array { return this.#bytes }
  /** The same buffer, for numbers. */
  get view (): DataView { return this.#view }
  get used (): number { return this.#used }

  /** Reserves `length` bytes at the end, and returns their offset. */
  reserve (length: number): number {
    const offset = this.#used
    if (offset + length > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(MIN_BYTES, 2 * this.#bytes.length, offset + length))
      larger.set(this.#bytes.subarray(0, offset))
      this.#bytes = larger
      this.#view = new DataView(larger.buffer)
    }
    this.#used += length
    return offset
  }

  /** Returns an array to be filled by the caller, whose bytes are not set to 0. It is valid until {@link clear}. */
  allocate (length: number): Uint8Array {
    const offset = this.reserve(length)
    return this.#bytes.subarray(offset, offset + length)
  }

  /** Returns a copy of a part. It may share its buffer with other data; see {@link allocateShared}. */
  copy (offset: number, length: number): Uint8Array {
    const copy = allocateShared(length)
    copy.set(this.#bytes.subarray(offset, offset + length))
    return copy
  }

  /** Adds the contents of another arena. Their offsets stay the same if this one is empty. */
  addAll (other: Arena): void { this.allocate(other.#used).set(other.#bytes.subarray(0, other.#used)) }

  /** Forgets the contents, and keeps the memory. */
  clear (): void {
    this.#used = 0
    if (this.#bytes.length > this.maxKeptBytes) [this.#bytes, this.#view] = [EMPTY, EMPTY_VIEW]
  }
}
