import { fdatasync, fsync } from 'node:fs'
import { promisify } from 'node:util'
import type { FileHandle } from 'node:fs/promises'

/**
 * Yarn's Plug'n'Play replaces `FileHandle` by a class that cannot sync, but its descriptor is real. The descriptor is not used elsewhere,
 * because Node's permission model forbids to sync one.
 */
const handlesSync = (): boolean => process.versions['pnp'] === undefined

/** Makes the contents and the metadata of an open file durable. Use it in place of `file.sync()`. */
export async function syncFile (file: FileHandle): Promise<void> {
  await (handlesSync() ? file.sync() : promisify(fsync)(file.fd))
}

/** Makes the contents of an open file durable, and the metadata that is needed to read them. Use it in place of `file.datasync()`. */
export async function syncFileData (file: FileHandle): Promise<void> {
  await (handlesSync() ? file.datasync() : promisify(fdatasync)(file.fd))
}

const held = new Set<FileHandle>()

/**
 * Keeps a file open for an owner that a program may drop, because Node ends the process when it collects an open `FileHandle`. Returns the
 * function that closes it.
 */
export function holdOpen (file: FileHandle): () => Promise<void> {
  held.add(file)
  return async () => {
    held.delete(file)
    await file.close()
  }
}

/** Prepares a file for `await using`. The handles of Yarn's Plug'n'Play are not disposable. */
export function disposable (file: FileHandle): FileHandle {
  return Object.assign(file, { [Symbol.asyncDispose]: async () => { await file.close() } })
}
