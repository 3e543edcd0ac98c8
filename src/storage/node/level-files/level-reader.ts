import { MAX_VARINT_BYTES, readVarint, varintEnd } from '../../../base/varint.js'
import { CodecError, Reader } from '../../../base/codec.js'

/** Bytes that LevelDB adds to each key in its files: a sequence number, and whether the key is deleted. */
export const KEY_SUFFIX = 8

/** Reads the encodings of LevelDB's files. */
export class LevelReader extends Reader {
  varint (): number {
    const start = this.source.length - this.left
    const end = varintEnd(this.source, start, MAX_VARINT_BYTES)
    if (end === undefined) throw new CodecError(this.left < MAX_VARINT_BYTES ? 'a number is cut short' : 'a number is too long')
    this.skip(end - start)
    return readVarint(this.source, start, end)
  }

  littleEndian (bytes: number): number { return this.raw(bytes).reduceRight((value, byte) => value * 256 + byte, 0) }

  /** Reads a length, and then that many bytes. */
  slice (): Uint8Array { return this.raw(this.varint()) }
}

/** Returns the key that raftmesh wrote, from a key in LevelDB's files. */
export const userKey = (stored: Uint8Array): Uint8Array => stored.subarray(0, -KEY_SUFFIX)
