import { nodeFailure } from '../node/readiness/node-failure.js'
import type { Cluster, Raft } from '../api/api.js'

/** Calls `listener` with the error of a namespace that fails. It may have failed already, while `join` loaded its log. */
export function onClusterFailure (cluster: Cluster, listener: (error: Error) => void): void {
  cluster.addEventListener('failed', ({ detail }) => { listener(detail) })
  // Every call on a failed handle rejects with the reason.
  if (cluster.state() === 'failed') cluster.waitForLeader().catch(listener)
}

/** Resolves with the reason once a node can do nothing any more. Call it after the node has joined its namespaces. */
export async function whenNodeFails (raft: Raft): Promise<string> {
  return await new Promise(resolve => {
    const check = (): void => {
      const reason = nodeFailure(raft)
      if (reason !== undefined) resolve(reason)
    }
    raft.addEventListener('failed', check)
    for (const namespace of raft.namespaces()) {
      // The last namespace that works may also end by leaving its group.
      raft.joined(namespace)?.addEventListener('state', ({ detail: { state } }) => {
        // Later, because a failed store stops thousands of namespaces before the node reports its own failure.
        if (state === 'failed' || state === 'closed') queueMicrotask(check)
      })
    }
    check()
  })
}
