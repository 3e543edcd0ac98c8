import { CodecError, Reader } from '../../codec.js'

/** Bytes that LevelDB adds to each key in its files: a sequence number, and whether the key is deleted. */
const KEY_SUFFIX = 8

/** Reads the encodings of LevelDB's files. */
export class LevelReader extends Reader {
  /** Reads a number that has 7 bits in each byte, the lowest first. */
  varint (): number {
    for (let value = 0, factor = 1; factor < 2 ** 64; factor *= 128) {
      const byte = this.u8()
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
    throw new CodecError('a number is too long')
  }

  littleEndian (bytes: number): number { return this.raw(bytes).reduceRight((value, byte) => value * 256 + byte, 0) }

  /** Reads a length, and then that many bytes. */
  slice (): Uint8Array { return this.raw(this.varint()) }
}

/** Returns the key that raftmesh wrote, from a key in LevelDB's files. */
export const userKey = (stored: Uint8Array): Uint8Array => stored.subarray(0, -KEY_SUFFIX)
