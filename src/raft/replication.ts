import { fail } from './assert.js'
import { decodeConfiguration } from './configuration.js'
import { entryBytes } from './window.js'
import type { Progress } from './progress.js'
import type { RaftState } from './state.js'
import type { AppendReply, Entry, EntryKind, HeartbeatReply, MemberId } from './types.js'

/** The leader's side of log replication (Raft §5.3): sends entries to each follower, and handles the replies. */

/** Number of attempts at a snapshot that is only preferred. Then the member gets the log, which needs less room on both disks. */
const PREFERRED_SNAPSHOTS = 3

export function startLeading (s: RaftState): void {
  s.tracker.configure(s.configuration, s.log.lastIndex + 1, s.ticks)
  const own = s.tracker.get(s.id)
  if (own !== undefined) {
    own.state = 'replicate'
    own.match = s.log.stored
  }
}

/** Appends an entry to the leader's log. Its time is never before that of the last entry, even if the leader's clock went back. */
export function appendOwn (s: RaftState, kind: EntryKind, data: Uint8Array, time: number, note?: Uint8Array): void {
  const index = s.log.lastIndex + 1
  const [term, at] = [s.term, Math.max(Math.floor(time), s.log.lastTime)]
  s.log.append(note === undefined ? { index, term, kind, time: at, data } : { index, term, kind, time: at, data, note })
  if (kind === 'config') {
    s.configurations.append(index, decodeConfiguration(data))
    s.tracker.configure(s.configuration, index, s.ticks, true)
  }
  s.replicatePending = true
}

/** Sends new entries to all followers. Runs once for each {@link Ready}, so that proposals that arrive together leave in one append. */
export function replicate (s: RaftState): void {
  s.replicatePending = false
  for (const progress of s.tracker.all) {
    if (progress.id === s.id) continue
    while (sendNext(s, progress)) { /* until everything is sent, or enough is in flight */ }
  }
}

/** Returns the first entry that a reachable follower waits for, or Infinity if there is no such follower. */
export function firstUnsent (s: RaftState): number {
  let first = Infinity
  for (const p of s.tracker.all) if (p.id !== s.id && !p.unreachable && p.state !== 'snapshot') first = Math.min(first, p.next)
  return first
}

/** Sends the next append to a follower, if one is due. Returns true if there may be more to send. */
function sendNext (s: RaftState, p: Progress): boolean {
  const { log } = s
  if (p.state === 'snapshot' || p.fetching !== 0 || (p.state === 'probe' && p.probeSent)) return false
  const behind = p.next <= log.lastIndex
  if (behind && p.inflights.full) return false
  if (!behind && p.state === 'replicate') {
    // The replies to appends in flight lead back here, and one message is then enough for all of them.
    if (p.inflights.count === 0) sendCommit(s, p)
    return false
  }
  const prevTerm = log.termAt(p.next - 1)
  if (prevTerm === undefined) {
    requireSnapshot(s, p)
    return false
  }
  if (!behind) {
    // A follower in `probe` gets an empty append. Its reply says that the logs match, and ends the probe.
    sendAppend(s, p, prevTerm, [])
    return false
  }
  if (p.next < log.firstInMemory) {
    p.fetching = p.next
    s.fetches.push({ to: p.id, from: p.next, maxBytes: s.options.maxAppendBytes })
    return false
  }
  sendAppend(s, p, prevTerm, log.slice(p.next, s.options.maxAppendBytes))
  return p.state === 'replicate'
}

/** Sends the commit index to a follower, unless an earlier message had it or has offered it. */
export function sendCommit (s: RaftState, p: Progress): void {
  const commit = Math.min(p.match, s.log.commit)
  if (p.sentCommit >= commit || (s.tracker.offers.get(p.id) ?? 0) >= commit) return
  s.send({ type: 'commit', from: s.id, to: p.id, term: s.term, commit })
  p.sentCommit = commit
}

