import { StoreInUseError } from '../../errors.js'
import { openSetAside } from '../restore/set-aside-group.js'
import { openExistingStore } from './node-identity.js'
import type { SetAsideGroup, SetAsideOptions } from '../restore/set-aside-group.js'

/**
 * Lets `use` read data that a stopped node has set aside.
 *
 * @throws StoreInUseError if the node is running; the errors of `openSetAside`
 */
export async function withSetAside<T> (
  dataDir: string, namespace: string, options: SetAsideOptions, use: (group: SetAsideGroup) => Promise<T>
): Promise<T> {
  await using node = await openExistingStore(dataDir, { signal: options.signal, keepFormat: true }).catch((error: unknown) => {
    if (!(error instanceof StoreInUseError)) throw error
    throw new StoreInUseError(`Cannot read the data that is set aside in ${dataDir} while its node runs: ` +
      'stop that node, run this command again, and start the node', { cause: error })
  })
  await using group = await openSetAside(node.store, namespace, options)
  return await use(group)
}
