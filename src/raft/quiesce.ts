import { isJoint, isVoter } from './configuration.js'
import { hearLeader } from './follower.js'
import type { Progress } from './progress.js'
import type { RaftState } from './state.js'
import type { LinkCheck, MemberId, Message, Quiesce } from './types.js'

/**
 * A group without activity costs nothing: its leader sends a `quiesce` message, and no member ticks until something happens.
 *
 * Members that are gone do not keep the group awake. When one returns, it must learn that there is a leader, or it would start an election.
 * The leader sends it a heartbeat when the link is back, and the member calls the voters when its group is open. If it has missed nothing,
 * the leader sends it back to sleep, and the group sleeps on. So the restart of a node with thousands of groups wakes few of them. If the
 * member reaches only a quiet follower, it asks that one for its vote, and the follower calls the leader.
 *
 * A follower that wakes alone gives up its leader after an election timeout. So a call that only a leader serves wakes no follower.
 */

/** Election timeouts after which a silent member counts as gone even though its node is connected. Its group may be closed there. */
const SILENT_TIMEOUTS = 10

export function canQuiesce (s: RaftState, isLinked: LinkCheck): boolean {
  const { log } = s
  if (s.quiesced || !s.termCommitted || s.transfer !== undefined || s.reads.waiting > 0 || isJoint(s.configuration)) return false
  if (log.applied !== log.lastIndex || log.commit !== log.lastIndex || log.stored !== log.lastIndex) return false
  // A message has woken this leader, perhaps because a member does not know that it leads. So it sends a heartbeat before it sleeps again.
  if (s.heartbeatElapsed >= s.options.heartbeatTicks) return false
  for (const p of s.tracker.all) {
    if (p.id === s.id) continue
    if (p.departsAt > 0) return false
    const isComplete = p.state === 'replicate' && p.match === log.lastIndex && isAlive(s, p)
    if (!isComplete && !isGone(s, p, isLinked)) return false
  }
  return s.tracker.isMajority(p => p.id === s.id || !isGone(s, p, isLinked))
}

const isAlive = (s: RaftState, p: Progress): boolean => s.ticks - p.heardAt < s.options.electionTicks

/**
 * A member is gone if its connection has closed, or if it has said farewell, until it sends something again. After a restart of its node,
 * the connection may be back long before the group is open there. The member calls when it is.
 *
 * A new member gets more time. It knows nobody whom it could call.
 */
function isGone (s: RaftState, p: Progress, isLinked: LinkCheck): boolean {
  const isAway = p.unreachable || !isLinked(p.id)
  return (isAway && !p.isNew) || s.ticks - p.heardAt >= SILENT_TIMEOUTS * s.options.electionTicks
}

export function quiesce (s: RaftState, isLinked: LinkCheck): void {
  if (!canQuiesce(s, isLinked)) return
  for (const p of s.tracker.all) {
    if (p.id === s.id) continue
    p.isPresumed = false
    if (!isGone(s, p, isLinked)) sendToSleep(s, p)
    // A late message may have made a dead member look alive, and nothing will report its death again. And time stands still from now on, so
    // the ticks since its last message no longer show that it is silent.
    else p.unreachable = true
  }
  s.quiesced = true
}

function sendToSleep (s: RaftState, p: Progress): void {
  s.send({ type: 'quiesce', from: s.id, to: p.id, term: s.term, commit: s.log.commit })
  // No `commit` message may follow. It would wake the member, which would then miss the heartbeats of its quiet leader.
  p.sentCommit = s.log.commit
}

/** Starts ticking again. Resets all timeouts, because no time has passed for the group. */
export function wake (s: RaftState): void {
  if (!s.quiesced) return
  s.quiesced = false
  s.electionElapsed = 0
  s.leaderHeardAt = s.leader !== undefined ? s.ticks : s.leaderHeardAt
  if (!s.isLeader) return
  // The others are asleep: beat at the next tick.
  s.heartbeatElapsed = s.options.heartbeatTicks
  for (const p of s.tracker.all) if (!p.unreachable) p.heardAt = s.ticks
}

/** Starts ticking again for a write or a read, whose messages tell the others everything that a heartbeat would. */
export function wakeToWork (s: RaftState): void {
  if (!s.quiesced) return
  wake(s)
  s.heartbeatElapsed = 0
}

/**
 * Wakes this member because of a message, unless the message changes nothing for a quiet group. A follower then also calls the leader,
 * because the sender may not reach it. Without a heartbeat, a follower that is awake would soon help to depose a leader that lives.
 */
