/**
 * Varints (LEB128): an integer of 0 or more with 7 bits in each byte, the lowest first. The high bit is set in all bytes but the last.
 *
 * Large values are multiplied and divided, because JavaScript's shifts have 32 bits.
 */

/** Size of the longest varint of 64 bits. */
export const MAX_VARINT_BYTES = 10

/** Returns the number of bytes that {@link writeVarint} writes for a safe integer of 0 or more. */
export function varintSize (value: number): number {
  let size = 1
  for (; value > 0x7fff_ffff; value = Math.floor(value / 0x80)) size++
  for (; value >= 0x80; value >>>= 7) size++
  return size
}

/** Writes a safe integer of 0 or more at `offset`. Returns the offset after it. */
export function writeVarint (out: Uint8Array, offset: number, value: number): number {
  for (; value > 0x7fff_ffff; value = Math.floor(value / 0x80)) out[offset++] = (value % 0x80) | 0x80
  for (; value >= 0x80; value >>>= 7) out[offset++] = (value & 0x7f) | 0x80
  out[offset++] = value
  return offset
}

/** Returns the offset after the varint that begins at `start`. Undefined if it is longer than `maxBytes`, or if the bytes end before it. */
export function varintEnd (bytes: Uint8Array, start: number, maxBytes: number): number | undefined {
  const limit = Math.min(bytes.length, start + maxBytes)
  for (let at = start; at < limit; at++) if (bytes[at] < 0x80) return at + 1
  return undefined
}

/** Returns the value of the varint from `start` to `end` (see {@link varintEnd}). The caller checks that it is a safe integer. */
export function readVarint (bytes: Uint8Array, start: number, end: number): number {
  let value = 0
  for (let at = end - 1; at >= start; at--) value = value * 0x80 + (bytes[at] & 0x7f)
  return value
}

/** Returns whether a varint is longer than its value needs, such as 0x80 0x00. Our formats refuse it, so that a value has one encoding. */
export const isPaddedVarint = (bytes: Uint8Array, start: number, end: number): boolean => end - start > 1 && bytes[end - 1] === 0
