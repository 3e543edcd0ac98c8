/** A segment travels as it is stored, in a snapshot for another member or a backup. That spares both sides the work on each row. */
import { allocateShared, copyOf, equalBytes } from '../../base/bytes.js'
import { CodecError, Reader, Writer } from '../../base/codec.js'
import { free } from '../../base/memory/free.js'
import { filterHash, Footer, separatorOf } from './footer.js'
import { compareParts, endOf, isDeletion, keyEndOf, ROW_HEAD } from './page.js'
import { KEY_BYTES, NO_BYTES, openPart, unpack } from './segment.js'
import type { Steps } from '../../scheduling/steps.js'
import type { PageEntry } from './footer.js'
import type { BuiltSegment } from './segment-builder.js'
import type { Segment, SegmentFacts } from './segment.js'

/** The stored bytes of a segment, and what is needed to open them. */
export interface WholeSegment extends Pick<SegmentFacts, 'first' | 'footerAt' | 'key' | 'last' | 'pages'> { readonly stored: Uint8Array }

/** Maximum size of the rows of a segment that travels whole. */
export const MAX_WHOLE_BYTES = 8 << 20

/** @throws StoreCorruptError if a part is missing */
export function * copySegment (segment: Segment): Steps<WholeSegment> {
  const { facts, footer } = segment
  const stored = allocateShared(facts.bytes)
  for (let number = 0; number <= facts.pages; number++) {
    yield
    const [from, to] = [footer.startOf(number), number < facts.pages ? footer.endOf(number) : facts.bytes]
    const part = segment.sealedPart(number, from, to).subarray(0, to - from)
    // The memory must not show what it held before, if the part is cut short.
    stored.fill(0, from + part.length, to).set(part, from)
  }
  return { ...facts, stored }
}

/** Returns the bytes that come before `stored`. They have the key, so they need the protection of the rows themselves. */
export function encodeSegmentHead ({ key, footerAt, pages, first, last }: WholeSegment): Uint8Array {
  return new Writer().raw(key).u32(footerAt).u32(pages).bytes(first).bytes(last).finish()
}

/** @throws CodecError */
export function decodeWholeSegment (encoded: Uint8Array): WholeSegment {
  const input = new Reader(encoded)
  const [key, footerAt, pages, first, last] = [input.raw(KEY_BYTES), input.u32(), input.u32(), input.bytes(), input.bytes()]
  return { key: copyOf(key), footerAt, pages, first: copyOf(first), last: copyOf(last), stored: input.raw(input.left) }
}

/**
 * Checks all of a segment: its tags, the order of its rows, that it has no deletion, and that its footer is the one of these rows. Its key
 * proves nothing, because that has come with it.
 *
 * @param visit - gets each row. It must keep no view of it
 * @throws CodecError
 */
export function * checkSegment (whole: WholeSegment, visit: (key: Uint8Array, value: Uint8Array) => void): Steps<BuiltSegment> {
  const { key, footerAt, pages, first, last, stored } = whole
  const open = (number: number, from: number, to: number): Uint8Array => openPart(key, number, stored.subarray(from, to))
  const footer = new Footer(open(pages, footerAt, stored.length), pages)
  const [entries, hashes] = [Array.of<PageEntry>(), Array.of<number>()]
  let [rowBytes, before] = [0, NO_BYTES as Uint8Array]
  for (let number = 0; number < pages; number++) {
    yield
    const [end, unpackedBytes] = [footer.endOf(number), footer.unpackedBytesOf(number)]
    if (rowBytes + unpackedBytes > MAX_WHOLE_BYTES) throw new CodecError(`a segment has more than ${MAX_WHOLE_BYTES} bytes of rows`)
    const page = unpack(open(number, footer.startOf(number), end), unpackedBytes)
    const firstKey = page.subarray(ROW_HEAD, keyEndOf(page, 0))
    if (page.length === 0 || (number === 0 && !equalBytes(firstKey, first))) throw mismatch()
    entries.push({ end, unpackedBytes, separator: number === 0 ? NO_BYTES : separatorOf(before, firstKey) })
    for (let row = 0; row < page.length; row = endOf(page, row)) {
      if (row + ROW_HEAD > page.length || isDeletion(page, row) || endOf(page, row) > page.length) throw mismatch()
      const rowKey = page.subarray(row + ROW_HEAD, keyEndOf(page, row))
      if (compareParts(before, 0, before.length, rowKey, 0, rowKey.length) >= 0) throw new CodecError('a segment is out of order')
      hashes.push(filterHash(before = rowKey))
      visit(rowKey, page.subarray(keyEndOf(page, row), endOf(page, row)))
    }
    before = copyOf(before)
    rowBytes += page.length
    free(page)
  }
  const isOwnFooter = entries.at(-1)?.end === footerAt && equalBytes(Footer.encode(entries, hashes), footer.bytes)
  if (!isOwnFooter || !equalBytes(before, last)) throw mismatch()
  const facts = { key, bytes: stored.length, rowBytes, footerAt, pages, rows: hashes.length, deletions: 0, first, last }
  return { facts, stored, ends: [...entries.map(({ end }) => end), stored.length] }
}

const mismatch = (): CodecError => new CodecError('the rows of a segment are not those that it announces')
