import { assert, assertIndex, fail } from './assert.js'
import { votersOf } from './configuration.js'
import { appendOwn, startLeading } from './replication.js'
import { refuseForwarded, refuseWaiting } from './read-index.js'
import { Tracker } from './tracker.js'
import type { RaftState } from './state.js'
import type { MemberId } from './types.js'

const NO_DATA = new Uint8Array(0)

/** Tries after a hint that the leader is gone, before the regular election timeout takes over. */
const HINT_TRIES = 4

/**
 * Enters a later term. This is the only function that changes the term. It also resets the vote, and invalidates pending
 * storage acknowledgements.
 */
function enterTerm (s: RaftState, term: number): void {
  assertIndex(term, 'the term')
  assert(term > s.term, `term ${term} was to be entered from term ${s.term}`)
  s.term = term
  s.vote = undefined
  s.termLeader = undefined
  s.offered = 0
  s.log.generation++
}

/** Follows `leader` in `term`, or no one yet. Drops all state of the previous role, so that nothing of it can affect a later one. */
export function becomeFollower (s: RaftState, term: number, leader: MemberId | undefined): void {
  const was = s.role
  if (term !== s.term) enterTerm(s, term)
  s.role = 'follower'
  // This runs for each message of the leader, and `clear` always allocates a new table.
  if (s.votes.size > 0) s.votes.clear()
  if (was === 'leader') {
    s.tracker = new Tracker(s.options)
    s.transfer = undefined
    s.replicatePending = false
    s.fetches = []
    s.snapshotsNeeded = []
    refuseWaiting(s)
    s.resetElectionTimer()
  }
  setLeader(s, leader)
}

export function setLeader (s: RaftState, leader: MemberId | undefined): void {
  if (leader !== undefined) {
    s.termLeader ??= leader
    if (s.termLeader !== leader) fail(`'${leader}' leads term ${s.term}, which '${s.termLeader}' was elected for`)
    s.hintTries = 0
  }
  if (leader === s.leader) return
  s.leader = leader
  refuseForwarded(s)
}

/** Starts a pre-vote, which changes no member's term or vote (Ongaro §9.6). */
export function becomePreCandidate (s: RaftState): void {
  becomeFollower(s, s.term, undefined)
  s.role = 'pre-candidate'
  s.resetElectionTimer()
  s.votes.set(s.id, true)
  for (const to of votersOf(s.configuration)) {
    if (to !== s.id) s.send({ type: 'pre-vote', from: s.id, to, term: s.term + 1, lastIndex: s.log.lastIndex, lastTerm: s.log.lastTerm })
  }
}

/** `transfer`: the leader asked for it. */
export function becomeCandidate (s: RaftState, transfer: boolean): void {
  assert(s.role !== 'leader', 'a leader was to campaign')
  becomeFollower(s, s.term + 1, undefined)
  s.role = 'candidate'
  s.vote = s.id
  s.resetElectionTimer()
  s.votes.set(s.id, true)
  // Send the requests only when the term, the vote and the log are durable. A candidate that lost them in a crash could ask again in the
  // same term with a shorter log, and count answers that were meant for the longer one.
  const { lastIndex, lastTerm } = s.log
  for (const to of votersOf(s.configuration)) {
    if (to !== s.id) s.sendAfterDurable({ type: 'vote', from: s.id, to, term: s.term, lastIndex, lastTerm, transfer })
  }
}

export function becomeLeader (s: RaftState): void {
  assert(s.role === 'candidate' && s.vote === s.id && s.termDurable, `a ${s.role} of term ${s.term} was to lead it`)
  s.role = 'leader'
  s.votes.clear()
  s.tracker = new Tracker(s.options)
  s.reads.reset()
  s.transfer = undefined
  s.leaseVoid = false
  s.electionElapsed = 0
  s.heartbeatElapsed = 0
  setLeader(s, s.id)
  startLeading(s)
  s.termStart = s.log.lastIndex + 1
  appendOwn(s, 'noop', NO_DATA, s.log.lastTime)
}

/**
 * Starts a pre-vote within two ticks, because the connection to the leader has closed. Repeats it a few times, because the others may
 * notice that later. The delay is random, so that members that noticed at the same moment don't split the vote. `yields`: the delay is
 * longer, because another member stands first.
 */
export function startHint (s: RaftState, yields: boolean): void {
  s.hintTries = HINT_TRIES
  s.hintPatience = yields ? Math.floor(s.options.electionTicks / 2) : 0
  s.hintTicks = s.hintPatience + Math.floor(s.options.random() * 3)
}

/**
 * Starts a pre-vote at the next tick, if this member has yielded to another one, or waits for the timeout of its own pre-vote. That one
 * may have come too early: a follower that it has woken refuses it.
 */
export function hurryHint (s: RaftState): void {
  if (s.role === 'pre-candidate' && s.hintTries === 0) s.hintTries = 1
  else if (s.hintPatience === 0) return
  s.hintPatience = s.hintTicks = 0
}

/** True when a hinted pre-vote is due. */
export function tickHint (s: RaftState): boolean {
  // A real election needs a sync here and on each voter, so give it time and don't interrupt it with another pre-vote.
  if (s.hintTries === 0 || s.role === 'leader' || s.role === 'candidate') return false
  if (s.hintTicks-- > 0) return false
  s.hintTries--
  s.hintPatience = 0
  delayHint(s)
  return true
}

/** Delays the next hinted pre-vote, so that an election in progress has time to succeed. */
export function delayHint (s: RaftState): void {
  s.hintTicks = Math.max(2, s.hintPatience) + Math.floor(s.options.random() * 3)
}