export function wakeFor (s: RaftState, m: Message): void {
  if (!s.quiesced || sendBackToSleep(s, m) || sleepsThrough(s, m)) return
  if (m.type === 'read-index') wakeToWork(s)
  else wake(s)
  if (!s.isLeader && s.leader !== undefined && s.leader !== m.from) {
    s.respond({ type: 'heartbeat-reply', from: s.id, to: s.leader, term: s.term, read: 0 })
  }
}

/**
 * A member that was gone has sent something. The group must not be quiet again before the member has heard from its leader, and has
 * answered.
 */
export function hearMember (s: RaftState, m: Message): void {
  if (!s.isLeader || s.quiesced || isFarewell(s, m)) return
  const p = s.tracker.get(m.from)
  if (p?.unreachable !== true) return
  p.unreachable = false
  // A quiet group has no ticks, so its reply will not show that the member was silent.
  s.livenessChanged = true
  p.heardAt = Math.max(p.heardAt, s.ticks - s.options.electionTicks)
}

/**
 * Sends a member back to sleep that has returned to a quiet group, if it has missed nothing. Returns false if the message means something
 * else. A late message of a dead member must not count, because nothing would report its death again.
 */
function sendBackToSleep (s: RaftState, m: Message): boolean {
  if (!s.isLeader || m.type !== 'heartbeat-reply' || m.term !== s.term) return false
  const p = s.tracker.get(m.from)
  if (p === undefined || !p.isGreeted || p.match !== s.log.lastIndex) return false
  p.becomeReplicate()
  sendToSleep(s, p)
  return true
}

/**
 * The link to a member is back. Its reply shows whether its group is open, and ends in {@link sendBackToSleep}, or wakes the leader if the
 * member is behind.
 */
export function greet (s: RaftState, p: Progress): void {
  p.isGreeted = true
  s.send({ type: 'heartbeat', from: s.id, to: p.id, term: s.term, commit: Math.min(p.match, s.log.commit), read: s.reads.round })
}

/**
 * The message of a member whose group closes there, although its node stays connected: a refusal that answers no request. A leader then
 * treats the member as one whose connection has closed. Quiet followers wake, and elect a new leader.
 */
export function farewell (from: MemberId, to: MemberId, term: number): Message {
  return { type: 'pre-vote-reply', from, to, term, granted: false }
}

export const isFarewell = (s: RaftState, m: Message): boolean => m.type === 'pre-vote-reply' && !m.granted && m.term === s.term

/**
 * Returns whether a message does not wake this member: a farewell, after which the leader wakes only if it has lost its majority; a late
 * response to a heartbeat from before the leader went quiet; or a call for the leader, which goes to all voters. But a learner may not know
 * that there is a new leader, and has no vote to ask for.
 */
function sleepsThrough (s: RaftState, m: Message): boolean {
  if (s.isLeader && isFarewell(s, m)) return true
  // An offer is late, or its entries follow and wake this member.
  if (m.type === 'offer') return m.term === s.term
  if (m.type !== 'heartbeat-reply') return false
  if (!s.isLeader) return m.term === s.term || (m.term < s.term && isVoter(s.configuration, m.from))
  return m.term === s.term && m.read > 0 && s.tracker.get(m.from)?.unreachable !== true
}

/** The connection to a member has closed. A quiet leader sleeps on while a majority is left. */
export function loseMember (s: RaftState, member: MemberId): void {
  const p = s.tracker.get(member)
  if (p === undefined || member === s.id) return
  if (!s.tracker.isMajority(other => other !== p && !other.unreachable)) wake(s)
  p.unreachable = true
  p.isGreeted = false
  if (p.state === 'replicate') p.becomeProbe(s.log.prevIndex + 1)
}

/**
 * Stops ticking, if this member has all entries and waits for nothing. Otherwise, sends a response that wakes the leader.
 *
 * The leader sends this only to members that have acknowledged all entries up to `m.commit`, so a log that ends there is the leader's.
 */
export function onQuiesce (s: RaftState, m: Quiesce): void {
  hearLeader(s, m.from)
  const { log } = s
  const complete = m.commit === log.lastIndex && log.stored === log.lastIndex
  if (complete) log.commitTo(m.commit)
  if (complete && s.reads.forwardedCount === 0) s.quiesced = true
  else s.respond({ type: 'heartbeat-reply', from: s.id, to: m.from, term: s.term, read: 0 })
}
