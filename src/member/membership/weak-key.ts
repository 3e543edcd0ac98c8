import { bounded } from '../../base/async/signals.js'
import { isWeak, weakKeyError } from '../../crypto/key-ring.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { NodeContext } from '../context/node-context.js'
import type { EncryptionKey } from '../../crypto/index.js'

/** Returns the key that keeps this node from founding a group. A pool checks the keys of its namespaces when a name is created. */
export function weakFoundingKey ({ keys, bootstrap, role, poolSettings }: ResolvedJoinOptions): EncryptionKey | undefined {
  const mayFound = bootstrap.mode !== 'join' && role !== 'learner' && poolSettings === undefined
  return mayFound && keys !== undefined && isWeak(keys.current) ? keys.current : undefined
}

interface Host { readonly namespace: string, readonly options: ResolvedJoinOptions, readonly node: NodeContext }

/**
 * Lets a node with a weak key look for a group for as long as it would before it founds one.
 *
 * @param forming - resolves when the node has found a group
 * @throws EncryptionKeyError if there is none
 */
export async function refuseWeakFounding ({ namespace, options, node }: Host, forming: Promise<void>, signal?: AbortSignal): Promise<void> {
  const key = weakFoundingKey(options)
  if (key === undefined) return
  const late = (): Error => weakKeyError(key, `found a group of ${namespace}`,
    '. A group that has this key already can still be joined, but none has responded. ' +
      'To wait for it, set bootstrap.mode "join" (--bootstrap-mode join)')
  if (options.bootstrap.mode === 'force' || await node.isUnknown?.() === true) throw late()
  await bounded(forming, { deadlines: node.deadlines, ms: options.bootstrap.timeout, signal, late })
}
