import { constants } from 'node:fs'
import { cp, readdir, realpath, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { assertLevelUnlocked, lockDirectory } from './directory-lock.js'
import { diskError } from './disk-errors.js'
import { LOST_AND_FOUND, storeDirectory } from './store-directory.js'
import { giveToOwnerOf } from './folder-owner.js'

/**
 * Copies the data directory of a stopped node to the new directory `to`. No node can start on it meanwhile. Where the file system can, the
 * copy shares the disk space of the original.
 *
 * @throws StoreInUseError if a node is using the directory; the errors of {@link diskError}
 */
export async function copyDataDirectory (dataDir: string, to: string): Promise<void> {
  const path = storeDirectory(dataDir)
  const lock = await lockDirectory(path)
  try {
    await assertLevelUnlocked(path)
    // `cp` would copy a symbolic link, and not the directory behind it.
    const from = await realpath(path)
    const filter = (file: string): boolean => !file.endsWith('.sock') && file !== join(from, LOST_AND_FOUND)
    // The copy gets its final name last, so an interrupted one does not look complete.
    const partial = `${to}.partial`
    await cp(from, partial, { recursive: true, mode: constants.COPYFILE_FICLONE, filter })
    await giveToOwnerOf(from, async () => [...await entriesOf(partial), partial])
    await rename(partial, to)
  } catch (error) {
    throw diskError(to, error)
  } finally {
    await lock.release()
  }
}

/** Returns the paths of everything in a directory. Unlike a recursive `readdir`, it follows no link. */
async function entriesOf (directory: string): Promise<string[]> {
  const paths: string[] = []
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    paths.push(...entry.isDirectory() ? await entriesOf(path) : [], path)
  }
  return paths
}
