import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'

/** Size of a file system, and the part of it that this user may still fill. */
export interface DiskSize { readonly freeBytes: number, readonly totalBytes: number }

/** Returns the size of the file system that has `path`. Undefined if it reports none, as some network file systems do. */
export async function diskSize (path: string): Promise<DiskSize | undefined> {
  const { bavail, blocks, bsize } = await statfs(path)
  return blocks === 0 ? undefined : { freeBytes: Math.max(0, bavail) * bsize, totalBytes: blocks * bsize }
}

/** Returns the size of the files in a directory whose names `matches` accepts, without those in its subdirectories. */
export async function directoryBytes (path: string, matches: (name: string) => boolean = () => true): Promise<number> {
  let bytes = 0
  for (const entry of await readdir(path, { withFileTypes: true })) {
    if (!entry.isFile() || !matches(entry.name)) continue
    try {
      bytes += (await stat(join(path, entry.name))).size
    } catch (error) {
      // The store deletes files at any time.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
  return bytes
}
