import { zstdDecompressSync } from 'node:zlib'
import { asPlainBytes } from '../../base/bytes.js'
import { free } from '../../base/memory/free.js'
import { CodecError } from '../../base/codec.js'
import { openAt } from '../../crypto/index.js'
import { Footer } from './footer.js'
import { compareRow, endOf, isDeletion, keyEndOf } from './page.js'
import type { SharedBudget } from '../../base/memory/shared-budget.js'

/** All that is needed to read a segment. Only the record of its generation has this, because it includes the key. */
export interface SegmentFacts {
  readonly id: number
  readonly isFile: boolean
  readonly key: Uint8Array
  /** Stored size, and size of the rows before compression. */
  readonly bytes: number
  readonly rowBytes: number
  readonly footerAt: number
  readonly pages: number
  /** Number of rows, and of the deletions among them. */
  readonly rows: number
  readonly deletions: number
  readonly first: Uint8Array
  readonly last: Uint8Array
}

/** Where a segment is stored. */
export interface SegmentSource {
  /** Returns part `number`, which is at these offsets. The result is valid until the next read. */
  read: (facts: SegmentFacts, number: number, from: number, to: number) => Uint8Array
  /** See `SegmentFiles.warm`. */
  warm: (facts: SegmentFacts, from: number, to: number) => Promise<void>
  damage: (what: string, cause: unknown) => Error
  readonly cache: SharedBudget<Segment>
}

export const KEY_BYTES = 32
export const NO_BYTES = new Uint8Array(0)
/** The result of a lookup that has found a deletion. */
export const DELETED = Symbol('deleted')
/** A larger page is not kept for the next lookup. */
const MAX_KEPT_PAGE = 16 * 1024

/** @throws CodecError */
export function openPart (key: Uint8Array, number: number, sealed: Uint8Array): Uint8Array {
  try {
    return openAt(key, number, sealed, NO_BYTES)
  } catch {
    throw new CodecError('a page of a segment does not match its tag')
  }
}

/**
 * Decompresses a page, unless `unpackedBytes` is 0.
 *
 * @throws CodecError
 */
export function unpack (opened: Uint8Array, unpackedBytes: number): Uint8Array {
  if (unpackedBytes === 0) return opened
  try {
    // With exactly enough room, zlib would allocate another buffer.
    return asPlainBytes(zstdDecompressSync(opened, { chunkSize: unpackedBytes + 1, maxOutputLength: unpackedBytes }))
  } catch (error) {
    throw new CodecError(`a page of a segment cannot be decompressed (${(error as Error).message})`)
  }
}

/**
 * Sorted rows that never change. A segment consists of pages and a footer. Each of these parts is sealed with AES-256-GCM and the
 * segment's own key, and its number is the nonce. The footer has the number after the last page's.
 */
export class Segment {
  /** Number of lists, views and writers that need it. It is deleted when that falls to 0. */
  users = 0
  /** The vault's epoch when a record first had the key. Undefined until then. */
  epoch: number | undefined
  #footer: Footer | undefined
  /** The page of the last lookup, for keys that are read in order. */
  #recent: { readonly number: number, readonly page: Uint8Array } | undefined

  constructor (readonly facts: SegmentFacts, private readonly source: SegmentSource) {}

  /** @throws StoreCorruptError */
  get footer (): Footer {
    if (this.#footer !== undefined) return this.#footer
    const { pages, footerAt, bytes, rowBytes } = this.facts
    const footer = this.#footer = new Footer(this.#open(pages, footerAt, bytes), pages)
    this.source.cache.set(this, footer.bytes.length + Math.min(rowBytes, MAX_KEPT_PAGE))
    return footer
  }

  /**
   * Returns the value of a key, which the caller owns. Undefined if the segment has no row of it.
   *
   * @param hash - the key's `filterHash`
   * @throws StoreCorruptError
   */
  get (key: Uint8Array, hash: number): Uint8Array | typeof DELETED | undefined {
    const { footer } = this
    if (!footer.mayHave(hash)) return undefined
    const page = this.#recentPage(footer.pageOf(key))
    for (let row = 0; row < page.length; row = endOf(page, row)) {
      const order = compareRow(page, row, key)
      if (order < 0) continue
      if (order > 0) break
      if (isDeletion(page, row)) return DELETED
      const value = page.subarray(keyEndOf(page, row), endOf(page, row))
      return page === this.#recent?.page ? value.slice() : value
    }
    return undefined
  }

  /**
   * Returns a page, which the caller owns.
   *
   * @throws StoreCorruptError
   */
  page (number: number): Uint8Array {
    const { footer } = this
    return unpack(this.#open(number, footer.startOf(number), footer.endOf(number)), footer.unpackedBytesOf(number))
  }

  /** See `SegmentSource.read`. */
  sealedPart (number: number, from: number, to: number): Uint8Array { return this.source.read(this.facts, number, from, to) }

  async warm (from: number, to: number): Promise<void> { await this.source.warm(this.facts, from, Math.min(to, this.facts.bytes)) }

  dropCache (): void {
    this.#footer = this.#recent = undefined
    this.source.cache.set(this, 0)
  }

  #recentPage (number: number): Uint8Array {
    if (this.#recent?.number === number) return this.#recent.page
    const page = this.page(number)
    if (page.length > MAX_KEPT_PAGE) return page
    if (this.#recent !== undefined) free(this.#recent.page)
    this.#recent = { number, page }
    return page
  }

  #open (number: number, from: number, to: number): Uint8Array {
    const sealed = this.sealedPart(number, from, to)
    try {
      return openPart(this.facts.key, number, sealed)
    } catch (error) {
      throw this.source.damage(`a page of segment ${this.facts.id} of its rows does not match its tag`, error)
    }
  }
}
