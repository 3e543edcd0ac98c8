import { machineFault, NO_NODE_FACTS } from '../../base/group-safety.js'
import { peerOf } from '../../wire/link/member-id.js'
import type { NodeFacts } from '../../base/group-safety.js'
import type { MemberId, RaftStatus } from '../../raft/types.js'

/** Maximum number of log entries that a fit next leader may lack. The group accepts no writes until it has them. */
const MAX_LAG = 256

/** Chooses by the cluster id, so that the groups of one node get different leaders, and their elections are shared out. */
const turnOf = (clusterId: Uint8Array, count: number): number => clusterId.reduce((sum, byte) => sum + byte, 0) % count

/** Returns the voter that stands for election first after the leader has died. All survivors agree on it. */
export function firstCandidate (clusterId: Uint8Array, { configuration: { voters } }: RaftStatus, dead: MemberId): MemberId | undefined {
  const survivors = voters.filter(voter => voter !== dead)
  return survivors[turnOf(clusterId, survivors.length)]
}

/** A voter that could lead after the present leader. */
export interface NextLeader {
  readonly member: MemberId
  /** Whether a hand-over to it is worth an election: its node has no trouble, and it has nearly all entries. */
  readonly isFit: boolean
}

/**
 * Returns the other voters that answer the leader, the best first: those on nodes with the least trouble, and of them those with the
 * longest log. A stalled disk shows in the log before it is reported. Every hand-over chooses from this list.
 */
export function nextLeaders (clusterId: Uint8Array, status: RaftStatus, nodes: NodeFacts = NO_NODE_FACTS): NextLeader[] {
  const { id, configuration: { voters }, progress, lastIndex } = status
  const active = progress.filter(({ member, recentlyActive }) => recentlyActive && member !== id && voters.includes(member))
  const first = turnOf(clusterId, active.length)
  return [...active.slice(first), ...active.slice(0, first)]
    .map(voter => ({ ...voter, trouble: isStalled(nodes, voter.member) ? 3 : troubleOf(peerOf(voter.member), nodes) }))
    .sort((a, b) => a.trouble - b.trouble || b.match - a.match)
    .map(({ member, trouble, state, match }) => ({ member, isFit: trouble === 0 && state === 'replicate' && lastIndex - match <= MAX_LAG }))
}

/** Returns the voter that takes over from a leader that has to give up. When a whole group stops, the last member has none. */
export function nextLeader (clusterId: Uint8Array, status: RaftStatus, nodes?: NodeFacts): MemberId | undefined {
  const best = nextLeaders(clusterId, status, nodes).at(0)
  return best === undefined ? undefined : status.transferTarget ?? best.member
}

/** Returns whether a member's disk or state machine keeps it from finishing writes. */
export function isStalled (nodes: NodeFacts | undefined, member: MemberId): boolean {
  return nodes?.stalled.has(peerOf(member)) === true || machineFault(nodes, member) !== undefined
}

/** Returns whether a member can be expected to store and apply new entries. */
export function takesEntries (nodes: NodeFacts | undefined, member: MemberId): boolean {
  return !isStalled(nodes, member) && nodes?.shortages.get(peerOf(member)) !== 'full'
}

/** A node that is short of space or shuts down hands leadership on. A full one refuses writes. */
function troubleOf (peer: string, { shortages, draining }: NodeFacts): number {
  return shortages.get(peer) === 'full' ? 2 : Number(shortages.has(peer) || draining.has(peer))
}
