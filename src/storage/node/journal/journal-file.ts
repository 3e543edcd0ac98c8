import { randomInt } from 'node:crypto'
import { constants, readSync, write } from 'node:fs'
import { open } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { readU32, readU64, writeU32, writeU64 } from '../../../base/codec.js'
import { holdOpen, syncFileData } from '../../../base/file-handles.js'
import { CRC_32, differInOneBit, hasFlippedBit } from '../../flipped-bit.js'
import { keepOwner } from '../../directory/folder-owner.js'
import type { FileHandle } from 'node:fs/promises'
import type { Arena } from '../../../base/memory/arena.js'

/** Checksum, format, life, oldest life that is needed, number of the first record, salt. */
export const FILE_HEADER = 40
const FORMAT = 1

/**
 * Whether a write with O_DSYNC is durable, which saves a second call. On macOS, it stays in the drive's cache, and only Node's sync
 * functions flush that. Windows has no such flag.
 */
const writesSync = (): boolean => process.platform === 'linux'

/** How much a file grows at a time, in bytes. */
const LEAST_GROWTH = 64 * 1024
const MOST_GROWTH = 1024 * 1024
/** A record of this size gets no zeros behind it. They would double the bytes that are written, and save only a few syncs of the size. */
const LARGE_RECORD = MOST_GROWTH / 4

/**
 * A file of the journal. It grows in steps, filled with zeros, and later it is used again. So most writes replace bytes that the file has
 * already, and a sync need not wait until the file system has recorded a new size.
 */
export class JournalFile {
  /** Number of this use of the file, counted over all files. 0 if it has none. */
  life = 0
  /** The oldest life that was needed when this one began. */
  oldest = 0
  /** Number of the first record of this life. */
  firstRecord = 0
  /** Start value of the checksums of this life. It is random, so that no client can write a value that looks like a record. */
  salt = 0
  /** Where the next record goes. */
  end = FILE_HEADER
  /** Bytes of the operations that are the newest of their key. */
  live = 0
  /** Whether one bit of the header has changed. Any other unreadable header counts as a first write that a crash interrupted. */
  hasFlippedHeader = false
  #size = 0
  readonly close: () => Promise<void>

  private constructor (readonly number: number, private readonly handle: FileHandle, private readonly buffers: Arena) {
    this.close = holdOpen(handle)
  }

  /** @param buffers - memory for the record that is being written. Files can share it, if only one of them is written at a time */
  static async open (path: string, number: number, buffers: Arena): Promise<JournalFile> {
    const handle = await open(path, constants.O_RDWR | constants.O_CREAT | (writesSync() ? constants.O_DSYNC : 0), 0o600)
    const file = new JournalFile(number, handle, buffers)
    try {
      await keepOwner(path)
      await file.#readHeader()
      return file
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /** Size of the file on disk. */
  get size (): number { return this.#size }

  /** Begins a new life. The header is written with the first record. */
  begin ({ life, oldest, firstRecord }: Pick<JournalFile, 'life' | 'oldest' | 'firstRecord'>): void {
    this.life = life
    this.oldest = oldest
    this.firstRecord = firstRecord
    this.salt = randomInt(2 ** 32)
    this.end = FILE_HEADER
    this.live = 0
  }

  /**
   * Writes a record of `size` bytes and syncs it. `fill` puts it into the buffer, from `at` on. The same write has the header, if this is
   * the first record, and zeros, if the file must grow.
   */
  async append (size: number, fill: (buffer: Uint8Array, at: number) => void): Promise<void> {
    const isFirst = this.end === FILE_HEADER
    const [from, at] = isFirst ? [0, FILE_HEADER] : [this.end, 0]
    const isPadded = from + at + size > this.#size && size < LARGE_RECORD
    const growth = isPadded ? Math.min(MOST_GROWTH, Math.max(LEAST_GROWTH, this.#size)) : 0
    const buffer = this.buffers.allocate(at + size + growth)
    if (isFirst) this.#writeHeader(buffer)
    fill(buffer, at)
    buffer.fill(0, at + size)
    for (let done = 0; done < buffer.length;) done += await this.#write(buffer, done, from + done)
    this.buffers.clear()
    if (!writesSync()) await this.#sync()
    this.#size = Math.max(this.#size, from + buffer.length)
    this.end += size
  }

  /** Writes bytes that the file has already, and syncs the whole file. */
  async writeAgain (bytes: Uint8Array, at: number): Promise<void> {
    for (let done = 0; done < bytes.length;) done += await this.#write(bytes, done, at + done)
    await this.#sync()
  }

  /** Reads the whole file. */
  async read (): Promise<Uint8Array> {
    const bytes = new Uint8Array(this.#size)
    for (let at = 0; at < this.#size;) {
      const { bytesRead } = await this.handle.read(bytes, at, this.#size - at, at)
      if (bytesRead === 0) return bytes.subarray(0, at)
      at += bytesRead
    }
    return bytes
  }

  /** Reads a part of the file synchronously. */
  readPart (offset: number, size: number): Uint8Array {
    const bytes = new Uint8Array(size)
    return bytes.subarray(0, readSync(this.handle.fd, bytes, 0, size, offset))
  }

  /** Returns whether the file is open, but has no name any more. */
  async isDeleted (): Promise<boolean> { return this.handle.fd !== -1 && (await this.handle.stat()).nlink === 0 }

  async #sync (): Promise<void> { await syncFileData(this.handle) }

  async #readHeader (): Promise<void> {
    this.#size = (await this.handle.stat()).size
    const header = new Uint8Array(FILE_HEADER)
    if ((await this.handle.read(header, 0, FILE_HEADER, 0)).bytesRead < FILE_HEADER) return
    const [stored, computed] = [readU32(header, 0), crc32(header.subarray(4))]
    this.hasFlippedHeader =
      differInOneBit(stored, computed) || hasFlippedBit(header, { from: 4, end: FILE_HEADER }, stored ^ computed, CRC_32)
    if (stored !== computed || readU32(header, 4) !== FORMAT) return
    this.life = readU64(header, 8)
    this.oldest = readU64(header, 16)
    this.firstRecord = readU64(header, 24)
    this.salt = readU32(header, 32)
  }

  #writeHeader (out: Uint8Array): void {
    out.fill(0, 0, FILE_HEADER)
    writeU32(out, 4, FORMAT)
    writeU64(out, 8, this.life)
    writeU64(out, 16, this.oldest)
    writeU64(out, 24, this.firstRecord)
    writeU32(out, 32, this.salt)
    writeU32(out, 0, crc32(out.subarray(4, FILE_HEADER)))
  }

  #write (buffer: Uint8Array, offset: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      write(this.handle.fd, buffer, offset, buffer.length - offset, position, (error, written) => {
        if (error === null) resolve(written)
        else reject(error)
      })
    })
  }
}
