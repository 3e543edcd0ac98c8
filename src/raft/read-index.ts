import { fail } from './assert.js'
import { hasOpenOffer, highestCommit, recordOffer } from './offers.js'
import { sendCommit, sendHeartbeats } from './replication.js'
import type { ForwardedReads, WaitingRead } from './read-state.js'
import type { RaftState } from './state.js'
import type { MemberId, ReadIndexReply, ReadIndexRequest, ReadResult } from './types.js'

/**
 * Linearizable reads without a log entry (Ongaro §6.4): a read gets the commit index when a quorum has confirmed the leader. That index
 * includes the leader's offers. A read stays in the core until its index is committed, because the next leader's log may be shorter.
 */

/** Maximum number of waiting reads. More are refused, and the caller may try again. */
export const MAX_READS = 10_000

export function readIndex (s: RaftState, context: number, lease: boolean): void {
  if (!s.isLeader) forward(s, context)
  else if (lease && holdsLease(s)) s.readResults.push({ context, index: s.log.commit })
  else readAsLeader(s, s.id, context)
}

/**
 * Returns whether no other leader can exist now. That is so if a quorum replied to a heartbeat round that began less than one lease ago,
 * because these members grant no votes yet. A transfer of leadership is the exception, because its target may campaign at once.
 */
function holdsLease (s: RaftState): boolean {
  return s.options.leaseReads && s.termCommitted && s.transfer === undefined && !s.leaseVoid &&
    s.now < s.reads.leaseStart + s.options.leaseMs
}

export function onReadIndexRequest (s: RaftState, m: ReadIndexRequest): void {
  if (s.isLeader) readAsLeader(s, m.from, m.context)
  else answer(s, m.from, m.context, undefined)
}

function readAsLeader (s: RaftState, from: MemberId, context: number): void {
  const { reads } = s
  if (reads.waiting >= MAX_READS) answer(s, from, context, undefined, 'not-ready')
  // Until its first entry is committed, a leader may not know all entries that its predecessor has committed (Raft §8).
  else if (!s.termCommitted) reads.early.push({ from, context, at: s.ticks })
  else waitForRound(s, from, context)
}

/** Makes a read wait for a round that begins after it. During a round, new reads gather for the next one, so one round serves many. */
function waitForRound (s: RaftState, from: MemberId, context: number): void {
  const { reads, log } = s
  // A request of this term confirms the leader as a reply to a heartbeat does, but only for its own reads, which began before it left.
  // A member that lacks entries takes the round all the same: its acknowledgement arrives meanwhile, so the reply brings the commit index.
  const reader = s.tracker.get(from)
  const isCaughtUp = from !== s.id && reader?.state === 'replicate' && reader.match >= log.commit
  const index = highestCommit(s)
  if (s.tracker.isMajority(p => p.id === s.id || (isCaughtUp && p === reader))) {
    if (index === log.commit) {
      // Earlier versions do not take the commit index from the reply.
      if (isCaughtUp) sendCommit(s, reader)
      answer(s, from, context, index)
      return
    }
    if (isCaughtUp && recordOffer(s, reader, index)) {
      s.send({ type: 'read-index-reply', from: s.id, to: from, term: s.term, context, index, refused: false, isOffer: true })
      return
    }
  }
  // Under steady writes, the acknowledgements of the slower follower are always still on their way. It gets an offer besides the round.
  if (from !== s.id && reader !== undefined && !isCaughtUp && recordOffer(s, reader, index)) {
    s.send({ type: 'read-index-reply', from: s.id, to: from, term: s.term, context, index, refused: false, isOffer: true })
  }
  const inFlight = reads.confirmed < reads.round
  reads.wait(from, context, index, reads.round + 1)
  if (!inFlight) startReadRound(s)
}

/**
 * Starts a round for reads. It goes only to the members that confirmed the last regular heartbeat, because each further member costs two
 * messages and makes the read no faster. If one of them does not respond soon, the engine has all members asked (`widenReadRound`).
 * A voter with an open offer is asked too, because its reply may show that the read need not wait for that offer.
 */
function startReadRound (s: RaftState): void {
  const { quickest, confirmed, fullRound } = s.reads
  const areKnown = quickest.size > 0 && confirmed >= fullRound
  sendHeartbeats(s, areKnown ? s.tracker.all.filter(({ id }) => id === s.id || quickest.has(id) || hasOpenOffer(s, id)) : undefined)
}

/** Whether a round that went to some members only is not confirmed yet. */
export function isRoundPartial ({ isLeader, reads }: RaftState): boolean {
  return isLeader && reads.confirmed < reads.round && reads.fullRound < reads.round
}

/** Asks all members if the connection to one of the quickest has closed. */
export function loseReader (s: RaftState, member: MemberId): void {
  const { reads } = s
  if (!reads.quickest.has(member)) return
  reads.quickest.clear()
  if (reads.confirmed < reads.round) sendHeartbeats(s)
}

/** Called when the first entry of the leader's term is committed. */
export function releaseEarlyReads (s: RaftState): void {
  if (s.reads.early.length === 0) return
  const early = s.reads.early
  s.reads.early = []
  for (const { from, context } of early) waitForRound(s, from, context)
}

