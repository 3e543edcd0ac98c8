import { fail } from './assert.js'
import { decodeConfiguration } from './configuration.js'
import { becomeFollower } from './roles.js'
import type { ConfigurationAt } from './configuration-history.js'
import type { RaftState } from './state.js'
import type { Append, AppendReply, Commit, Entry, Heartbeat, InstallSnapshot, MemberId, Offer, SnapshotMeta } from './types.js'

/** Handles the messages of the leader (Raft §5.3, §7). */

/** Called with a message of the current term that only its leader sends. Candidates yield to it. */
export function hearLeader (s: RaftState, leader: MemberId): void {
  becomeFollower(s, s.term, leader)
  s.electionElapsed = 0
  s.leaderHeardAt = s.ticks
}

export function onAppend (s: RaftState, m: Append): void {
  hearLeader(s, m.from)
  const { log } = s
  let { prevIndex, prevTerm, entries } = m
  if (entries.length > 0 && entries[0].index !== prevIndex + 1) {
    fail(`an append after index ${prevIndex} starts with entry ${entries[0].index}`)
  }
  if (prevIndex < log.commit) {
    // An old append, or the leader does not know yet how much is committed here. Skip the committed entries, which must never be truncated.
    const known = log.commit - prevIndex
    if (entries.length <= known) {
      acknowledge(s, m.from, log.commit)
      return
    }
    prevIndex = log.commit
    prevTerm = entries[known - 1].term
    entries = entries.slice(known)
    const agrees = log.matches(prevIndex, prevTerm)
    if (!agrees) fail(`the leader '${m.from}' of term ${m.term} has another entry at index ${prevIndex}, which is committed here`)
  }
  if (!log.matches(prevIndex, prevTerm)) {
    const hint = log.findConflictByTerm(Math.min(prevIndex, log.lastIndex), prevTerm)
    s.respond({ ...reply(s, m.from, prevIndex), rejected: true, hintIndex: hint.index, hintTerm: hint.term })
    return
  }
  appendFresh(s, prevIndex, entries)
  // This append did not verify the later entries in this log, so it must not commit them.
  const verified = prevIndex + entries.length
  log.commitTo(Math.min(m.commit, verified))
  acknowledge(s, m.from, verified)
}

/**
 * Appends the entries that are not in the log yet. Truncates only at a real conflict, because an old append may end before the log
 * does (Raft §5.3, figure 2).
 */
function appendFresh (s: RaftState, prevIndex: number, entries: readonly Entry[]): void {
  const { log } = s
  let fresh = 0
  if (prevIndex < log.lastIndex) while (fresh < entries.length && log.matches(entries[fresh].index, entries[fresh].term)) fresh++
  if (fresh === entries.length) return
  const configurations = configurationsIn(entries, fresh)
  const first = entries[fresh].index
  if (first <= log.lastIndex) {
    log.truncate(first)
    s.configurations.truncate(first)
  }
  for (let i = fresh; i < entries.length; i++) log.append(entries[i])
  for (const { index, configuration } of configurations) s.configurations.append(index, configuration)
}

/** Decodes the configurations before anything is changed, so that invalid data cannot leave an incomplete append behind. */
function configurationsIn (entries: readonly Entry[], from: number): ConfigurationAt[] {
  const found: ConfigurationAt[] = []
  for (let i = from; i < entries.length; i++) {
    if (entries[i].kind === 'config') found.push({ index: entries[i].index, configuration: decodeConfiguration(entries[i].data) })
  }
  return found
}

export function onHeartbeat (s: RaftState, m: Heartbeat): void {
  hearLeader(s, m.from)
  s.log.commitTo(m.commit)
  s.respond({ type: 'heartbeat-reply', from: s.id, to: m.from, term: s.term, read: m.read, stored: s.log.stored })
}

export function onCommit (s: RaftState, m: Commit): void {
  hearLeader(s, m.from)
  s.log.commitTo(m.commit)
}

export function onOffer (s: RaftState, m: Offer): void {
  hearLeader(s, m.from)
  s.offered = Math.max(s.offered, m.index)
}

export function onInstallSnapshot (s: RaftState, m: InstallSnapshot): void {
  hearLeader(s, m.from)
  restore(s, m.meta)
  acknowledge(s, m.from, s.log.commit)
}

/**
 * Installs the snapshot of an earlier leader. It holds only committed entries, which every later leader has too. A large one takes minutes,
 * so a member that dropped it after each election might never catch up.
 */
export function onEarlierSnapshot (s: RaftState, { meta }: InstallSnapshot): void {
  if (s.isLeader || meta.index <= s.log.commit) return
  // A campaign ends, because the snapshot may have other voters.
  becomeFollower(s, s.term, s.leader)
  restore(s, meta)
  if (s.leader !== undefined) acknowledge(s, s.leader, s.log.commit)
}

function restore (s: RaftState, meta: SnapshotMeta): void {
  const { log } = s
  if (meta.index > log.commit) {
    if (log.matches(meta.index, meta.term)) {
      log.commitTo(meta.index)
    } else {
      log.reset(meta)
      s.configurations.reset(meta.configurationIndex, meta.configuration)
      s.installing = meta
    }
  }
}

/**
 * Confirms that the log agrees with the leader's up to `index`. Waits until that part is durable. Otherwise, the leader could commit
 * entries that a crash removes.
 */
function acknowledge (s: RaftState, leader: MemberId, index: number): void {
  const message = reply(s, leader, index)
  if (index <= s.log.stored && s.termDurable) {
    s.send(message)
    return
  }
  // One acknowledgement is enough for all appends that become durable together.
  const last = s.afterDurable.at(-1)
  if (last === undefined || last.type !== 'append-reply' || last.rejected || last.to !== leader || last.term !== s.term) {
    s.sendAfterDurable(message)
  } else if (last.index < index) s.afterDurable[s.afterDurable.length - 1] = message
}

function reply (s: RaftState, to: MemberId, index: number): AppendReply {
  return { type: 'append-reply', from: s.id, to, term: s.term, index, rejected: false, hintIndex: 0, hintTerm: 0 }
}

/**
 * Tells the leader of an earlier term about this node's later term. Otherwise, a node whose term increased while it was cut off could never
 * rejoin: it cannot follow that leader, and because of check-quorum and pre-vote nothing else would raise the leader's term.
 */
export function answerStaleLeader (s: RaftState, to: MemberId): void {
  s.respond({ ...reply(s, to, 0), rejected: true })
}
