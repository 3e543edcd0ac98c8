import { CRC_32C } from '../../flipped-bit.js'

/** LevelDB rotates a checksum and adds this number before it stores it. */
const MASK_DELTA = 0xa282ead8

/** Eight tables of 256 entries. Table n has the effect of a byte that n more bytes follow, so one step takes eight bytes. */
const TABLES = new Int32Array(8 * 256)
for (let byte = 0; byte < 256; byte++) {
  let crc = byte
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? CRC_32C : 0)
  TABLES[byte] = crc
}
for (let i = 256; i < TABLES.length; i++) TABLES[i] = (TABLES[i - 256] >>> 8) ^ TABLES[TABLES[i - 256] & 0xff]

/** Returns the CRC-32C of the bytes, in the masked form in which LevelDB stores it. Node has only CRC-32. */
export function levelChecksum (bytes: Uint8Array): number {
  let crc = -1
  let at = 0
  for (; at + 8 <= bytes.length; at += 8) {
    crc = TABLES[0x700 + ((crc ^ bytes[at]) & 0xff)] ^ TABLES[0x600 + (((crc >>> 8) ^ bytes[at + 1]) & 0xff)] ^
      TABLES[0x500 + (((crc >>> 16) ^ bytes[at + 2]) & 0xff)] ^ TABLES[0x400 + ((crc >>> 24) ^ bytes[at + 3])] ^
      TABLES[0x300 + bytes[at + 4]] ^ TABLES[0x200 + bytes[at + 5]] ^ TABLES[0x100 + bytes[at + 6]] ^ TABLES[bytes[at + 7]]
  }
  for (; at < bytes.length; at++) crc = (crc >>> 8) ^ TABLES[(crc ^ bytes[at]) & 0xff]
  return (((~crc >>> 15) | (~crc << 17)) + MASK_DELTA) >>> 0
}

/** Returns the CRC-32C in a stored checksum. */
export function unmask (stored: number): number {
  const rotated = stored - MASK_DELTA
  return (rotated >>> 17) | (rotated << 15)
}