function sendAppend (s: RaftState, p: Progress, prevTerm: number, entries: readonly Entry[]): void {
  s.send({ type: 'append', from: s.id, to: p.id, term: s.term, prevIndex: p.next - 1, prevTerm, entries, commit: s.log.commit })
  p.sentCommit = s.log.commit
  if (p.state === 'probe') {
    p.probeSent = true
    p.probeHasEntries ||= entries.length > 0
  } else if (entries.length > 0) {
    let bytes = 0
    for (let i = 0; i < entries.length; i++) bytes += entryBytes(entries[i])
    p.next += entries.length
    p.inflights.add(p.next - 1, bytes)
  }
}

/**
 * Requests a snapshot for a member that needs removed entries, or too many. Not if the member is silent, because a snapshot for a dead
 * member would delay those for others. Not soon after the last snapshot either, because the member may still be installing it. The next
 * reply to a heartbeat leads back here.
 */
function requireSnapshot (s: RaftState, p: Progress): void {
  const { electionTicks } = s.options
  if (p.departsAt > 0 || p.unreachable || s.ticks - p.heardAt >= electionTicks || s.ticks - p.snapshotSentAt < 2 * electionTicks) {
    if (p.state === 'replicate') p.becomeProbe(s.log.prevIndex + 1)
    p.probeSent = true
    return
  }
  if (!p.needsSnapshot && !p.learner) s.livenessChanged = true
  p.becomeSnapshot()
  s.snapshotsNeeded.push(p.id)
}

function hear (s: RaftState, p: Progress): void {
  if (p.unreachable || (p.isPresumed && !p.learner) || s.ticks - p.heardAt >= s.options.electionTicks) s.livenessChanged = true
  p.heard(s.ticks)
}

export function onAppendReply (s: RaftState, m: AppendReply): void {
  const p = s.tracker.get(m.from)
  if (!s.isLeader || p === undefined) return
  hear(s, p)
  if (m.rejected) {
    const hint = m.hintTerm > 0 ? s.log.findConflictByTerm(m.hintIndex, m.hintTerm).index : m.hintIndex
    if (!p.refused(m.index, hint)) return
    s.replicatePending = true
    // The leader chooses only after a refusal, because that proves that the member's log is empty.
    const hasChoice = p.next === 1 && s.log.prevIndex === 0 && p.failedSnapshots < PREFERRED_SNAPSHOTS
    if (hasChoice && s.options.prefersSnapshot?.() === true) requireSnapshot(s, p)
    return
  }
  if (m.index > s.log.lastIndex) fail(`${m.from} acknowledged index ${m.index} of this term, whose log ends at ${s.log.lastIndex}`)
  if (p.needsSnapshot && !p.learner) s.livenessChanged = true
  const advanced = p.acked(m.index)
  if (p.state === 'replicate') p.inflights.freeTo(m.index)
  else if (p.state === 'probe' ? advanced || m.index === p.match : p.match >= s.log.prevIndex) p.becomeReplicate()
  s.replicatePending = true
}

/** Called when entries of the leader became durable on its own disk. They count towards the majority, as those of any voter do. */
export function onOwnStored (s: RaftState): void {
  const own = s.tracker.get(s.id)
  if (own === undefined || s.log.stored <= own.match) return
  own.acked(s.log.stored)
}

/**
 * Commits the entries that a majority has stored. Returns true if the commit index moved. Counts only entries of the leader's own term,
 * because an entry of an earlier term can be overwritten even if a majority has it (Raft §5.4.2, figure 8). Earlier entries are committed
 * together with the first one of this term.
 */
export function advanceCommit (s: RaftState): boolean {
  const { log } = s
  if (log.commit === log.lastIndex) return false
  const index = s.tracker.quorum('match')
  if (index <= log.commit || log.termAt(index) !== s.term) return false
  log.commitTo(index)
  s.replicatePending = true
  return true
}

/**
 * Sends a heartbeat to some members, by default to all, and starts a read round. A member's reply confirms this round and all earlier ones.
 */
