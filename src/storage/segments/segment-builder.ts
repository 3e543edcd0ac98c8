import { createHmac } from 'node:crypto'
import { constants, zstdCompressSync } from 'node:zlib'
import { allocateShared, copyOf } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { free } from '../../base/memory/free.js'
import { sealAt, TAG_BYTES } from '../../crypto/index.js'
import { filterHash, Footer, separatorOf } from './footer.js'
import { isDeletion, keyEndOf, ROW_HEAD } from './page.js'
import { NO_BYTES } from './segment.js'
import type { Steps } from '../../scheduling/steps.js'
import type { PageEntry } from './footer.js'
import type { SegmentFacts } from './segment.js'

export interface SegmentSizes {
  /** A page ends when its rows have this size. A larger row has a page of its own. */
  readonly pageBytes: number
  /** Maximum size of the rows of a segment. A larger row has a segment of its own. */
  readonly segmentBytes: number
  /** Stored size from which on a segment is a file. */
  readonly fileBytes: number
}

export const SEGMENT_SIZES: SegmentSizes = { pageBytes: 8 << 10, segmentBytes: 4 << 20, fileBytes: 256 << 10 }

/** A page is compressed if it shrinks to this part of its size. */
const PACKED_PART = 4 / 5
/** Smaller pages gain too little for the cost of a call to zstd. */
const MIN_PACKED_BYTES = 512
/** Number of pages that are not tried after one that did not shrink. An attempt costs more than to seal the page. */
const SKIPPED_PAGES = 7
const ZSTD_PARAMS = { [constants.ZSTD_c_compressionLevel]: 1 }
/** Bytes that are hashed without a pause. */
const HASHED_BYTES = 128 << 10

export interface BuiltSegment {
  readonly facts: Omit<SegmentFacts, 'id' | 'isFile'>
  readonly stored: Uint8Array
  /** The end of each page in `stored`, and of the footer. */
  readonly ends: readonly number[]
}

/** Gathers the rows of one segment, which must come in the order of their keys. They are compressed and sealed where they are. */
export class SegmentBuilder {
  /** The caller writes each row into this array, at the offset that {@link reserve} returns. */
  bytes: Uint8Array = NO_BYTES
  rowBytes = 0
  #used = 0
  #pageStart = 0
  #row = 0
  #separator: Uint8Array = NO_BYTES
  #first: Uint8Array = NO_BYTES
  /** The last key of the last page that has ended. */
  #last: Uint8Array = NO_BYTES
  #deletions = 0
  #skips = 0
  readonly #hashes: number[] = []
  readonly #pages: PageEntry[] = []

  constructor (private readonly sizes: SegmentSizes) {}

  fits (size: number): boolean { return this.rowBytes === 0 || this.rowBytes + size <= this.sizes.segmentBytes }

  /** Returns the offset for a row of this size. Call {@link added} when it is written. */
  reserve (size: number): number {
    const { pageBytes } = this.sizes
    if (this.#used - this.#pageStart >= pageBytes || size >= pageBytes) this.#endPage()
    this.rowBytes += size
    return this.#row = this.#take(size)
  }

  added (): void {
    const [{ bytes }, row] = [this, this.#row]
    const [key, keyEnd] = [row + ROW_HEAD, keyEndOf(bytes, row)]
    this.#hashes.push(filterHash(bytes, key, keyEnd))
    if (isDeletion(bytes, row)) this.#deletions++
    if (row === 0) this.#first = bytes.slice(key, keyEnd)
    else if (row === this.#pageStart) this.#separator = separatorOf(this.#last, bytes.subarray(key, keyEnd))
  }

  /**
   * Seals the rows. There must be at least one. The key depends on exactly the bytes that it seals. So a virtual machine that is resumed
   * twice, with the same secret in both copies, never seals two different texts with one key and nonce.
   *
   * @param place - tells the segment from others with the same rows
   */
  * finish (secret: Uint8Array, place: Uint8Array): Steps<BuiltSegment> {
    this.#endPage()
    yield
    const footer = Footer.encode(this.#pages, this.#hashes)
    const footerAt = this.#take(footer.length + TAG_BYTES)
    const stored = this.bytes.subarray(0, this.#used)
    stored.fill(0, -TAG_BYTES).set(footer, footerAt)
    const hmac = createHmac('sha256', secret).update(u64(place.length)).update(place).update(u64(footerAt)).update(u64(this.#pages.length))
    for (let at = 0; at < stored.length; at += HASHED_BYTES) {
      yield
      hmac.update(stored.subarray(at, at + HASHED_BYTES))
    }
    const key = copyOf(hmac.digest())
    const ends = [...this.#pages.map(({ end }) => end), stored.length]
    for (const [number, end] of ends.entries()) {
      yield
      const part = stored.subarray(number === 0 ? 0 : ends[number - 1], end)
      sealAt(key, number, part.subarray(0, -TAG_BYTES), NO_BYTES, () => part)
    }
    const counts = { pages: this.#pages.length, rows: this.#hashes.length, deletions: this.#deletions }
    const facts = { key, bytes: stored.length, rowBytes: this.rowBytes, footerAt, ...counts, first: this.#first, last: this.#last }
    return { facts, stored, ends }
  }

  /** Frees the memory, also that of the built segment. */
  free (): void { free(this.bytes) }

  #endPage (): void {
    const start = this.#pageStart
    if (this.#used === start) return
    this.#last = this.bytes.slice(this.#row + ROW_HEAD, keyEndOf(this.bytes, this.#row))
    const page = this.bytes.subarray(start, this.#used)
    const packed = this.#pack(page)
    const unpackedBytes = packed === undefined ? 0 : page.length
    if (packed !== undefined) {
      this.bytes.set(packed, start)
      this.#used = start + packed.length
    }
    const tagAt = this.#take(TAG_BYTES)
    this.bytes.fill(0, tagAt, this.#pageStart = this.#used)
    this.#pages.push({ end: this.#used, unpackedBytes, separator: this.#separator })
  }

  #pack (page: Uint8Array): Uint8Array | undefined {
    if (page.length < MIN_PACKED_BYTES || this.#skips-- > 0) return undefined
    const packed = zstdCompressSync(page, { params: ZSTD_PARAMS, pledgedSrcSize: page.length })
    if (packed.length <= page.length * PACKED_PART) return packed
    this.#skips = SKIPPED_PAGES
    return undefined
  }

  /** Returns the offset of `size` more bytes. */
  #take (size: number): number {
    const at = this.#used
    this.#used += size
    if (this.#used <= this.bytes.length) return at
    // Few steps, because most segments are either tiny or full. The sixteenth is for the tags and the footer.
    const room = Math.max(this.#used, Math.min(8 * this.#used, this.sizes.segmentBytes))
    const larger = allocateShared(room + (room >>> 4))
    larger.set(this.bytes.subarray(0, at))
    free(this.bytes)
    this.bytes = larger
    return at
  }
}
