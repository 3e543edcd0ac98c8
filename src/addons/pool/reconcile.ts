import { majority } from '../../raft/quorum.js'
import { without } from './directory.js'
import type { Placement } from './directory.js'

/** The committed members of a group, as peer ids. */
export interface GroupMembers {
  readonly leader: string
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  /** Peers that were removed, and cannot join until they are invited. */
  readonly removed: readonly string[]
  /** Members that are short of disk space. */
  readonly short?: readonly string[]
}

export type Step =
  | { readonly type: 'invite' | 'promote' | 'remove', readonly peer: string }
  | { readonly type: 'replace', readonly old: string, readonly peer: string }
  | { readonly type: 'confirm', readonly placement: Placement }
  | { readonly type: 'hand-over' | 'wait' | 'done' }

/**
 * Returns what the leader of a group does next, so that its members become those that the directory wishes. It adds before it removes.
 *
 * `isLate`: a new group has waited long enough for all its nodes, so a majority makes it ready. Until then it takes no writes, because two
 * voters do not survive the loss of one.
 */
export function nextStep (
  placement: Placement, { leader, voters, learners, removed, short = [] }: GroupMembers, replicas: number, isLate = false
): Step {
  const { state, nodes, arriving, leaving } = placement
  const voting = nodes.filter(peer => voters.includes(peer))
  const waiting = without(nodes, voters)
  const others = without([...voters, ...learners], nodes)
  // A repeated restore is about to replace this group, with all that it would take.
  const mayOpen = state === 'creating' || (state === 'restoring' && placement.adoption === undefined)
  if (mayOpen && voting.length >= majority(replicas) && (waiting.length === 0 || isLate)) {
    return { type: 'confirm', placement: { ...placement, state: 'ready', arriving: others.length === 0 ? waiting : arriving } }
  }
  const awaited = waiting.filter(peer => arriving.includes(peer))
  if (state === 'ready' && awaited.length === 0 && waiting.length > 0) {
    // A wished node that is down may have lost its vote. If a leaving node still votes, the wished one is the target of the move now,
    // so the planner may take the move back. Otherwise the move must end, or the planner could never replace that node.
    if (leaving.some(peer => voters.includes(peer))) return { type: 'confirm', placement: { ...placement, arriving: waiting } }
    if (arriving.length > 0) return { type: 'confirm', placement: { ...placement, arriving: [] } }
  }
  // The planner finds another target for a move to a node without room.
  const unfit = state === 'ready' ? awaited.filter(peer => short.includes(peer)) : []
  const learner = without(awaited.length > 0 ? awaited : waiting, unfit).find(peer => learners.includes(peer))
  const old = others.find(peer => voters.includes(peer))
  // A new leader that is short of space may hand the group back before it has made the change.
  const mayHandOver = voting.length > 0 && (short.includes(leader) || !voting.some(peer => short.includes(peer)))
  if (learner !== undefined && old !== undefined) {
    return old === leader && mayHandOver ? { type: 'hand-over' } : { type: 'replace', old, peer: learner }
  }
  // The steward would give this vote too, but only after some seconds.
  if (learner !== undefined) return { type: 'promote', peer: learner }
  const excluded = waiting.find(peer => removed.includes(peer))
  if (excluded !== undefined) return { type: 'invite', peer: excluded }
  if (waiting.length > 0 || state !== 'ready') return { type: 'wait' }
  if (others.includes(leader) && mayHandOver) return { type: 'hand-over' }
  if (others.length > 0) return { type: 'remove', peer: others[0] }
  return arriving.length > 0 ? { type: 'confirm', placement: { ...placement, arriving: [] } } : { type: 'done' }
}
