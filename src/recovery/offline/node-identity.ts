import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { NotFoundError } from '../../errors.js'
import { diskError } from '../../storage/directory/disk-errors.js'
import { loadNodeKey, NodeStore, storeDirectory } from '../../storage/index.js'
import { dataPath } from '../../storage/directory/data-path.js'
import type { AbortOptions } from '../../base/async/signals.js'

/**
 * Opens the store of a node that has been started before. See {@link NodeStore.open} for `keepFormat`.
 *
 * @throws NotFoundError if the directory has none; StoreInUseError if the node is running; the other errors of `openNodeStore`
 */
export async function openExistingStore (dataDir: string, options: AbortOptions & { keepFormat?: boolean } = {}): Promise<NodeStore> {
  await checkDataDirectory(dataDir)
  return await NodeStore.open(dataDir, { signal: options.signal }, { keepFormat: options.keepFormat })
}

/** @throws NotFoundError if the directory has no database; the errors of `diskError` if it cannot be read */
export async function checkDataDirectory (dataDir: string): Promise<void> {
  await access(join(storeDirectory(dataPath(dataDir)), 'CURRENT')).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'ENOENT' && cause.code !== 'ENOTDIR') throw diskError(dataDir, cause)
    throw new NotFoundError(`${dataDir} has no data of a node: name its data directory`, { cause })
  })
}

/** Returns the peer id of a node's store. Creates the node's identity if it has none yet. */
export async function identityOf (store: NodeStore): Promise<string> {
  const bound = await store.peerId()
  if (bound !== undefined) return bound
  return peerIdFromPrivateKey(await loadNodeKey(store)).toString()
}

/**
 * Returns the peer id of the node that uses a data directory, also before its first start. The node must not be running.
 *
 * @throws StoreInUseError if it is running; the other errors of `openNodeStore`
 */
export async function readPeerId (dataDir: string): Promise<string> {
  await using store = await NodeStore.open(dataDir, {}, { keepFormat: true })
  return await identityOf(store)
}
