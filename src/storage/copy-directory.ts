import { constants } from 'node:fs'
import { cp, realpath } from 'node:fs/promises'
import { assertLevelUnlocked, lockDirectory } from './directory-lock.js'
import { diskError } from './disk-errors.js'

/**
 * Copies the data directory of a stopped node to the new directory `to`. No node can start on it meanwhile. Where the file system can, the
 * copy shares the disk space of the original.
 *
 * @throws StoreInUseError if a node is using the directory; the errors of {@link diskError}
 */
export async function copyDataDirectory (dataDir: string, to: string): Promise<void> {
  const lock = await lockDirectory(dataDir)
  try {
    await assertLevelUnlocked(dataDir)
    // `cp` would copy a symbolic link, and not the directory behind it.
    await cp(await realpath(dataDir), to, { recursive: true, mode: constants.COPYFILE_FICLONE, filter: path => !path.endsWith('.sock') })
  } catch (error) {
    throw diskError(to, error)
  } finally {
    await lock.release()
  }
}
