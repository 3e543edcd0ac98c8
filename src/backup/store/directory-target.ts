import { createReadStream } from 'node:fs'
import { open, readdir, rename, stat, unlink } from 'node:fs/promises'
import { randomBytes } from 'node:crypto'
import { dirname, join, resolve } from 'node:path'
import { BackupStoreError, messageOf } from '../../errors.js'
import { syncFile } from '../../base/file-handles.js'
import { expandPath } from '../../base/typed-path.js'
import { keepOwner, makeFolder } from '../../storage/directory/folder-owner.js'
import { syncDirectory } from '../../storage/directory/sync-directory.js'
import { missingFile, unchangedForLong } from './target.js'
import type { Target, TargetFile, TargetOptions, WriteOptions } from './target.js'

const PART = /\.[0-9a-f]{8}\.part$/
const READ_BYTES = 256 * 1024

const ADVICE: Record<string, string> = {
  ENOSPC: 'Free space there, or keep fewer backups',
  EDQUOT: 'Free space there, or keep fewer backups',
  EACCES: 'Give this user access to the directory',
  EPERM: 'Give this user access to the directory',
  EROFS: 'Name a directory that can be written',
  ENOTDIR: 'Name a directory, not a file',
  EEXIST: 'Name a directory, not a file'
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException | undefined)?.code ?? ''

/** Files in a directory. A file is written under another name, and renamed when it is synced and checked. */
export class DirectoryTarget implements Target {
  readonly #root: string

  constructor (root: string) { this.#root = resolve(expandPath(root)) }

  locate (path: string): string { return join(this.#root, path) }

  async list (prefix: string, options: TargetOptions): Promise<TargetFile[]> {
    return (await this.#walk(prefix, options)).filter(({ path }) => !PART.test(path))
  }

  async * read (path: string, { signal }: TargetOptions): AsyncGenerator<Uint8Array> {
    try {
      yield * createReadStream(this.locate(path), { highWaterMark: READ_BYTES, signal })
    } catch (cause) {
      signal?.throwIfAborted()
      throw codeOf(cause) === 'ENOENT' ? missingFile(this.locate(path)) : this.#failure('read', cause)
    }
  }

  async write (path: string, pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, options: WriteOptions): Promise<void> {
    const { signal, check, checkRoom } = options
    const fail = (cause: unknown): never => { throw this.#failure('write', cause) }
    const part = `${path}.${randomBytes(4).toString('hex')}.part`
    const folder = dirname(this.locate(path))
    await makeFolder(folder).catch(fail)
    const file = await open(this.locate(part), 'wx', 0o600).catch(fail)
    try {
      try {
        await keepOwner(this.locate(part))
        for await (const piece of pieces) {
          signal?.throwIfAborted()
          await checkRoom?.(folder, piece.length)
          await file.appendFile(piece).catch(fail)
        }
        await syncFile(file).catch(fail)
      } finally {
        await file.close().catch(fail)
      }
      await check?.(this.read(part, { signal }))
      await rename(this.locate(part), this.locate(path)).catch(fail)
    } catch (error) {
      await this.remove(part).catch(() => { /* The first error says more, and `removeLeftovers` tries again. */ })
      throw error
    }
    await syncDirectory(folder).catch(fail)
  }

  async remove (path: string): Promise<void> {
    // After EPERM, `rm` would try the file as a directory, and report ENOTDIR.
    await unlink(this.locate(path)).catch((cause: unknown) => {
      if (codeOf(cause) !== 'ENOENT') throw this.#failure('delete', cause)
    })
  }

  async removeLeftovers (prefix: string, options: TargetOptions): Promise<void> {
    for (const { path } of unchangedForLong(await this.#walk(prefix, options))) if (PART.test(path)) await this.remove(path)
  }

  async #walk (prefix: string, { signal, onActivity }: TargetOptions): Promise<TargetFile[]> {
    const files: TargetFile[] = []
    // Another node may delete a file at any time.
    const unlessMissing = (cause: unknown): undefined => {
      if (codeOf(cause) !== 'ENOENT') throw this.#failure('list', cause)
    }
    const visit = async (folder: string): Promise<void> => {
      signal?.throwIfAborted()
      const names = await readdir(this.locate(folder)).catch(unlessMissing) ?? []
      const paths = names.map(name => folder + name).filter(path => path.startsWith(prefix))
      // One at a time, because calls to a dead file server would block all threads that the node's own store needs.
      for (const path of paths) {
        const facts = await stat(this.locate(path)).catch(unlessMissing)
        onActivity?.()
        if (facts?.isDirectory() === true) await visit(`${path}/`)
        else if (facts?.isFile() === true) files.push({ path, bytes: facts.size, modifiedAt: facts.mtimeMs })
      }
    }
    await visit(prefix.slice(0, prefix.lastIndexOf('/') + 1))
    return files
  }

  #failure (action: string, cause: unknown): BackupStoreError {
    const advice = ADVICE[codeOf(cause)] ?? 'Check the directory and its disk'
    return new BackupStoreError(`Cannot ${action} backups in ${this.#root}: ${messageOf(cause)}. ${advice}`, { cause })
  }
}
