import { raceSignal } from 'race-signal'
import { checkOptions } from '../base/arguments.js'
import { forCaller } from '../base/caller-stack.js'
import { exitIfCopy } from './child-command.js'
import { Child } from './child.js'
import { rememberSecret } from '../secrets.js'
import type { SpawnedNode, SpawnNodeOptions } from './types.js'

// At the import, so that a copy of the application ends before it opens its ports and windows.
exitIfCopy()

/**
 * Starts a node in a child process, so that a busy application does not delay its group. It takes the options of `createNode`, and the
 * same data directory. The child ends with the application. If the child dies, the node emits `failed`, which ends the
 * application unless it has a listener.
 *
 * @throws UnavailableError if the child cannot start; InvalidArgumentError for the option `libp2p`; the errors of `createNode`
 *
 * @example
 *
 * ```ts
 * const node = await spawnNode({ dataDir: './data' })
 * const cluster = await node.join('/raft/orders')
 * ```
 */
export async function spawnNode (options: SpawnNodeOptions = {}): Promise<SpawnedNode> {
  // The child checks the names.
  checkOptions(options, Object.keys(options ?? {}), 'the options of spawnNode')
  options.signal?.throwIfAborted()
  rememberSecret(options.operatorToken)
  const child = new Child()
  try {
    // Loaded while the child loads its own modules.
    const { notAcross, SpawnedNode } = await import('./spawned-node.js')
    if ('libp2p' in options && options.libp2p !== undefined) throw notAcross('The option libp2p')
    return await raceSignal(SpawnedNode.start(child, options), options.signal, { translateError: ({ reason }) => reason as Error })
  } catch (error) {
    await child.kill()
    throw forCaller(error, options)
  }
}
