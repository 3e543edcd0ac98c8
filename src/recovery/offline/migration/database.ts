import { Level } from 'level'
import { inUseError, lockDirectory } from '../../../storage/directory/directory-lock.js'
import { diskError, levelCode } from '../../../storage/directory/disk-errors.js'
import { LevelOrderedStore } from '../../../storage/index.js'
import { DamagedRows } from '../../../storage/node/level-files/damaged-rows.js'
import { keepOwnerOfDatabase } from '../../../storage/directory/folder-owner.js'
import type { OrderedStore } from '../../../storage/index.js'

/** The LevelDB database of a data directory, without its journal. */
export interface Database extends AsyncDisposable { readonly store: OrderedStore }

/**
 * Locks a directory and opens its database, whatever its format.
 *
 * @throws StoreInUseError if a node of any version is using the directory; the errors of `diskError`
 */
export async function openDatabase (path: string, { createIfMissing = false } = {}): Promise<Database> {
  const lock = await lockDirectory(path)
  try {
    // Before the Level is created, because it begins to open by itself.
    const damage = await DamagedRows.open(path)
    const level = new Level<Uint8Array, Uint8Array>(path, { keyEncoding: 'view', valueEncoding: 'view', createIfMissing })
    await level.open()
    await keepOwnerOfDatabase(path)
    const store = new LevelOrderedStore(level, damage, lock.flushDrive)
    return { store, [Symbol.asyncDispose]: async () => { await store.close().finally(lock.release) } }
  } catch (error) {
    await lock.release()
    throw levelCode(error) === 'LEVEL_LOCKED' ? inUseError(path, error) : diskError(path, error)
  }
}
