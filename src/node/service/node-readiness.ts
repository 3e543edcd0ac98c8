import { CATCHING_UP } from '../../api/ready-options.js'
import { nodeFailure } from './node-failure.js'
import type { Cluster, Raft } from '../../api/api.js'

/** Checks whether this node serves a namespace: it is a member, has a leader, and has caught up since its start. */
export function whyNotServing (cluster: Cluster & { readonly [CATCHING_UP]?: string | undefined }): string | undefined {
  const state = cluster.state()
  if (state === 'failed') return 'it has failed on this node: see the log for the cause'
  if (!['leader', 'follower', 'candidate'].includes(state)) return `this node is ${state}`
  return cluster.leader() === undefined ? 'there is no leader' : cluster[CATCHING_UP]
}

/** Adds to {@link whyNotServing} which voters are missing. Only for those who may know the members. */
export function explainNotServing (cluster: Cluster): string | undefined {
  const why = whyNotServing(cluster)
  if (why === undefined) return undefined
  const { faults = [] } = cluster.stats()
  return faults.length === 0 ? why : `${why}: ${faults.join(', and ')}`
}

/** Returns why a node should get no requests, whatever the state of its namespaces. */
export function whyNodeNotReady (raft: Raft): string | undefined {
  if (raft.isDraining) return 'it is shutting down'
  const failure = raft.failure?.message ?? nodeFailure(raft)
  if (failure !== undefined) return failure
  const { diskStalled, late } = raft.stats()
  if (diskStalled !== true) return undefined
  return late?.cause === 'thread-pool' ? 'its thread pool is full, so its writes do not finish' : 'its disk does not finish its writes'
}
