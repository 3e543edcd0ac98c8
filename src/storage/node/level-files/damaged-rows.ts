import { writeFileSync } from 'node:fs'
import { link, open, readdir, readFile, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { byteString, isBefore, utf8Bytes } from '../../../base/bytes.js'
import { CodecError, Reader, withChecksum, verifyChecksum, Writer } from '../../../base/codec.js'
import { syncFile } from '../../../base/file-handles.js'
import { corruptError } from '../../damage.js'
import { assertLevelUnlocked } from '../../directory/directory-lock.js'
import { damagedDirectory } from '../../directory/disk-errors.js'
import { replaceFile } from '../../directory/replace-file.js'
import { checkLevelFiles, checkOpenTables } from './check.js'
import { emptyBlock } from './table-file.js'
import type { ByteRange } from '../../../base/bytes.js'
import type { StoreCorruptError } from '../../../errors.js'
import type { CheckOptions } from './check.js'
import type { DamagedBlock } from './table-file.js'

/** The keys that a damaged block may have had. `name` is the file that records them. */
export interface LostRange extends ByteRange { readonly name: string, readonly namespace: string }

const FORMAT = 1
const RANGE_FILE = /^damaged-\d+-\d+$/
/** Ending of the file that keeps the bytes of the block, because they may be the last copy of its rows. */
const BLOCK_SUFFIX = '.block'
/** Exists after a sign of damage, until a node has run and stopped in order. Its namespaces are scrubbed whole before they serve. */
const SUSPECT = 'CHECK-ALL'
/** The prefix of the keys of one membership, with its namespace: see keys.ts. */
const GROUP_PREFIX = /^g\d*(\/[^\0]*)\0/

/**
 * Keeps a damaged block of one namespace's rows from harming anything else.
 *
 * When LevelDB merges a table with such a block, it either gives the changed rows a valid checksum, or fails and refuses all later writes.
 * So the block is replaced by an empty one. Before that, the range of its keys is recorded in a file. The store refuses to read this range,
 * because rows are missing there and older ones may have returned. The record ends when the range is deleted.
 */
export class DamagedRows {
  /** In the order of their first keys. */
  #lost: LostRange[] = []

  /** Whether there was a sign of damage when the database was opened. */
  wasSuspect = false
  /** Whether there has been a new one since. */
  #isSuspect = false

  private constructor (private readonly path: string) {}

  /**
   * Checks the files of a database before LevelDB opens it. The caller must have the lock of the directory.
   *
   * @throws StoreCorruptError for damage that is not a matter of one namespace; StoreInUseError if an older version is using the directory
   */
  static async open (path: string, options: Omit<CheckOptions, 'onHole'> = {}): Promise<DamagedRows> {
    const rows = new DamagedRows(path)
    const names = await readdir(path)
    if (!names.includes('CURRENT')) return rows
    let hasHole = false
    const blocks = await checkLevelFiles(path, { ...options, onHole: () => { hasHole = true } }).catch(async (error: unknown) => {
      // Files that another process is changing look damaged.
      await assertLevelUnlocked(path)
      throw error
    })
    for (const name of names.filter(name => RANGE_FILE.test(name))) rows.#add(await readRange(path, name))
    if (blocks.length > 0) {
      await assertLevelUnlocked(path)
      // The formats without a journal are read by other code, which would not know that rows are missing.
      if (!names.some(name => name.startsWith('journal-'))) throw blockError(path, blocks[0])
      await rows.#isolate(blocks)
    }
    // LevelDB deletes the `.log` file when it opens.
    if (hasHole) await replaceFile(path, SUSPECT, new Uint8Array(0))
    rows.wasSuspect = hasHole || names.includes(SUSPECT)
    return rows
  }

  get isEmpty (): boolean { return this.#lost.length === 0 }

  /** Returns the lost ranges that have keys in common with `range`, in order. */
  overlapping ({ gte, lt }: ByteRange): LostRange[] { return this.#lost.filter(lost => isBefore(lost.gte, lt) && isBefore(gte, lost.lt)) }

  /** Makes the next start scrub all rows. It is synchronous, because the process may be about to end. */
  suspect (): void {
    this.#isSuspect = true
    writeFileSync(join(this.path, SUSPECT), '')
  }

  /** Call it when a node stops that has scrubbed its namespaces. */
  async endSuspicion (): Promise<void> { if (this.wasSuspect && !this.#isSuspect) await rm(join(this.path, SUSPECT), { force: true }) }

  /**
   * Looks for the damage that LevelDB has met in `range`, and isolates it while the database is open.
   *
   * @throws StoreCorruptError for damage that is not a matter of one namespace
   */
  async search ({ gte, lt }: ByteRange): Promise<void> {
    await this.#isolate(await checkOpenTables(this.path, ({ first, last }) => isBefore(first, lt) && !isBefore(last, gte)))
  }

  /** Ends the records of the lost ranges within `range`, whose remaining rows were deleted. */
  async forget (range: ByteRange): Promise<void> {
    for (const lost of this.overlapping(range)) {
      if (isBefore(lost.gte, range.gte) || isBefore(range.lt, lost.lt)) continue
      for (const name of [lost.name + BLOCK_SUFFIX, lost.name]) await rm(join(this.path, name), { force: true })
      this.#lost = this.#lost.filter(other => other !== lost)
    }
  }

  /** Deletes the kept bytes of the blocks in `range`. They may have values that are not encrypted, or with a key that is given up. */
  async erase (range: ByteRange): Promise<void> {
    for (const { name } of this.overlapping(range)) await rm(join(this.path, name + BLOCK_SUFFIX), { force: true })
  }

  async #isolate (blocks: readonly DamagedBlock[]): Promise<void> {
    const shared = blocks.find(({ range }) => namespaceOf(range) === undefined)
    if (shared !== undefined) throw blockError(this.path, shared)
    const copies = new Map<string, Buffer>()
    for (const { file, offset, bytes, range, readable } of blocks) {
      const name = `damaged-${basename(file, '.ldb')}-${offset}`
      const lost = { ...range, name, namespace: namespaceOf(range) as string }
      this.#add(lost)
      // The disk may read these bytes again, so the whole table is kept, and LevelDB gets a copy.
      if (readable !== undefined) await keepAs(file, join(this.path, name + BLOCK_SUFFIX))
      else await replaceFile(this.path, name + BLOCK_SUFFIX, bytes)
      const record = new Writer().text(lost.namespace).bytes(range.gte).bytes(range.lt).finish()
      await replaceFile(this.path, name, withChecksum(FORMAT, utf8Bytes(name), record))
      if (readable === undefined) await overwrite(file, offset, emptyBlock(bytes.length))
      else copies.set(file, readable.fill(emptyBlock(bytes.length), offset, offset + bytes.length))
    }
    for (const [file, copy] of copies) await replaceFile(this.path, basename(file), copy)
  }

  #add (lost: LostRange): void {
    this.#lost = [...this.#lost.filter(({ name }) => name !== lost.name), lost].sort((a, b) => Buffer.compare(a.gte, b.gte))
  }
}

/** Returns the namespace that has all keys of the range, if there is one. */
export function namespaceOf ({ gte, lt }: ByteRange): string | undefined {
  const [prefix, namespace] = GROUP_PREFIX.exec(byteString(gte)) ?? []
  return prefix !== undefined && byteString(lt).startsWith(prefix) ? Buffer.from(namespace, 'latin1').toString() : undefined
}

/** Returns the error for a read that needs a lost range. */
export const lostError = ({ namespace, name }: LostRange): StoreCorruptError =>
  corruptError(namespace, `a block of its rows had a wrong checksum, or could not be read (see the file ${name})`)

function blockError (path: string, { file, offset, readable }: DamagedBlock): StoreCorruptError {
  const what = readable === undefined ? 'has a wrong checksum' : 'cannot be read from the disk'
  return damagedDirectory(path, `in its file ${basename(file)}, the block at offset ${offset} ${what}`)
}

/** Gives a file a second name, unless an interrupted attempt has. */
async function keepAs (file: string, other: string): Promise<void> {
  await link(file, other).catch((error: NodeJS.ErrnoException) => { if (error.code !== 'EEXIST') throw error })
}

async function readRange (path: string, name: string): Promise<LostRange> {
  const stored = await readFile(join(path, name))
  try {
    const reader = new Reader(verifyChecksum(FORMAT, utf8Bytes(name), stored))
    return { name, namespace: reader.text(), gte: reader.bytes(), lt: reader.bytes() }
  } catch (error) {
    throw error instanceof CodecError ? damagedDirectory(path, `its file ${name} cannot be read`, error) : error
  }
}

async function overwrite (path: string, offset: number, bytes: Uint8Array): Promise<void> {
  const file = await open(path, 'r+')
  try {
    for (let done = 0; done < bytes.length;) done += (await file.write(bytes, done, bytes.length - done, offset + done)).bytesWritten
    await syncFile(file)
  } finally {
    await file.close()
  }
}
