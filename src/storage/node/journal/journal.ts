import { readdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { Arena } from '../../../base/memory/arena.js'
import { damagedDirectory, diskError } from '../../directory/disk-errors.js'
import { FILE_HEADER, JournalFile } from './journal-file.js'
import { KeyIndex, ReplayedKeys } from './key-index.js'
import { pack, unpack } from './location.js'
import {
  hasLaterRecord, isFlippedRecord, NO_CHANGE, operationsSize, readOp, readOps, readRecord, RECORD_HEADER, writeRecordHeader
} from './record.js'
import { syncDirectory } from '../../directory/sync-directory.js'
import type { StoreCorruptError } from '../../../errors.js'
import type { StoredOp } from './record.js'

export interface JournalOptions {
  /** A file takes no further record beyond this size. Default 32 MiB. */
  readonly fileBytes?: number | undefined
}

/** Sizes of a journal: its files, the current values in them, and all records that were written since it was opened. */
export interface JournalUsage { readonly fileBytes: number, readonly liveBytes: number, readonly writtenBytes: number }

/** Number of files that the journal may have besides twice what its current values need. */
const SPARE_FILES = 3
/** Part of a file that is looked through with each write, at least. */
const LEAST_CLEARED = 1 / 512
/** How many times the bytes of a write are looked through. On average, at most half of them are copied. */
const CLEARED_PART = 4

/** How many bytes are looked through at a time while the journal is erased. */
const ERASED_AT_ONCE = 1024 * 1024

const JOURNAL_FILE = /^journal-(\d+)$/
const nameOf = (number: number): string => `journal-${number}`

/**
 * Keeps the newest value of each key in files that are written from front to back. One write and sync makes a batch durable.
 *
 * The files in use form a ring. When much of it is out of date, the current values in the oldest file are written again at the end, bit by
 * bit with other writes. The file is then free for its next life. So whatever a file in use deletes, no older file in use brings back.
 */
export class Journal {
  #index = new KeyIndex()
  /** By their numbers. */
  readonly #files: JournalFile[] = []
  /** Files in use, the oldest first. */
  #used: JournalFile[] = []
  /** Files that can begin another life, the longest free first. */
  #free: JournalFile[] = []
  readonly #buffers = new Arena(8 * 1024 * 1024)
  #lastRecord = 0
  #written = 0
  /** How far the oldest file was cleared. */
  #cleared = FILE_HEADER
  /** Whether the newest file may end with a part of a record. The next record goes into another file then. */
  #isTorn = true
  /** Whether free files may begin another life. Their old contents stay on the disk behind what is written. */
  #reusesFiles = true

  private constructor (private readonly directory: string, private readonly fileBytes: number) {}

  /** @throws StoreCorruptError if a file is missing or damaged. The loss of the newest file shows only in {@link lastRecord} */
  static async open (directory: string, { fileBytes = 32 * 1024 * 1024 }: JournalOptions = {}): Promise<Journal> {
    const journal = new Journal(directory, fileBytes)
    const numbers = (await readdir(directory)).flatMap(name => JOURNAL_FILE.exec(name)?.[1] ?? []).map(Number)
    try {
      for (const number of numbers) await journal.#openFile(number)
      await journal.#recover()
      return journal
    } catch (error) {
      await journal.close()
      throw error
    }
  }

  /** Number of the last record. */
  get lastRecord (): number { return this.#lastRecord }

  /** Number of the first record in the newest file. */
  get newestFileFrom (): number { return this.#used.at(-1)?.firstRecord ?? 0 }

  get usage (): JournalUsage {
    const fileBytes = this.#files.reduce((sum, { size }) => sum + size, 0)
    return { fileBytes, liveBytes: this.#liveBytes, writtenBytes: this.#written }
  }

  /** Estimates the free space that erasing needs. It copies the current values of a file, and is worth it if they are less than half. */
  get workingBytes (): number { return Math.min(this.usage.fileBytes, this.fileBytes) / 2 }

  /** Names of the files that have records, or will get some. */
  get fileNames (): string[] { return [...this.#used, ...this.#free].map(({ number }) => nameOf(number)) }

  /** Describes a file that somebody else has deleted. Undefined if there is none. */
  async deletedFile (): Promise<string | undefined> {
    for (const file of [...this.#used, ...this.#free]) if (await file.isDeleted()) return `file ${nameOf(file.number)}`
    return undefined
  }

  get (key: Uint8Array): Uint8Array | undefined {
    const location = this.#index.get(key)
    if (location === undefined) return undefined
    const { file, offset, size } = unpack(location)
    const found = readOp(this.#readPart(file, offset, size), 0)
    if (Buffer.compare(found.key, key) !== 0 || found.value === undefined) throw this.#changed(file, offset)
    return found.value
  }

  /** Returns the keys from `gte` (inclusive) to `lt` (exclusive) in order, and at most `limit`. */
  keys (gte: Uint8Array, lt: Uint8Array, limit: number): Uint8Array[] { return this.#index.range(gte, lt, limit) }

  /**
   * Writes and syncs encoded operations as one batch. Only one call may run at a time. After an error, the journal must not be used again.
   */
  async write (parts: readonly Uint8Array[]): Promise<void> {
    const size = parts.reduce((sum, { length }) => sum + length, 0)
    const excess = this.#excess
    // After each start, clearing begins again. If a node often starts and writes little, more and more is cleared until a file is free.
    const cleared = excess > 0 ? this.#clear(Math.max(LEAST_CLEARED * this.fileBytes * 2 ** (excess - 1), CLEARED_PART * size)) : []
    await this.#append([...cleared, ...parts])
    this.#release()
    if (this.#free.length > this.#used.length + SPARE_FILES) await this.#deleteFree()
  }

  /**
   * Begins to delete all files that have replaced values. Returns a number for {@link erase}. Like `write`, this must run alone, and so
   * must each call of `erase`. Any number of writes may come in between.
   */
  async beginErasing (): Promise<number> {
    this.#reusesFiles = false
    return (await this.#begin()).life
  }

  /** Does a part of the work. Returns whether it was the last one. */
  async erase (life: number): Promise<boolean> {
    if (this.#used[0].life < life) {
      // The copies may need this space.
      await this.#deleteFree()
      await this.#append([...this.#clear(ERASED_AT_ONCE), NO_CHANGE])
      this.#release()
      return false
    }
    await this.#begin()
    while (this.#free.length > 0) await this.#deleteFree()
    await syncDirectory(this.directory)
    this.#reusesFiles = true
    return true
  }

  async close (): Promise<void> { for (const file of this.#files) await (file as JournalFile | undefined)?.close() }

  async #openFile (number: number): Promise<void> {
    this.#files[number] = await JournalFile.open(this.#pathOf(number), number, this.#buffers)
  }

  #readPart (file: number, offset: number, size: number): Uint8Array {
    try {
      return this.#files[file].readPart(offset, size)
    } catch (error) {
      throw diskError(this.directory, error)
    }
  }

  #pathOf (number: number): string { return join(this.directory, nameOf(number)) }

  /** How many files are in use beyond twice what the current values need, and a few. */
  get #excess (): number { return this.#used.length - 2 * Math.ceil(this.#liveBytes / this.fileBytes) - SPARE_FILES }

  get #liveBytes (): number { return this.#used.reduce((sum, file) => sum + file.live, 0) }

  async #append (parts: readonly Uint8Array[]): Promise<void> {
    const size = parts.reduce((sum, { length }) => sum + length, RECORD_HEADER)
    const file = await this.#fileFor(size)
    const from = file.end
    const number = this.#lastRecord + 1
    // Throws if the end has no location, before anything is written that a restart could not read.
    pack({ file: file.number, offset: from + size, size: 0 })
    await file.append(size, (buffer, at) => {
      let end = at + RECORD_HEADER
      for (const part of parts) {
        buffer.set(part, end)
        end += part.length
      }
      writeRecordHeader(buffer, at, end, { number, salt: file.salt })
    })
    this.#lastRecord = number
    this.#written += size
    let at = from + RECORD_HEADER
    for (const part of parts) {
      for (const op of readOps(part, 0, part.length)) this.#note(file, op, at + op.offset)
      at += part.length
    }
  }

  /** Notes the new location of a key, or that it was deleted. */
  #note (file: JournalFile, { key, value, size }: StoredOp, offset: number): void {
    let before
    if (value === undefined) before = this.#index.delete(key)
    else {
      const location = pack({ file: file.number, offset, size })
      before = this.#index.set(key, location)
      file.live += unpack(location).size
    }
    if (before === undefined) return
    const old = unpack(before)
    this.#files[old.file].live -= old.size
  }

  /** Begins another file, and returns it. From then on, a restart needs only the files that are in use now. */
  async #begin (): Promise<JournalFile> {
    this.#isTorn = true
    await this.#append([NO_CHANGE])
    return this.#used[this.#used.length - 1]
  }

  /** Whether a restart does without the file that has been free for the longest time. */
  get #isFreeForGood (): boolean { return this.#free.length > 0 && this.#free[0].life < (this.#used.at(-1)?.oldest ?? 0) }

  async #deleteFree (): Promise<void> {
    if (!this.#isFreeForGood) return
    const [file] = this.#free.splice(0, 1)
    await file.close()
    await unlink(this.#pathOf(file.number))
    delete this.#files[file.number]
  }

  /** Returns the file for a record of this size, which is the newest one, or begins a new life. */
  async #fileFor (size: number): Promise<JournalFile> {
    const newest = this.#used.at(-1)
    if (newest !== undefined && !this.#isTorn && newest.end + size <= this.fileBytes) return newest
    const free = this.#reusesFiles && this.#isFreeForGood ? this.#free.shift() : undefined
    const file = free ?? await this.#create()
    const life = (newest?.life ?? 0) + 1
    file.begin({ life, oldest: this.#used[0]?.life ?? life, firstRecord: this.#lastRecord + 1 })
    this.#used.push(file)
    this.#isTorn = false
    return file
  }

  async #create (): Promise<JournalFile> {
    let number = 0
    while (this.#files[number] !== undefined) number++
    await this.#openFile(number)
    await syncDirectory(this.directory)
    return this.#files[number]
  }

  /**
   * Returns the current values in the next part of the oldest file, to be written again. `bytes`: how much of the file to look through, at
   * least.
   */
  #clear (bytes: number): Uint8Array[] {
    const [file] = this.#used
    const parts: Uint8Array[] = []
    const until = Math.min(file.end, this.#cleared + bytes)
    while (this.#cleared < until) {
      const from = this.#cleared + RECORD_HEADER
      const size = operationsSize(file.readPart(this.#cleared, RECORD_HEADER))
      const record = file.readPart(this.#cleared, Math.min(RECORD_HEADER + size, file.end - this.#cleared))
      // The copies get a new checksum, which would hide damage.
      if (readRecord(record, 0, file.salt) === undefined) throw this.#changed(file.number, this.#cleared)
      const ops = record.subarray(RECORD_HEADER)
      for (const { key, value, offset, size } of readOps(ops, 0, ops.length)) {
        const isCurrent = value !== undefined && this.#index.get(key) === pack({ file: file.number, offset: from + offset, size })
        if (isCurrent) parts.push(ops.subarray(offset, offset + size))
      }
      this.#cleared = from + size
    }
    return parts
  }

  /** Frees the oldest files that have no current value. One file with a record stays, because it has the number of the last one. */
  #release (): void {
    const hasNewer = (): boolean => this.#used[0].end === FILE_HEADER || this.#used.some(({ end }, i) => i > 0 && end > FILE_HEADER)
    while (this.#used.length > 1 && this.#used[0].live === 0 && hasNewer()) {
      this.#free.push(this.#used.shift() as JournalFile)
      this.#cleared = FILE_HEADER
    }
    const [{ number, end, live }] = this.#used
    if (live > 0 && this.#cleared >= end) throw new Error(`journal-${number} was cleared, but still has ${live} current bytes`)
  }

  /** Reads the files that the newest one names as needed. */
  async #recover (): Promise<void> {
    const files = this.#files.filter(() => true).sort((a, b) => a.life - b.life)
    const flipped = files.find(({ hasFlippedHeader }) => hasFlippedHeader)
    if (flipped !== undefined) throw this.#damaged(`the header of journal-${flipped.number} cannot be read`)
    const newest = files.at(-1)
    this.#used = files.filter(({ life }) => life > 0 && life >= (newest?.oldest ?? 0))
    this.#free = files.filter(file => !this.#used.includes(file))
    if (newest === undefined || newest.life === 0) return
    const missing = newest.life - newest.oldest + 1 - this.#used.length
    if (missing !== 0) throw this.#damaged(`${missing} of its files ${missing === 1 ? 'is' : 'are'} missing`)
    const keys = new ReplayedKeys()
    this.#lastRecord = this.#used[0].firstRecord - 1
    for (const file of this.#used) await this.#readAll(file, keys)
    this.#index = new KeyIndex(keys)
    for (const location of keys.locations()) {
      const { file, size } = unpack(location)
      this.#files[file].live += size
    }
    this.#release()
  }

  async #readAll (file: JournalFile, keys: ReplayedKeys): Promise<void> {
    if (file.firstRecord !== this.#lastRecord + 1) throw this.#unreadable()
    const bytes = await file.read()
    let lastWrite = 0
    for (let record; (record = readRecord(bytes, file.end, file.salt)) !== undefined; file.end = record.end) {
      if (file.end > FILE_HEADER) lastWrite = file.end
      if (record.number !== this.#lastRecord + 1) throw this.#unreadable()
      this.#lastRecord = record.number
      for (const { key, value, offset, size } of readOps(bytes, file.end + RECORD_HEADER, record.end)) {
        keys.note(key, value === undefined ? undefined : pack({ file: file.number, offset, size }))
      }
    }
    // A record is written only after the one before it is on the disk. So only the last one can be incomplete.
    if (file !== this.#used.at(-1)) return
    const next = { number: this.#lastRecord + 1, salt: file.salt }
    if (hasLaterRecord(bytes, file.end, next) || isFlippedRecord(bytes, file.end, next)) throw this.#unreadable()
    // The last write can be read, but may not be on the disk: its process was killed, or its sync failed. After a failed sync, Linux counts
    // the pages as clean, and another sync would write nothing.
    await file.writeAgain(bytes.subarray(lastWrite, file.end), lastWrite)
  }

  #changed (file: number, offset: number): StoreCorruptError { return this.#damaged(`journal-${file} has changed at offset ${offset}`) }

  #unreadable (): StoreCorruptError { return this.#damaged(`record ${this.#lastRecord + 1} cannot be read`) }

  #damaged (what: string): StoreCorruptError { return damagedDirectory(this.directory, `in its journal, ${what}`) }
}
