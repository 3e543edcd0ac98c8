import { closeSync, fstatSync, openSync, read, readSync } from 'node:fs'
import { mkdir, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { descriptorLimit } from '../../base/descriptor-limit.js'
import { disposable, syncFileData } from '../../base/file-handles.js'
import { diskError, isUnreadable, poisonedError } from '../directory/disk-errors.js'
import { keepOwner } from '../directory/folder-owner.js'
import { PRIVATE_MODE, SEGMENTS_FOLDER } from '../directory/store-directory.js'
import { syncDirectory } from '../directory/sync-directory.js'
import { folderOf } from './segment-files.js'
import type { StorePoisonedError } from '../../errors.js'
import type { SegmentFiles, SegmentPath } from './segment-files.js'

/** The store that the files belong to. */
export interface FileOwner {
  /** Throws if the store may not be read any more. */
  readonly assertOpen: () => void
  /** Throws if it may not be written. */
  readonly assertUsable: () => void
  readonly fail: (error: StorePoisonedError) => void
}

/** `warming`: number of reads on other threads, which need the descriptor. */
interface OpenFile { readonly descriptor: number, warming: number, isClosed: boolean }

/** The open segments of a process may take this part of its file descriptors, and at most this number, which is enough for 16 GiB. */
const OPEN_FILES = { part: 1 / 6, most: 4_096 }
/** Number of open files that one call of `deletedFile` looks at. */
const CHECKED_FILES = 64

let mostOpen: number | undefined
/** Number of open segments in this process. */
let openCount = 0
/** Every read ends before the next one begins, and nobody looks at what `warm` has read. */
let forReads: Uint8Array | undefined
let forWarming: Uint8Array | undefined

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT'

/**
 * The segments in a data directory. Files stay open as far as the budget of descriptors allows. So a backup can still read them after the
 * directory was deleted.
 */
export class DiskFiles implements SegmentFiles {
  readonly #root: string
  /** The oldest first. */
  readonly #open = new Map<SegmentPath, OpenFile>()
  /** The folders that exist. It spares each small namespace a listing. */
  #folders: Promise<Set<string>> | undefined
  /** The folders whose own names this process has made durable. */
  readonly #made = new Map<string, Promise<void>>()
  readonly #running = new Set<Promise<unknown>>()
  #checked: Iterator<[SegmentPath, OpenFile], undefined> | undefined

  constructor (private readonly directory: string, private readonly owner: FileOwner) { this.#root = join(directory, SEGMENTS_FOLDER) }

  async list (folder: string): Promise<string[]> {
    this.owner.assertOpen()
    return (await this.#knownFolders()).has(folder) ? await this.#namesIn(join(this.#root, folder)) : []
  }

  async write (path: SegmentPath, bytes: Uint8Array): Promise<void> {
    await this.#change(async () => {
      await this.#made.getOrInsertComputed(folderOf(path), async folder => { await this.#makeFolder(folder) })
      await using file = disposable(await open(join(this.#root, path), 'w', 0o600))
      await file.writeFile(bytes)
      await keepOwner(join(this.#root, path))
      await syncFileData(file)
    })
  }

  async sync (folder: string): Promise<void> {
    await this.#change(async () => { if ((await this.#knownFolders()).has(folder)) await syncDirectory(join(this.#root, folder)) })
  }

  open (path: SegmentPath): boolean { return this.#file(path) !== undefined }

  read (path: SegmentPath, from: number, to: number): Uint8Array | undefined {
    const file = this.#file(path)
    if (file === undefined) return undefined
    forReads ??= new Uint8Array(128 << 10)
    const out = to - from <= forReads.length ? forReads : Buffer.allocUnsafeSlow(to - from)
    try {
      let length = 0
      // A network file system may return fewer bytes than it has.
      for (let got = 1; got > 0 && from + length < to; length += got) {
        got = readSync(file.descriptor, out, length, to - from - length, from + length)
      }
      return out.subarray(0, length)
    } catch (error) {
      if (isUnreadable(error)) return undefined
      throw diskError(this.directory, error)
    }
  }

  async warm (path: SegmentPath, from: number, to: number): Promise<void> {
    const file = this.#file(path)
    if (file === undefined) return
    const out = forWarming ??= new Uint8Array(1 << 20)
    file.warming++
    try {
      for (let at = from; at < to && !file.isClosed; at += out.length) {
        await this.#track(promisify(read)(file.descriptor, out, 0, Math.min(out.length, to - at), at))
      }
    } catch (error) {
      // The read of the page will meet the same sector, and report the damage.
      if (!isUnreadable(error)) throw diskError(this.directory, error)
    } finally {
      if (--file.warming === 0 && file.isClosed) closeSync(file.descriptor)
    }
  }

  close (path: SegmentPath): void {
    const file = this.#open.get(path)
    if (file === undefined) return
    this.#open.delete(path)
    openCount--
    file.isClosed = true
    if (file.warming === 0) closeSync(file.descriptor)
  }

  async delete (path: SegmentPath): Promise<void> {
    this.close(path)
    await this.#change(async () => { await rm(join(this.#root, path), { force: true }) })
  }

  async deleteFolder (folder: string): Promise<void> {
    const folders = await this.#knownFolders()
    if (!folders.has(folder)) return
    for (const path of this.#open.keys()) if (folderOf(path) === folder) this.close(path)
    this.#made.delete(folder)
    await this.#change(async () => {
      await rm(join(this.#root, folder), { recursive: true, force: true })
      await syncDirectory(this.#root)
    })
    folders.delete(folder)
  }

  /** Returns the name of an open file that somebody else has deleted. Each call looks at a few others. */
  deletedFile (): string | undefined {
    for (let left = Math.min(CHECKED_FILES, this.#open.size); left > 0; left--) {
      const next = this.#checked?.next().value ?? (this.#checked = this.#open.entries()).next().value
      const [path, { descriptor }] = next as [SegmentPath, OpenFile]
      if (fstatSync(descriptor).nlink === 0) return `${SEGMENTS_FOLDER}/${path}`
    }
    return undefined
  }

  /** Waits for the running work, and closes all files. The owner must refuse new work by then. */
  async closeAll (): Promise<void> {
    await Promise.allSettled(this.#running)
    for (const path of this.#open.keys()) this.close(path)
  }

  #file (path: SegmentPath): OpenFile | undefined {
    this.owner.assertOpen()
    const known = this.#open.get(path)
    if (known !== undefined) return known
    mostOpen ??= Math.min(OPEN_FILES.most, Math.floor(descriptorLimit() * OPEN_FILES.part))
    const [oldest] = this.#open.keys()
    if (openCount >= mostOpen) this.close(oldest)
    try {
      const file = { descriptor: openSync(join(this.#root, path), 'r'), warming: 0, isClosed: false }
      this.#open.set(path, file)
      openCount++
      return file
    } catch (error) {
      if (isMissing(error)) return undefined
      throw diskError(this.directory, error)
    }
  }

  async #knownFolders (): Promise<Set<string>> {
    return await (this.#folders ??= this.#namesIn(this.#root).then(names => new Set(names), (error: unknown) => {
      this.#folders = undefined
      throw error
    }))
  }

  async #namesIn (path: string): Promise<string[]> {
    return await readdir(path).catch((error: unknown) => {
      if (isMissing(error)) return []
      throw diskError(this.directory, error)
    })
  }

  /** Not recursively, because a data directory that was deleted must not come back. */
  async #makeFolder (folder: string): Promise<void> {
    const folders = await this.#knownFolders()
    for (const [parent, path] of [[this.directory, this.#root], [this.#root, join(this.#root, folder)]]) {
      await mkdir(path, PRIVATE_MODE).catch((error: NodeJS.ErrnoException) => { if (error.code !== 'EEXIST') throw error })
      await keepOwner(path)
      // Also if it exists, because the process that made it may have died before this.
      await syncDirectory(parent)
    }
    folders.add(folder)
  }

  async #change (work: () => Promise<void>): Promise<void> {
    this.owner.assertUsable()
    await this.#track(work()).catch((cause: Error) => {
      const error = poisonedError(this.directory, cause)
      this.owner.fail(error)
      throw error
    })
  }

  async #track (work: Promise<unknown>): Promise<void> {
    this.#running.add(work)
    await work.finally(() => { this.#running.delete(work) })
  }
}
