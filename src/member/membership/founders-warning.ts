import { clusterIdOf } from '../../formation/index.js'
import type { MemberId } from '../../raft/types.js'

/**
 * Returns a warning if the voters of a stored group are its founders, and are fewer than `expect`. The cluster id is a hash of the
 * founders, so a group that has shrunk gets no warning.
 */
export function foundersWarning (namespace: string, clusterId: Uint8Array, voters: readonly MemberId[], expect = 0): string | undefined {
  if (voters.length >= expect || Buffer.compare(clusterIdOf(namespace, voters.toSorted()), clusterId) !== 0) return undefined
  return `This node expects ${expect} founders of ${namespace}, but its stored group was founded with only ${voters.length}. ` +
    'If its data directory is a copy or comes from a trial, stop the node and start it with an empty one: each copy runs as a group ' +
    `of its own. To keep this group, let more nodes join it with empty directories, or expect ${voters.length}`
}