/** Refuses early and held reads after an election timeout. A leader that cannot commit would otherwise keep them forever. */
export function tickStuckReads (s: RaftState): void {
  for (const stuck of [s.reads.early, s.reads.held]) {
    const inTime = stuck.findIndex(({ at }) => s.ticks - at < s.options.electionTicks)
    for (const { from, context } of stuck.splice(0, inTime < 0 ? stuck.length : inTime)) answer(s, from, context, undefined, 'not-ready')
  }
}

/** Answers the reads whose round is confirmed. */
export function confirmReads (s: RaftState): void {
  const { reads } = s
  if (reads.held.length > 0) reads.held = reads.held.filter(read => !answerIfCommitted(s, read))
  if (reads.confirmed === reads.round) return
  for (let round = s.tracker.quorum('ackedRound'); round > reads.confirmed; round = s.tracker.quorum('ackedRound')) {
    for (const read of reads.confirm(round)) {
      if (answerIfCommitted(s, read)) continue
      reads.held.push({ ...read, at: s.ticks })
      if (read.from === s.id) s.readResults.push({ context: read.context, isHeld: true })
    }
    // Start a round for the reads that gathered meanwhile. If this leader is the only voter now, that round is confirmed at once.
    if (reads.confirmed === reads.round && reads.needsRound) startReadRound(s)
  }
}

/** Answers a confirmed read, unless a voter may have committed more before it than this leader has until now. */
function answerIfCommitted (s: RaftState, read: WaitingRead): boolean {
  const index = Math.min(read.index, highestCommit(s, read.round))
  if (index > s.log.commit) return false
  answer(s, read.from, read.context, index)
  return true
}

type Refused = 'leader-changed' | 'no-leader' | 'not-ready'

function answer (s: RaftState, to: MemberId, context: number, index: number | undefined, refused: Refused = 'leader-changed'): void {
  if (to === s.id) s.readResults.push(index !== undefined ? { context, index } : { context, refused })
  else s.respond({ type: 'read-index-reply', from: s.id, to, term: s.term, context, index: index ?? 0, refused: index === undefined })
}

/** Forwards a read to the leader. All reads that arrive before the request leaves share it. */
function forward (s: RaftState, context: number): void {
  const { reads } = s
  if (s.leader === undefined) s.readResults.push({ context, refused: 'no-leader' })
  else if (reads.forwardedCount >= MAX_READS) s.readResults.push({ context, refused: 'not-ready' })
  else {
    if (reads.open === undefined) {
      reads.open = { request: reads.nextRequest(), contexts: [], age: 0 }
      reads.forwarded.set(reads.open.request, reads.open)
      request(s, reads.open, s.leader)
    }
    reads.open.contexts.push(context)
    reads.forwardedCount++
  }
}

function request (s: RaftState, forwarded: ForwardedReads, leader: MemberId): void {
  s.send({ type: 'read-index', from: s.id, to: leader, term: s.term, context: forwarded.request })
}

export function onReadIndexReply (s: RaftState, m: ReadIndexReply): void {
  const { reads } = s
  const forwarded = reads.forwarded.get(m.context)
  if (forwarded === undefined || m.from !== s.leader) return
  if (m.isOffer === true) {
    s.offered = Math.max(s.offered, m.index)
    forwarded.offered ??= m.index
    return
  }
  // The index is committed. If this leader wrote the entry that is there, this log equals the leader's up to it (Raft §5.3).
  if (!m.refused && s.log.matches(m.index, m.term)) s.log.commitTo(m.index)
  endForwarded(s, forwarded, m.refused ? { refused: 'leader-changed' } : { index: m.index })
}

/** Answers the forwarded reads whose offered index is committed here now. */
export function releaseOfferedReads (s: RaftState): void {
  for (const forwarded of s.reads.forwarded.values()) {
    const index = forwarded.offered
    if (index !== undefined && index <= s.log.commit) endForwarded(s, forwarded, { index })
  }
}

function endForwarded (s: RaftState, { request, contexts }: ForwardedReads, result: { index: number } | { refused: Refused }): void {
  s.reads.forwarded.delete(request)
  s.reads.forwardedCount -= contexts.length
  for (const context of contexts) s.readResults.push({ context, ...result })
}

/** Repeats forwarded requests at each heartbeat, because a message may be lost. Gives up after an election timeout. */
export function tickForwarded (s: RaftState): void {
  const { reads } = s
  for (const forwarded of reads.forwarded.values()) {
    forwarded.age++
    if (forwarded.age > s.options.electionTicks) {
      endForwarded(s, forwarded, { refused: 'no-leader' })
    } else if (forwarded.age % s.options.heartbeatTicks === 0) {
      request(s, forwarded, s.leader ?? fail('reads wait for a leader that is not known'))
    }
  }
}

/** Refuses the forwarded reads. Called when the leader that they were sent to has changed. */
export function refuseForwarded (s: RaftState): void {
  for (const { contexts } of s.reads.takeForwarded()) {
    const results: ReadResult[] = contexts.map(context => ({ context, refused: 'leader-changed' }))
    s.readResults.push(...results)
  }
}

/** Refuses all waiting reads. Called when this leader steps down, because it cannot confirm them any more. */
export function refuseWaiting (s: RaftState): void {
  for (const { from, context } of s.reads.reset()) answer(s, from, context, undefined)
}
