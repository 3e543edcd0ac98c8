import { open } from 'node:fs/promises'
import { concat, isBefore, keyAfter } from '../../../base/bytes.js'
import { CodecError } from '../../../base/codec.js'
import { isUnreadable } from '../../directory/disk-errors.js'
import { levelChecksum } from './checksum.js'
import { LevelReader, userKey } from './level-reader.js'
import { uncompress } from './snappy.js'
import type { ByteRange } from '../../../base/bytes.js'
import type { Table } from './manifest.js'

/** Where a block is in its file, with its trailer. */
interface Handle { readonly offset: number, readonly size: number }
type Read = (handle: Handle) => Promise<Buffer>

/** A block of rows whose checksum is wrong, or that cannot be read. */
export interface DamagedBlock {
  /** Path of the table file. */
  readonly file: string
  readonly offset: number
  readonly bytes: Uint8Array
  /** The keys that it may have had. */
  readonly range: ByteRange
  /** Only if the disk cannot read a part of the file: the file, with zeros in place of that part. */
  readonly readable?: Buffer
}

/** The footer has the handles of the list of filters and of the index, and ends with a magic number. */
const FOOTER = 48
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
/** After each block: its kind of compression (1 byte), and a checksum (4) that covers the block and that byte. */
const TRAILER = 5
/** Bytes that the operating system reads or fails to read together. */
const PAGE = 4096
const CHECKSUM = 4
const SNAPPY = 1
/** The first byte behind the key of an entry that deletes it. */
const DELETION = 0

/**
 * Verifies the checksums of a table file, which LevelDB never does. Returns the damaged blocks of rows.
 *
 * @throws CodecError if the footer, the index or the Bloom filter is damaged
 */
export async function checkTable (file: string, table: Table): Promise<DamagedBlock[]> {
  const { bytes, unreadableAt } = await readTable(file)
  const unreadable = (): CodecError => new CodecError(`the disk cannot read the sector at offset ${unreadableAt}`)
  if (bytes.length !== table.size) throw new CodecError(`there are ${bytes.length} bytes instead of ${table.size}`)
  const read = withinFile(async ({ offset, size }) => bytes.subarray(offset, offset + size), bytes.length)
  const index = await checkStructure(read, bytes.length).catch((error: unknown) => {
    throw error instanceof CodecError && unreadableAt !== undefined ? unreadable() : error
  })
  const damaged = await checkRows(read, index, file, table)
  if (unreadableAt === undefined) return damaged
  if (damaged.length === 0) throw unreadable()
  return damaged.map(block => ({ ...block, readable: bytes }))
}

/** Reads a file, with zeros in place of the pages that the disk cannot read. LevelDB maps its tables, and would end the process there. */
async function readTable (file: string): Promise<{ bytes: Buffer, unreadableAt?: number }> {
  const handle = await open(file, 'r')
  try {
    const whole = await handle.readFile().catch((error: unknown) => { if (!isUnreadable(error)) throw error })
    if (whole !== undefined) return { bytes: whole }
    const bytes = Buffer.alloc((await handle.stat()).size)
    let unreadableAt: number | undefined
    for (let at = 0; at < bytes.length; at += PAGE) {
      await handle.read(bytes, at, Math.min(PAGE, bytes.length - at), at).catch((error: unknown) => {
        if (!isUnreadable(error)) throw error
        unreadableAt ??= at
      })
    }
    return { bytes, unreadableAt }
  } finally {
    await handle.close()
  }
}

/** An entry of a table file. `value`: undefined if it deletes its key. `count`: number of points that lie in it. */
export interface SampledEntry { readonly key: Uint8Array, readonly value: Uint8Array | undefined, readonly count: number }

/**
 * Returns the entries at some points of a table file. A point is a part of the file's size, from 0 to 1, and they must be in order. It
 * returns nothing of a file that LevelDB has deleted, or of a damaged block: the scrub takes care of those.
 */
export async function * sampleTable (file: string, points: readonly number[]): AsyncGenerator<SampledEntry> {
  const handle = await open(file, 'r').catch((error: NodeJS.ErrnoException) => { if (error.code !== 'ENOENT') throw error })
  if (handle === undefined) return
  try {
    const read: Read = async ({ offset, size }) => (await handle.read(Buffer.alloc(size), 0, size, offset)).buffer
    const { size } = await handle.stat()
    const blocks = [...handlesIn(await checkStructure(withinFile(read, size), size))].map(([, block]) => block)
    const end = blocks.reduce((sum, block) => sum + block.size, 0)
    for (const block of blocks) {
      const own = points.map(point => (point * end - block.offset) / block.size).filter(part => part >= 0 && part < 1)
      if (own.length === 0) continue
      const bytes = await read(block)
      if (isIntact(bytes)) yield * sampleBlock(bytes, own)
    }
  } catch (error) {
    if (!(error instanceof CodecError)) throw error
  } finally {
    await handle.close()
  }
}

function * sampleBlock (block: Buffer, points: readonly number[]): Generator<SampledEntry> {
  const entries = [...entriesIn(block)]
  const total = entries.reduce((sum, [key, value]) => sum + key.length + value.length, 0)
  let from = 0
  for (const [stored, value] of entries) {
    const to = from + stored.length + value.length
    const count = points.filter(point => point * total >= from && point * total < to).length
    const key = userKey(stored)
    if (count > 0) yield { key, value: stored[key.length] === DELETION ? undefined : value, count }
    from = to
  }
}

const withinFile = (read: Read, fileSize: number): Read => async handle => {
  if (handle.offset < 0 || handle.offset + handle.size > fileSize) throw new CodecError('a block lies outside of the file')
  return await read(handle)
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

/** Returns the entries of a block whose values are handles. */
function * handlesIn (block: Buffer): Generator<[key: Uint8Array, handle: Handle]> {
  for (const [key, value] of entriesIn(block)) yield [key, readHandle(new LevelReader(value))]
}

/** Returns the entries of a block. Each key is stored without the prefix that it shares with the one before. */
function * entriesIn (block: Buffer): Generator<[key: Uint8Array, value: Uint8Array]> {
  const stored = block.subarray(0, -TRAILER)
  const contents = block[stored.length] === SNAPPY ? uncompress(stored) : stored
  // The block ends with offsets for a binary search, and their number. Each has 4 bytes.
  const offsets = new LevelReader(contents.subarray(-4)).littleEndian(4)
  let key: Uint8Array = new Uint8Array(0)
  for (const reader = new LevelReader(contents.subarray(0, -4 * (offsets + 1))); reader.left > 0;) {
    const [shared, own, valueLength] = [reader.varint(), reader.varint(), reader.varint()]
    key = concat(key.subarray(0, shared), reader.raw(own))
    yield [key, reader.raw(valueLength)]
  }
}
