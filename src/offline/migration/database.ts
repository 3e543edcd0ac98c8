import { Level } from 'level'
import { inUseError, lockDirectory } from '../../storage/directory-lock.js'
import { diskError, levelCode } from '../../storage/disk-errors.js'
import { LevelOrderedStore } from '../../storage/index.js'
import type { OrderedStore } from '../../storage/index.js'

/** The LevelDB database of a data directory, without its journal. */
export interface Database extends AsyncDisposable { readonly store: OrderedStore }

/**
 * Locks a directory and opens its database, whatever its format.
 *
 * @throws StoreInUseError if a node of any version is using the directory; the errors of `diskError`
 */
export async function openDatabase (path: string, { createIfMissing = false } = {}): Promise<Database> {
  const lock = await lockDirectory(path)
  const level = new Level<Uint8Array, Uint8Array>(path, { keyEncoding: 'view', valueEncoding: 'view', createIfMissing })
  try {
    await level.open()
  } catch (error) {
    await lock.release()
    throw levelCode(error) === 'LEVEL_LOCKED' ? inUseError(path, error) : diskError(path, error)
  }
  const store = new LevelOrderedStore(level)
  return { store, [Symbol.asyncDispose]: async () => { await store.close().finally(lock.release) } }
}
