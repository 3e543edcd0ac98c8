import type { Raft } from '../../api/api.js'

/** Decides by the code, because the error of a spawned node has only the public class. */
export const isLossOfDirectory = (failure: NodeJS.ErrnoException): boolean => failure.code === 'RAFTMESH_DATA_DIRECTORY'

/**
 * Returns why a node can do nothing any more, or undefined if it still works. Such a node fails `/health`, and ends `raftmesh start`.
 * One failed group among others is no reason, because a restart would interrupt the groups that work. Nor is the loss of the
 * data directory, because the node still serves backups, and a restart could destroy the last copy.
 */
export function nodeFailure (raft: Pick<Raft, 'failure' | 'joined' | 'namespaces'>): string | undefined {
  if (raft.failure !== undefined) return isLossOfDirectory(raft.failure) ? undefined : raft.failure.message
  const states = raft.namespaces().map(namespace => raft.joined(namespace)?.state()).filter(state => state !== 'closed')
  const haveAllFailed = states.length > 0 && states.every(state => state === 'failed')
  return haveAllFailed ? 'Every namespace of this node has failed: see the log for the causes' : undefined
}
