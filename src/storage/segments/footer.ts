import { binarySearch } from '../../base/binary-search.js'
import { readU32, writeU32 } from '../../base/codec.js'
import { compareParts } from './page.js'

/** A page as the footer lists it. */
export interface PageEntry {
  /** Offset after its tag in the segment. */
  readonly end: number
  /** Its size before compression, or 0 if it is not compressed. */
  readonly unpackedBytes: number
  /** A key that is above all keys of earlier pages, and not above the first of this one. */
  readonly separator: Uint8Array
}

const ENTRY_BYTES = 12
/** A key sets one bit in each word of one block of the filter. With 12 bits for each key, about one absent key in 200 passes. */
const BLOCK_BYTES = 32
const WORD_BYTES = 4
const FILTER_BITS_PER_KEY = 12

const remix = (hash: number): number => Math.imul(hash ^ (hash >>> 15), 0x9e3779b1)

/** Returns the hash of a key for the filter. It is part of the data format. */
export function filterHash (bytes: Uint8Array, at = 0, end = bytes.length): number {
  let hash = 0x811c9dc5
  for (; at < end; at++) hash = Math.imul(hash ^ bytes[at], 0x01000193)
  return remix(hash)
}

/** Returns the shortest beginning of a page's first key that is above the last key before it. */
export function separatorOf (before: Uint8Array, first: Uint8Array): Uint8Array {
  let same = 0
  while (same < before.length && before[same] === first[same]) same++
  return first.slice(0, same + 1)
}

/**
 * The index and the Bloom filter of a segment. It has three numbers of 4 bytes for each page: its end, its size before compression, and
 * the end of its separator. The separators follow, and the filter takes the rest.
 */
export class Footer {
  readonly #filterAt: number
  readonly #blocks: number

  constructor (readonly bytes: Uint8Array, readonly pages: number) {
    this.#filterAt = this.#separatorEnd(pages - 1)
    this.#blocks = (bytes.length - this.#filterAt) / BLOCK_BYTES
  }

  /** @param hashes - the {@link filterHash} of each key */
  static encode (pages: readonly PageEntry[], hashes: readonly number[]): Uint8Array {
    const filterBytes = Math.ceil(hashes.length * FILTER_BITS_PER_KEY / 8 / BLOCK_BYTES) * BLOCK_BYTES
    let at = pages.length * ENTRY_BYTES
    const bytes = new Uint8Array(pages.reduce((sum, { separator }) => sum + separator.length, at + filterBytes))
    for (const [number, { end, unpackedBytes, separator }] of pages.entries()) {
      bytes.set(separator, at)
      writeU32(bytes, number * ENTRY_BYTES, end)
      writeU32(bytes, number * ENTRY_BYTES + 4, unpackedBytes)
      writeU32(bytes, number * ENTRY_BYTES + 8, at += separator.length)
    }
    const footer = new Footer(bytes, pages.length)
    for (const hash of hashes) footer.#add(hash)
    return bytes
  }

  startOf (page: number): number { return page === 0 ? 0 : this.endOf(page - 1) }

  endOf (page: number): number { return readU32(this.bytes, page * ENTRY_BYTES) }

  unpackedBytesOf (page: number): number { return readU32(this.bytes, page * ENTRY_BYTES + 4) }

  /** Returns the number of the only page that may have this key. */
  pageOf (key: Uint8Array): number {
    return binarySearch(1, this.pages, page => {
      return compareParts(this.bytes, this.#separatorEnd(page - 1), this.#separatorEnd(page), key, 0, key.length) <= 0
    }) - 1
  }

  /** Returns false if the segment certainly lacks the key of this {@link filterHash}. */
  mayHave (hash: number): boolean {
    for (let word = this.#blockOf(hash), end = word + BLOCK_BYTES; word < end; word += WORD_BYTES) {
      hash = remix(hash)
      if ((this.bytes[word + (hash >>> 30)] & (1 << (hash >>> 27 & 7))) === 0) return false
    }
    return true
  }

  #add (hash: number): void {
    for (let word = this.#blockOf(hash), end = word + BLOCK_BYTES; word < end; word += WORD_BYTES) {
      hash = remix(hash)
      this.bytes[word + (hash >>> 30)] |= 1 << (hash >>> 27 & 7)
    }
  }

  #blockOf (hash: number): number { return this.#filterAt + (hash >>> 8) % this.#blocks * BLOCK_BYTES }

  #separatorEnd (page: number): number { return readU32(this.bytes, page * ENTRY_BYTES + 8) }
}
