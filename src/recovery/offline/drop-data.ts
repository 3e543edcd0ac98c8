import { silentLog } from '../../base/log.js'
import { forgetDirectory } from '../../node/pool-ports.js'
import { Deletions } from '../../storage/index.js'
import { openExistingStore } from './node-identity.js'
import { waitOutStoredRest } from './stored-rest.js'
import type { RestOptions } from '../../base/name-rest.js'

/**
 * Erases everything that a stopped node has of a namespace: see `Raft.dropData`. If it is the directory of a pool, the node forgets its id.
 *
 * @throws StoreInUseError if the node runs
 */
export async function dropStoredData (dataDir: string, namespace: string, options: RestOptions = {}): Promise<void> {
  const node = await openExistingStore(dataDir)
  try {
    await waitOutStoredRest(node.store, namespace, options)
    await new Deletions(node.store, silentLog).drop(namespace)
    await forgetDirectory(node.store, namespace)
  } finally {
    await node.close()
  }
}
