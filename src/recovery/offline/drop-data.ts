import { setTimeout as pause } from 'node:timers/promises'
import { silentLog } from '../../base/log.js'
import { restNotice } from '../../base/name-rest.js'
import { forgetDirectory } from '../../node/pool-ports.js'
import { Deletions } from '../../storage/index.js'
import { openExistingStore } from './node-identity.js'
import type { RestOptions } from '../../base/name-rest.js'

/**
 * Erases everything that a stopped node has of a namespace: see `Raft.dropData`. If it is the directory of a pool, the node forgets its id.
 *
 * @throws StoreInUseError if the node runs
 */
export async function dropStoredData (dataDir: string, namespace: string, options: RestOptions = {}): Promise<void> {
  const node = await openExistingStore(dataDir)
  try {
    const deletions = new Deletions(node.store, silentLog)
    const restMs = options.ignoresLeases === true ? 0 : await deletions.restOf(namespace, Date.now())
    if (restMs > 0) {
      const notice = restNotice(namespace, restMs, 'add --ignore-leases')
      options.onWait?.(notice)
      await pause(restMs, undefined, { signal: options.signal })
    }
    await deletions.drop(namespace)
    await forgetDirectory(node.store, namespace)
  } finally {
    await node.close()
  }
}