export function sendHeartbeats (s: RaftState, members?: readonly Progress[]): void {
  const round = s.reads.startRound(s.now)
  if (members === undefined) {
    s.reads.fullRound = round
    s.reads.quickest.clear()
  }
  for (const p of members ?? s.tracker.all) {
    if (p.id === s.id) {
      p.ackedRound = round
      continue
    }
    const commit = Math.min(p.match, s.log.commit)
    p.heartbeatSent(commit, round)
    s.send({ type: 'heartbeat', from: s.id, to: p.id, term: s.term, commit, read: round })
  }
}

export function onHeartbeatReply (s: RaftState, m: HeartbeatReply): void {
  const p = s.tracker.get(m.from)
  if (!s.isLeader || p === undefined) return
  if (m.read > s.reads.round) fail(`${m.from} answered the read round ${m.read}, but only ${s.reads.round} were started in this term`)
  hear(s, p)
  if (m.read >= p.ackedRound) p.stored = m.stored ?? Infinity
  p.answered(m.read)
  if (m.read >= s.reads.fullRound && s.reads.confirmed < s.reads.fullRound) s.reads.quickest.add(m.from)
  if (!p.takeRetry()) return
  if (p.state === 'probe') {
    // An empty append gets the same answer, and follows the entries if they are still on their way.
    const prevTerm = p.probeHasEntries ? s.log.termAt(p.next - 1) : undefined
    if (prevTerm === undefined) {
      p.probeSent = false
      s.replicatePending = true
    } else sendAppend(s, p, prevTerm, [])
  } else if (p.state === 'replicate' && p.fetching === 0) {
    // No append in flight was acknowledged for a while. If the last one was lost, nothing else would reveal it. The follower refuses an
    // empty append in that case, and the leader goes back to `probe`.
    const prevTerm = s.log.termAt(p.next - 1)
    if (prevTerm !== undefined) sendAppend(s, p, prevTerm, [])
  }
}

export function onFetched (s: RaftState, member: MemberId, from: number, entries: readonly Entry[]): void {
  const p = s.tracker.get(member)
  if (!s.isLeader || p === undefined || p.fetching !== from) return
  p.fetching = 0
  s.replicatePending = true
  // An acknowledgement arrived meanwhile, and the follower needs other entries now.
  if (p.next !== from) return
  if (entries.length === 0) {
    requireSnapshot(s, p)
    return
  }
  const prevTerm = s.log.termAt(from - 1)
  // These entries were compacted meanwhile. The next replication decides whether the follower needs a snapshot.
  if (prevTerm === undefined) return
  for (let i = 0; i < entries.length; i++) {
    // The entries were read before the log was truncated. The next replication reads them again.
    if (entries[i].index !== from + i || s.log.termAt(from + i) !== entries[i].term) return
  }
  sendAppend(s, p, prevTerm, entries)
}

export function onSnapshotSent (s: RaftState, member: MemberId, index: number): void {
  const p = s.tracker.get(member)
  if (!s.isLeader || p === undefined || p.state !== 'snapshot') return
  p.becomeProbe()
  p.next = Math.max(p.next, Math.min(index, s.log.lastIndex) + 1)
  // The member acknowledges the snapshot when it is installed. It would refuse an append before that, and would get the snapshot again.
  p.probeSent = true
  p.snapshotSentAt = s.ticks
}

export function onSnapshotFailed (s: RaftState, member: MemberId): void {
  const p = s.tracker.get(member)
  if (!s.isLeader || p === undefined || p.state !== 'snapshot') return
  p.failedSnapshots++
  // If the leader has the whole log, it probes at the end. The member refuses that probe, and the leader may choose the snapshot again.
  // A probe at the start would succeed, so the transfer could never resume.
  p.becomeProbe((s.log.prevIndex === 0 ? s.log.lastIndex : s.log.prevIndex) + 1)
  // Try again after the next reply to a heartbeat. An immediate retry would be a busy loop if the member keeps failing.
  p.probeSent = true
}
