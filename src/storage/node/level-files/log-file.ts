import { concat, concatAll } from '../../../base/bytes.js'
import { CodecError } from '../../../base/codec.js'
import { CRC_32C, differInOneBit, hasBlankSector, hasFlippedBit } from '../../flipped-bit.js'
import { levelChecksum, unmask } from './checksum.js'

/** A record is split into fragments, so that none crosses the end of a block. */
const BLOCK = 32 * 1024
/** Before each fragment: checksum (4 bytes), length (2), type (1). The checksum covers the type and the data. */
const HEADER = 7
const LENGTH_OFFSET = 4
const TYPE_OFFSET = 6
const [FULL, FIRST, MIDDLE, LAST] = [1, 2, 3, 4]

/**
 * Returns the records of a file in LevelDB's log format, which the `.log` files and the MANIFEST have. LevelDB itself skips a damaged
 * record of a `.log` file, and the rest of its block, without an error.
 *
 * @param mayBeTorn - whether a crash may have interrupted a write. The records end before such a write
 * @param onHole - called if intact records follow that write
 * @throws CodecError if a record is damaged
 */
export function * readLogFile (file: Buffer, mayBeTorn: boolean, onHole?: () => void): Generator<Uint8Array> {
  let fragments: Uint8Array[] = []
  for (let at = 0; at < file.length;) {
    const room = BLOCK - at % BLOCK
    if (room < HEADER) {
      at += room
      continue
    }
    const length = at + HEADER <= file.length ? file.readUInt16LE(at + LENGTH_OFFSET) : undefined
    if (length === undefined || !isIntact(file, at, length)) {
      const isInterrupted = mayBeTorn && (length === undefined || isTorn(file, at, length))
      if (!isInterrupted) throw new CodecError(`the record at offset ${at} cannot be read`)
      if (onHole !== undefined && hasRecordAfter(file, at)) onHole()
      return
    }
    const type = file[at + TYPE_OFFSET]
    fragments.push(file.subarray(at + HEADER, at + HEADER + length))
    at += HEADER + length
    if (type !== FULL && type !== LAST) continue
    yield fragments.length === 1 ? fragments[0] : concat(...fragments)
    fragments = []
  }
}

/** Returns a file in LevelDB's log format that has these records. */
export function writeLogFile (records: Iterable<Uint8Array>): Uint8Array {
  const parts: Uint8Array[] = []
  let size = 0
  for (const record of records) {
    for (let at = 0, isFirst = true; isFirst || at < record.length; isFirst = false) {
      const padding = BLOCK - size % BLOCK < HEADER ? BLOCK - size % BLOCK : 0
      const data = record.subarray(at, at += BLOCK - (size + padding) % BLOCK - HEADER)
      const isLast = at >= record.length
      const fragment = Buffer.concat([new Uint8Array(HEADER), data])
      fragment.writeUInt16LE(data.length, LENGTH_OFFSET)
      fragment[TYPE_OFFSET] = isFirst ? isLast ? FULL : FIRST : isLast ? LAST : MIDDLE
      fragment.writeUInt32LE(levelChecksum(fragment.subarray(TYPE_OFFSET)))
      parts.push(new Uint8Array(padding), fragment)
      size += padding + fragment.length
    }
  }
  return concatAll(parts)
}

/** Returns whether a record begins after the unreadable one at `from`. Further parts of that one do not count. */
function hasRecordAfter (file: Buffer, from: number): boolean {
  for (let at = from + 1; at + HEADER <= file.length; at++) {
    const [type, length] = [file[at + TYPE_OFFSET], file.readUInt16LE(at + LENGTH_OFFSET)]
    if (type < FULL || type > LAST || at % BLOCK + HEADER + length > BLOCK || !isIntact(file, at, length)) continue
    if (type === FULL || type === FIRST) return true
    at += HEADER + length - 1
  }
  return false
}

function isIntact (file: Buffer, at: number, length: number): boolean {
  const end = at + HEADER + length
  return end <= file.length && file.readUInt32LE(at) === levelChecksum(file.subarray(at + TYPE_OFFSET, end))
}

/** Returns whether a crash explains an unreadable fragment: the file ends within it, or one of its sectors was never written. */
function isTorn (file: Buffer, at: number, length: number): boolean {
  if (at % BLOCK + HEADER + length > BLOCK) return false
  const end = at + HEADER + length
  for (let bit = 0; bit < 16; bit++) if (isIntact(file, at, length ^ (1 << bit))) return false
  if (end > file.length) return true
  const from = at + TYPE_OFFSET
  const [stored, computed] = [file.readUInt32LE(at), levelChecksum(file.subarray(from, end))]
  if (differInOneBit(stored, computed) || hasFlippedBit(file, { from, end }, unmask(stored) ^ unmask(computed), CRC_32C)) return false
  return hasBlankSector(file, { from: at, end })
}
