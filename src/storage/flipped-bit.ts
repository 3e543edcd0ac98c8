/** Polynomials of the two checksums, in the reflected form. */
export const CRC_32 = 0xedb88320
export const CRC_32C = 0x82f63b78

/** A disk writes a sector completely or not at all. */
const SECTOR = 512
/**
 * Largest record that is searched for a flipped bit. The checksum of a torn record matches one of its bits by chance, with a probability of
 * bits / 2³². At this size that is one torn write of 8,000.
 */
const MAX_SEARCHED_BYTES = 64 * 1024

/** The part of a file that a checksum covers. */
interface Extent { readonly from: number, readonly end: number }

/** Returns whether two 32-bit numbers differ in exactly one bit. */
export function differInOneBit (a: number, b: number): boolean {
  const difference = a ^ b
  return difference !== 0 && (difference & (difference - 1)) === 0
}

/**
 * Returns whether one flipped bit explains a wrong checksum. This tells damage from a torn write, which lacks whole sectors.
 *
 * @param difference - the stored checksum XOR the computed one. A CRC is linear, so each bit of the data causes a difference of its own
 */
export function hasFlippedBit (file: Uint8Array, extent: Extent, difference: number, polynomial: number): boolean {
  const { from, end } = extent
  if (end - from > MAX_SEARCHED_BYTES) return false
  for (let bit = 0, caused = polynomial | 0; bit < 8 * (end - from); bit++) {
    // A sector that was never written may lack just one bit, if the record has few bytes in it.
    if (caused === (difference | 0)) return !isBlankSector(file, extent, end - 1 - (bit >>> 3))
    caused = (caused >>> 1) ^ (caused & 1 ? polynomial : 0)
  }
  return false
}

/** Returns whether the part of the extent in any one sector consists of zeros, as a power cut may leave it. */
export function hasBlankSector (file: Uint8Array, extent: Extent): boolean {
  for (let at = extent.from - extent.from % SECTOR; at < extent.end; at += SECTOR) if (isBlankSector(file, extent, at)) return true
  return false
}

function isBlankSector (file: Uint8Array, { from, end }: Extent, at: number): boolean {
  const start = at - at % SECTOR
  return file.subarray(Math.max(from, start), Math.min(end, start + SECTOR)).every(byte => byte === 0)
}
