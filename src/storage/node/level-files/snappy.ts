import { CodecError } from '../../../base/codec.js'
import { LevelReader } from './level-reader.js'

const LITERAL = 0
const SHORT_COPY = 1
/** A literal with this number or a higher one in its tag has its length in the next 1 to 4 bytes. */
const LONG_LITERAL = 60

/**
 * Decompresses a block in Snappy's format: its length, and then literal bytes and copies of earlier output. Verify its checksum first.
 *
 * @throws CodecError
 */
export function uncompress (compressed: Uint8Array): Uint8Array {
  const reader = new LevelReader(compressed)
  const out = new Uint8Array(reader.varint())
  let at = 0
  while (reader.left > 0) {
    const tag = reader.u8()
    const [kind, number] = [tag & 3, tag >>> 2]
    if (kind === LITERAL) {
      const literal = reader.raw(1 + (number < LONG_LITERAL ? number : reader.littleEndian(number - LONG_LITERAL + 1)))
      if (at + literal.length <= out.length) out.set(literal, at)
      at += literal.length
      continue
    }
    const length = kind === SHORT_COPY ? 4 + (number & 7) : 1 + number
    const distance = kind === SHORT_COPY ? (number >>> 3) * 256 + reader.u8() : reader.littleEndian(2 * (kind - 1))
    // Byte by byte, because a copy may overlap its own output.
    for (const end = at + length; at < end; at++) out[at] = out[at - distance]
  }
  if (at !== out.length) throw new CodecError('a compressed block has the wrong length')
  return out
}
