import { isJoint } from './configuration.js'
import type { Progress } from './progress.js'
import type { RaftState } from './state.js'
import type { MemberId } from './types.js'

/**
 * Offers. If the leader and one voter are a majority, an entry of the leader's term is committed as soon as both have synced it. The leader
 * tells such a voter how far it has synced, so the voter need not wait for its acknowledgement to travel there and back. The leader may
 * then know less than that voter, which its reads must allow for. See docs/internals/core.md.
 */

/** Notes that a caller on `member` waits for the last entry of the leader's log. */
export function awaitLast (s: RaftState, member: MemberId): void {
  if (s.isLeader && member !== s.id) s.tracker.get(member)?.awaited.push(s.log.lastIndex)
}

/** Offers the entries that have become durable on the leader to the voters that wait for them. */
export function offerAwaited (s: RaftState): void {
  for (const p of s.tracker.all) {
    let index = 0
    while (p.awaited.length > 0 && p.awaited[0] <= s.log.stored) index = p.awaited.shift() as number
    if (index > s.log.commit && recordOffer(s, p, index)) s.send({ type: 'offer', from: s.id, to: p.id, term: s.term, index })
  }
}

/** Records an offer of a synced index above the commit index. Returns false if the member must not get one. */
export function recordOffer (s: RaftState, p: Progress, index: number): boolean {
  // A lease read could not be answered at once while an offer is open.
  if (s.options.leaseReads || !s.termCommitted || s.configurationPending || isJoint(s.configuration)) return false
  if (p.state !== 'replicate' || !s.tracker.isMajority(voter => voter === p || voter.id === s.id)) return false
  if (s.options.mayOffer?.(p.id) !== true) return false
  s.tracker.offers.set(p.id, Math.max(index, s.tracker.offers.get(p.id) ?? 0))
  return true
}

export const hasOpenOffer = (s: RaftState, member: MemberId): boolean => (s.tracker.offers.get(member) ?? 0) > s.log.commit

/**
 * Returns the highest index that any member may have committed before the heartbeat round `round` began, by default until now. A voter
 * commits only what it has synced, so its reply to that round limits its offer.
 */
export function highestCommit (s: RaftState, round = Infinity): number {
  let highest = s.log.commit
  for (const [member, offered] of s.tracker.offers) {
    const p = s.tracker.get(member)
    highest = Math.max(highest, p !== undefined && p.ackedRound >= round ? Math.min(offered, p.stored) : offered)
  }
  return highest
}

/** Commits the offered entries that this voter has synced. An offer may arrive before its entries. */
export function commitOffered (s: RaftState): void {
  const index = Math.min(s.offered, s.log.stored)
  // Only the leader writes entries of this term, so this log equals the leader's up to such an entry (Raft §5.3).
  if (index > s.log.commit && s.log.matches(index, s.term)) s.log.commitTo(index)
}
