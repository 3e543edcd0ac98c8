import { silentLog } from '../base/log.js'
import { Deletions } from '../storage/index.js'
import { openExistingStore } from './node-identity.js'

/**
 * Erases everything that a stopped node has of a namespace: see `Raft.dropData`.
 *
 * @throws StoreInUseError if the node runs
 */
export async function dropStoredData (dataDir: string, namespace: string): Promise<void> {
  const node = await openExistingStore(dataDir)
  try {
    await new Deletions(node.store, silentLog).drop(namespace)
  } finally {
    await node.close()
  }
}
