import { peerOf } from '../../wire/link/member-id.js'
import type { Configuration, MemberId } from '../../raft/types.js'

export interface DeletionEvidence {
  readonly self: MemberId
  /** The newest configuration that this member has. */
  readonly configuration: Configuration
  /** Whether this member's own log has the deletion, although it is not known to be committed. */
  readonly isInLog: boolean
  /** Peers that report that the group was deleted. */
  readonly witnesses: ReadonlySet<string>
  /** Returns whether the peer holds the namespace's key, or is on this member's own allow-list. */
  readonly isTrusted: (peer: string) => boolean
}

/**
 * Decides whether a member may erase its data although it has not seen the deletion of its group commit.
 *
 * If its log has the deletion, one other member is enough. Otherwise it needs half of the other voters that it knows. Every majority that
 * commits without this member has that many. A trusted peer counts like a voter, but never alone.
 */
export function isDeletionProven ({ self, configuration, isInLog, witnesses, isTrusted }: DeletionEvidence): boolean {
  const others = (members: readonly MemberId[]): string[] => [...new Set(members.map(peerOf))].filter(peer => peer !== peerOf(self))
  const voters = others([...configuration.voters, ...configuration.outgoing])
  if (isInLog && [...voters, ...others(configuration.learners)].some(peer => witnesses.has(peer))) return true
  // The only voter cannot miss a deletion, and a node that has no configuration yet knows nobody.
  if (voters.length === 0) return false
  const needed = Math.ceil(voters.length / 2)
  if (voters.filter(peer => witnesses.has(peer)).length >= needed) return true
  return [...witnesses].filter(peer => voters.includes(peer) || isTrusted(peer)).length >= Math.max(2, needed)
}
