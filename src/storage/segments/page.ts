/**
 * A page has rows in the order of their keys. A row is: key length (4 bytes), value length (4), key, value. A deletion is a row without a
 * value. These functions take the offset of a row in its page.
 */
import { readU32, writeU32 } from '../../base/codec.js'

export const ROW_HEAD = 8
/** In the place of the value length. */
const DELETION = 0xffff_ffff

export const keyEndOf = (page: Uint8Array, row: number): number => row + ROW_HEAD + readU32(page, row)

export const isDeletion = (page: Uint8Array, row: number): boolean => readU32(page, row + 4) === DELETION

export const endOf = (page: Uint8Array, row: number): number => keyEndOf(page, row) + (isDeletion(page, row) ? 0 : readU32(page, row + 4))

export function sizeOfRow (key: Uint8Array, value: readonly Uint8Array[] | undefined): number {
  let size = ROW_HEAD + key.length
  if (value !== undefined) for (const part of value) size += part.length
  return size
}

/** Writes a row whose value comes in parts. An undefined value makes a deletion. */
export function writeRow (page: Uint8Array, row: number, key: Uint8Array, value: readonly Uint8Array[] | undefined): void {
  const keyEnd = row + ROW_HEAD + key.length
  let end = keyEnd
  page.set(key, row + ROW_HEAD)
  if (value !== undefined) {
    for (const part of value) {
      page.set(part, end)
      end += part.length
    }
  }
  writeU32(page, row, key.length)
  writeU32(page, row + 4, value === undefined ? DELETION : end - keyEnd)
}

/** Compares parts of two arrays. The views that `Buffer.compare` needs would cost more than the comparison of a short key. */
export function compareParts (a: Uint8Array, aAt: number, aEnd: number, b: Uint8Array, bAt: number, bEnd: number): number {
  for (; aAt < aEnd && bAt < bEnd; aAt++, bAt++) if (a[aAt] !== b[bAt]) return a[aAt] - b[bAt]
  return (aEnd - aAt) - (bEnd - bAt)
}

/** Compares the key of a row with another key. */
export function compareRow (page: Uint8Array, row: number, key: Uint8Array): number {
  return compareParts(page, row + ROW_HEAD, keyEndOf(page, row), key, 0, key.length)
}
