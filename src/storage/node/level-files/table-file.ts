import { open } from 'node:fs/promises'
import { concat, isBefore, keyAfter } from '../../../base/bytes.js'
import { CodecError } from '../../codec.js'
import { levelChecksum } from './checksum.js'
import { LevelReader, userKey } from './level-reader.js'
import { uncompress } from './snappy.js'
import type { ByteRange } from '../../../base/bytes.js'
import type { Table } from './manifest.js'

/** Where a block is in its file, with its trailer. */
interface Handle { readonly offset: number, readonly size: number }
type Read = (handle: Handle) => Promise<Buffer>

/** A block of rows whose checksum is wrong. */
export interface DamagedBlock {
  /** Path of the table file. */
  readonly file: string
  readonly offset: number
  readonly bytes: Uint8Array
  /** The keys that it may have had. */
  readonly range: ByteRange
}

/** The footer has the handles of the list of filters and of the index, and ends with a magic number. */
const FOOTER = 48
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
/** After each block: its kind of compression (1 byte), and a checksum (4) that covers the block and that byte. */
const TRAILER = 5
const CHECKSUM = 4
const SNAPPY = 1

/**
 * Verifies the checksums of a table file, which LevelDB never does. Returns the damaged blocks of rows. Without `withRows`, it reads only
 * the footer, the index and the Bloom filter, about 2 % of the file.
 *
 * @throws CodecError if one of those three is damaged
 */
export async function checkTable (file: string, table: Table, withRows: boolean): Promise<DamagedBlock[]> {
  const handle = await open(file, 'r')
  try {
    const { size } = await handle.stat()
    if (size !== table.size) throw new CodecError(`there are ${size} bytes instead of ${table.size}`)
    const whole = withRows ? await handle.readFile() : undefined
    const read: Read = async ({ offset, size: length }) => {
      if (offset < 0 || offset + length > size) throw new CodecError('a block lies outside of the file')
      return whole?.subarray(offset, offset + length) ?? (await handle.read(Buffer.alloc(length), 0, length, offset)).buffer
    }
    const index = await checkStructure(read, size)
    return withRows ? await checkRows(read, index, file, table) : []
  } finally {
    await handle.close()
  }
}

/** Returns a valid block of `size` bytes without any rows. LevelDB takes a block that ends with four zeros for empty. */
export function emptyBlock (size: number): Uint8Array {
  const block = Buffer.alloc(size)
  block.writeUInt32LE(levelChecksum(block.subarray(0, -CHECKSUM)), size - CHECKSUM)
  return block
}

/** Returns the index, with its trailer. */
async function checkStructure (read: Read, size: number): Promise<Buffer> {
  const verified = async (handle: Handle, what: string): Promise<Buffer> => {
    const block = await read(handle)
    if (!isIntact(block)) throw new CodecError(`the ${what} has a wrong checksum`)
    return block
  }
  const footer = await read({ offset: size - FOOTER, size: FOOTER })
  if (!footer.subarray(-MAGIC.length).equals(MAGIC)) throw new CodecError('the footer cannot be read')
  const reader = new LevelReader(footer)
  const filters = await verified(readHandle(reader), 'list of filters')
  for (const [, filter] of handlesIn(filters)) await verified(filter, 'Bloom filter')
  return await verified(readHandle(reader), 'index')
}

async function checkRows (read: Read, index: Buffer, file: string, { first, last }: Table): Promise<DamagedBlock[]> {
  const damaged: DamagedBlock[] = []
  let gte = first
  // The index has a key for each block that is not before the block's last key, and not after the next block's first.
  for (const [separator, handle] of handlesIn(index)) {
    const limit = userKey(separator)
    const bytes = await read(handle)
    if (!isIntact(bytes)) {
      damaged.push({ file, offset: handle.offset, bytes, range: { gte, lt: keyAfter(isBefore(last, limit) ? last : limit) } })
    }
    gte = limit
  }
  return damaged
}

const isIntact = (block: Buffer): boolean => block.readUInt32LE(block.length - CHECKSUM) === levelChecksum(block.subarray(0, -CHECKSUM))

const readHandle = (reader: LevelReader): Handle => ({ offset: reader.varint(), size: reader.varint() + TRAILER })

/** Returns the entries of a block whose values are handles. Each key is stored without the prefix that it shares with the one before. */
function * handlesIn (block: Buffer): Generator<[key: Uint8Array, handle: Handle]> {
  const stored = block.subarray(0, -TRAILER)
  const contents = block[stored.length] === SNAPPY ? uncompress(stored) : stored
  // The block ends with offsets for a binary search, and their number. Each has 4 bytes.
  const offsets = new LevelReader(contents.subarray(-4)).littleEndian(4)
  let key: Uint8Array = new Uint8Array(0)
  for (const reader = new LevelReader(contents.subarray(0, -4 * (offsets + 1))); reader.left > 0;) {
    const [shared, own, valueLength] = [reader.varint(), reader.varint(), reader.varint()]
    key = concat(key.subarray(0, shared), reader.raw(own))
    yield [key, readHandle(new LevelReader(reader.raw(valueLength)))]
  }
}
