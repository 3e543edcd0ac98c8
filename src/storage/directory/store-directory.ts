import { existsSync } from 'node:fs'
import { chmod, mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { diskError } from './disk-errors.js'
import { syncDirectory } from './sync-directory.js'

/** Mode of a directory with a node's data: only its owner may enter it. */
export const PRIVATE_MODE = 0o700
/** Directory in the root of many file systems. Only root may read it. */
export const LOST_AND_FOUND = 'lost+found'
/** Has the large segments of rows, in a folder for each slot of a namespace. */
export const SEGMENTS_FOLDER = 'segments'
/** Has the store if the data directory belongs to another user, who alone could make it private. */
const SUBDIRECTORY = 'raftmesh-store'

/** The setgid bit, and all rights of the group. Kubernetes adds them to each directory of a volume when it mounts it with `fsGroup`. */
const FS_GROUP_BITS = 0o2070
const WORLD_BITS = 0o007

/** Returns whether a file may be on a volume that nobody has used yet, such as `lost+found` or `.snapshot`. */
export const isVolumeEntry = (name: string): boolean => name === LOST_AND_FOUND || name.startsWith('.')

/** Returns the directory that has the database and the control socket of a data directory. It is usually the data directory itself. */
export function storeDirectory (dataDir: string): string {
  const inner = join(dataDir, SUBDIRECTORY)
  // A subdirectory that appears later must never take the place of a database.
  return existsSync(inner) && !existsSync(join(dataDir, 'CURRENT')) ? inner : dataDir
}

/**
 * Returns the {@link storeDirectory} of an existing data directory. Makes it private if no other user can have read data in it.
 *
 * @throws the errors of {@link diskError}
 */
export async function prepareStoreDirectory (dataDir: string): Promise<string> {
  try {
    const isUnused = (await readdir(dataDir)).every(isVolumeEntry)
    if (isUnused) await makePrivateDataDir(dataDir)
    const path = storeDirectory(dataDir)
    if (await wasOpenedByFsGroup(path)) await chmod(path, PRIVATE_MODE)
    return path
  } catch (error) {
    throw diskError(dataDir, error)
  }
}

async function makePrivateDataDir (dataDir: string): Promise<void> {
  try {
    await chmod(dataDir, PRIVATE_MODE)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error
    await mkdir(join(dataDir, SUBDIRECTORY), { recursive: true, mode: PRIVATE_MODE })
    await syncDirectory(dataDir)
  }
}

/** Returns whether this user's directory has the mode that `fsGroup` gives to a private one, for a group of this process. */
async function wasOpenedByFsGroup (path: string): Promise<boolean> {
  const { mode, uid, gid } = await stat(path)
  const isOwn = uid === process.geteuid?.() && process.getgroups?.().includes(gid) === true
  return isOwn && (mode & (FS_GROUP_BITS | WORLD_BITS)) === FS_GROUP_BITS
}
