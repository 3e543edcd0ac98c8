import { readVarint, varintEnd } from '../../base/varint.js'
import { MalformedFrameError } from '../../errors.js'

/** The numbers of a message's repeated fields, each with the repeated fields of its elements. */
export interface Lists { readonly [field: number]: Lists }

const VARINT = 0
const FIXED64 = 1
const BYTES = 2
const FIXED32 = 5

/**
 * Refuses a message whose lists have more than `most` elements together. The decoder limits the length of each list, but not of lists
 * within lists. An element of two bytes becomes an object and a view when decoded, so 8 MiB of them would take about 800 MB of memory.
 *
 * @throws MalformedFrameError. Invalid protobuf data is not refused here, because the decoder reports it better.
 */
export function checkLists (bytes: Uint8Array, lists: Lists, most: number): void {
  if (new Counter(bytes, most).count(lists, 0, bytes.length) > most) {
    throw new MalformedFrameError(`the lists of a frame have more than ${most} elements together`)
  }
}

class Counter {
  #at = 0
  #found = 0
  readonly #bytes: Uint8Array
  readonly #most: number

  constructor (bytes: Uint8Array, most: number) {
    this.#bytes = bytes
    this.#most = most
  }

  /** Adds the elements of the message from `from` to `to`. Returns the total so far. */
  count (lists: Lists, from: number, to: number): number {
    this.#at = from
    while (this.#at < to && this.#found <= this.#most) {
      const tag = this.#varint(to)
      const type = tag & 7
      if (type === VARINT) this.#varint(to)
      else if (type === FIXED64) this.#at += 8
      else if (type === FIXED32) this.#at += 4
      else if (type === BYTES) this.#field(lists[tag >>> 3], this.#varint(to), to)
      else this.#at = to
    }
    return this.#found
  }

  #field (inner: Lists | undefined, length: number, to: number): void {
    const end = Math.min(to, this.#at + length)
    if (inner !== undefined) {
      this.#found++
      this.count(inner, this.#at, end)
    }
    this.#at = end
  }

  /** A varint that has no end takes the rest of the message. */
  #varint (to: number): number {
    const start = this.#at
    this.#at = varintEnd(this.#bytes, start, to - start) ?? to
    return readVarint(this.#bytes, start, this.#at)
  }
}
