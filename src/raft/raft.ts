import { assert, assertIndex, fail } from './assert.js'
import { membersOf } from './configuration.js'
import { seekLeader, campaign, onPreVote, onPreVoteReply, onVote, onVoteReply, refuseVote, tally, tickElection } from './election.js'
import { answerStaleLeader, onAppend, onCommit, onEarlierSnapshot, onHeartbeat, onInstallSnapshot, onOffer } from './follower.js'
import { MARK } from './mark.js'
import { afterCommit, changeMembers } from './membership.js'
import { awaitLast, commitOffered, offerAwaited } from './offers.js'
import { canQuiesce, greet, hearMember, isFarewell, loseMember, onQuiesce, quiesce, wake, wakeFor, wakeToWork } from './quiesce.js'
import {
  confirmReads, isRoundPartial, loseReader, onReadIndexReply, onReadIndexRequest, readIndex, releaseEarlyReads, releaseOfferedReads,
  tickForwarded, tickStuckReads
} from './read-index.js'
import {
  advanceCommit, appendOwn, firstUnsent, onAppendReply, onFetched, onHeartbeatReply, onOwnStored, onSnapshotFailed, onSnapshotSent,
  replicate, sendHeartbeats
} from './replication.js'
import { goOn, restingMember } from './rest.js'
import { becomeFollower, setLeader, startHint } from './roles.js'
import { RaftState } from './state.js'
import { continueTransfer, loseTarget, onTimeoutNow, sendTimeoutNow, startTransfer, tickTransfer } from './transfer.js'
import { dataBytes } from './window.js'
import type {
  Core, Entry, EntryKind, HardState, InitialState, LinkCheck, MemberChange, MemberId, Message, Proposed, RaftOptions, RaftStatus, Ready,
  RestingMember, Role, SnapshotMeta, SoftState, StorageAck, StorageWrite, UnappliedLog
} from './types.js'

/** The empty list in every `Ready` that has nothing to report in a field. */
const NONE: readonly never[] = Object.freeze([])

/** Empties a list in place, and returns its items. Replacing it by a new list would fill V8's old generation. */
const take = <T>(list: T[]): readonly T[] => list.length > 0 ? list.splice(0) : NONE

/**
 * One member of a Raft group. It is synchronous and deterministic. Pass messages, ticks and requests to it, and after each call do what
 * {@link Raft.ready} returns. After an {@link InvariantError}, it must not be used any more.
 *
 * It keeps the byte arrays that it gets, so the caller must not change them afterwards.
 */
export class Raft implements Core {
  readonly #s: RaftState
  /** The hard state that storage got last. */
  #savedTerm: number
  #savedVote: MemberId | undefined
  #savedCommit: number
  /**
   * Whether the next write includes the commit index. That is so once in an election timeout at most: the index is only a hint for a
   * restart, and would be one more record for each write of a group that is written now and then.
   */
  #saveCommit = false
  /** Tick from which on the commit index may be saved again. */
  #saveCommitFrom = 0
  #reportedSoft: SoftState
  #reportedConfiguration: { index: number, committed: boolean }

  /** `initial`: what storage has loaded, or a member that goes on after a rest. */
  constructor (options: RaftOptions, initial: InitialState | RestingMember) {
    const s = this.#s = new RaftState(options, initial)
    if ('rest' in initial) goOn(s, initial)
    this.#savedTerm = initial.hardState.term
    this.#savedVote = initial.hardState.vote
    this.#savedCommit = initial.hardState.commit
    this.#reportedSoft = { role: s.role, term: s.term, leader: s.leader }
    this.#reportedConfiguration = { index: s.configurations.effective.index, committed: !s.configurationPending }
  }

  get id (): MemberId { return this.#s.id }
  get role (): Role { return this.#s.role }
  get term (): number { return this.#s.term }
  get leader (): MemberId | undefined { return this.#s.leader }
  get commit (): number { return this.#s.log.commit }
  get offered (): number { return this.#s.offered }
  get firstIndex (): number { return this.#s.log.prevIndex + 1 }
  get lastIndex (): number { return this.#s.log.lastIndex }
  get lastTerm (): number { return this.#s.log.lastTerm }
  get replicated (): number { return this.#s.isLeader ? this.#s.tracker.lowestMatch : this.commit }
  get quiesced (): boolean { return this.#s.quiesced }
  get closed (): boolean { return this.#s.options.closes?.(this.#s.configuration.policy) ?? false }

  unapplied (after: number): UnappliedLog { return this.#s.log.unapplied(after) }

  step (m: Message): void {
    const s = this.#s
    if (m.to !== s.id || m.from === s.id) fail(`a message from '${m.from}' to '${m.to}' was handed to '${s.id}'`)
    assertIndex(m.term, `the term of a ${m.type}`)
    wakeFor(s, m)
    hearMember(s, m)
    if (m.term > s.term) {
      if (!this.#enterTermOf(m)) return
    } else if (m.term < s.term) {
      this.#answerStale(m)
      if (m.type === 'install-snapshot') onEarlierSnapshot(s, m)
      return
    }
    this.#dispatch(m)
    this.#settle()
  }

  /** Enters the later term of a message. Returns false if the message must be ignored. */
  #enterTermOf (m: Message): boolean {
    const s = this.#s
    switch (m.type) {
      // A pre-vote names a term that may never begin. So does the reply that grants it.
      case 'pre-vote': return true
      case 'pre-vote-reply': if (m.granted) return true; break
      // A member that was removed or disconnected must not depose a leader that is active.
      case 'vote': if (s.hearsLeader && !m.transfer) return false; break
      default: break
    }
    becomeFollower(s, m.term, undefined)
    return true
  }

  /** Handles a message of an earlier term. Responds if the sender would otherwise wait for a response, or go on in its outdated term. */
  #answerStale (m: Message): void {
    const s = this.#s
    switch (m.type) {
      case 'offer':
      case 'append':
      case 'commit':
      case 'heartbeat':
      case 'install-snapshot':
      case 'quiesce':
        answerStaleLeader(s, m.from)
        return
      case 'pre-vote':
        onPreVote(s, m)
        return
      case 'pre-vote-reply':
        // The voter has an earlier term, and refuses because it has an active leader.
        if (!m.granted) onPreVoteReply(s, m)
        return
      case 'vote':
        refuseVote(s, m)
        return
      case 'read-index':
        s.respond({ type: 'read-index-reply', from: s.id, to: m.from, term: s.term, context: m.context, index: 0, refused: true })
        return
      // Ignore replies to requests of an earlier term, and commands of an earlier leader.
      case 'vote-reply':
      case 'append-reply':
      case 'heartbeat-reply':
      case 'read-index-reply':
      case 'timeout-now':
    }
  }

  #dispatch (m: Message): void {
    const s = this.#s
    switch (m.type) {
      case 'pre-vote': onPreVote(s, m); break
      case 'pre-vote-reply':
        // It may also be a late refusal from before the election. Then the member's next reply shows that it still follows.
        if (s.isLeader && isFarewell(s, m)) this.unreachable(m.from)
        else onPreVoteReply(s, m)
        break
      case 'vote': onVote(s, m); break
      case 'vote-reply': onVoteReply(s, m); break
      case 'append': onAppend(s, m); break
      case 'append-reply':
        onAppendReply(s, m)
        // Continue at once when the target has all entries, because no writes are accepted during a transfer.
        if (m.from === s.transfer?.target && !m.rejected) continueTransfer(s)
        break
      case 'commit': onCommit(s, m); break
      case 'offer': onOffer(s, m); break
      case 'heartbeat': onHeartbeat(s, m); break
      case 'heartbeat-reply': onHeartbeatReply(s, m); break
      case 'install-snapshot': onInstallSnapshot(s, m); break
      case 'timeout-now': onTimeoutNow(s, m); break
      case 'read-index': onReadIndexRequest(s, m); break
      case 'read-index-reply': onReadIndexReply(s, m); break
      case 'quiesce': onQuiesce(s, m); break
    }
  }

  /** Commits entries and answers reads after anything has changed. */
  #settle (): void {
    const s = this.#s
    while (s.isLeader && advanceCommit(s)) {
      // The commit index only moves with an entry of this term, so early reads can start now.
      releaseEarlyReads(s)
      afterCommit(s)
    }
    if (s.isLeader) confirmReads(s)
    else if (s.offered > 0) {
      commitOffered(s)
      if (s.reads.forwardedCount > 0) releaseOfferedReads(s)
    }
  }

  tick (now: number): void {
    const s = this.#s
    s.now = Math.max(s.now, now)
    if (s.quiesced) return
    s.ticks++
    if (this.#savedCommit !== s.log.commit && s.ticks >= this.#saveCommitFrom) {
      this.#saveCommit = true
      this.#saveCommitFrom = s.ticks + s.options.electionTicks
    }
    if (s.isLeader) this.#tickLeader()
    else {
      tickForwarded(s)
      tickElection(s)
    }
    this.#settle()
  }

  #tickLeader (): void {
    const s = this.#s
    const own = s.tracker.get(s.id)
    if (own !== undefined) own.heardAt = s.ticks
    // Check-quorum (Ongaro §6.2): without replies from a majority for an election timeout, this leader cannot commit anything, and another
    // one may have been elected.
    if (s.ticks - s.tracker.quorum('heardAt') >= s.options.electionTicks) {
      becomeFollower(s, s.term, undefined)
      return
    }
    tickTransfer(s)
    tickStuckReads(s)
    s.tracker.dismiss(s.configuration, s.configurations.effective.index, s.ticks)
    if (++s.heartbeatElapsed < s.options.heartbeatTicks) return
    s.heartbeatElapsed = 0
    for (const p of s.tracker.all) p.heartbeatTick()
    sendHeartbeats(s)
    continueTransfer(s)
  }

  propose (data: readonly Uint8Array[], time: number, notes?: ReadonlyArray<Entry['note']>): Proposed {
    assert(data.length > 0, 'a proposal needs at least one command')
    return this.#append('command', data, time, notes)
  }

  awaitLast (member: MemberId): void { awaitLast(this.#s, member) }

  mark (time: number, data: Uint8Array = MARK): Proposed { return this.#append('noop', [data], time) }

  #append (kind: EntryKind, data: readonly Uint8Array[], time: number, notes?: ReadonlyArray<Entry['note']>): Proposed {
    const s = this.#s
    if (!s.isLeader) return { ok: false, reason: 'not-leader', detail: 'this member does not lead the group' }
    if (this.closed) return { ok: false, reason: 'closed', detail: 'the configuration in force closes the log' }
    if (s.transfer !== undefined) {
      return { ok: false, reason: 'transferring', detail: `leadership is being handed to '${s.transfer.target}'` }
    }
    let bytes = 0
    for (let i = 0; i < data.length; i++) bytes += dataBytes(data[i], notes?.[i])
    const { uncommittedBytes } = s.log
    const { maxUncommittedBytes } = s.options
    if (uncommittedBytes > 0 && uncommittedBytes + bytes > maxUncommittedBytes) {
      const detail = `${uncommittedBytes} bytes wait to be committed, and ${bytes} more are over the bound of ${maxUncommittedBytes}`
      return { ok: false, reason: 'busy', detail }
    }
    // Many groups are quiet again before a heartbeat is due.
    wakeToWork(s)
    for (let i = 0; i < data.length; i++) appendOwn(s, kind, data[i], time, notes?.[i])
    return { ok: true, index: s.log.lastIndex, term: s.term }
  }

  changeMembers (changes: readonly MemberChange[], time: number, expectedIndex?: number, policy?: string, commandSet?: number): Proposed {
    if (this.#s.isLeader) wake(this.#s)
    const proposed = changeMembers(this.#s, changes, time, expectedIndex, policy, commandSet)
    this.#settle()
    return proposed
  }

  possibleMembers (): { index: number, members: ReadonlySet<MemberId> } {
    const { configurations, log: { commit } } = this.#s
    return {
      index: configurations.at(commit).index,
      members: new Set(configurations.from(commit).flatMap(({ configuration }) => membersOf(configuration)))
    }
  }

  transfer (to?: MemberId): Proposed {
    if (this.#s.isLeader) wake(this.#s)
    return startTransfer(this.#s, to)
  }

  readIndex (context: number, now: number, lease = false): void {
    const s = this.#s
    s.now = Math.max(s.now, now)
    wakeToWork(s)
    readIndex(s, context, lease)
    this.#settle()
  }

  get isReadRoundPartial (): boolean { return isRoundPartial(this.#s) }

  widenReadRound (): void {
    if (isRoundPartial(this.#s)) sendHeartbeats(this.#s)
    this.#settle()
  }

  seekLeader (among?: readonly MemberId[]): void {
    // The first term has no leader: the group is founded in it. But a founder or a new member may learn of members from later terms.
    if (this.#s.term > 1 || among !== undefined) seekLeader(this.#s, among)
  }

  campaign (pre = true): void {
    wake(this.#s)
    campaign(this.#s, pre)
    this.#settle()
  }

  unreachable (member: MemberId, yields = false): void {
    const s = this.#s
    if (s.isLeader) {
      loseMember(s, member)
      loseReader(s, member)
      loseTarget(s, member)
      return
    }
    if (member !== s.leader) return
    wake(s)
    // With lease reads, the leader may still be active and rely on this member not to vote.
    if (s.options.leaseReads || !s.mayCampaign) return
    setLeader(s, undefined)
    s.leaderHeardAt = -Infinity
    startHint(s, yields)
  }

  reachable (member: MemberId): void {
    const s = this.#s
    const p = s.tracker.get(member)
    if (!s.isLeader || p === undefined || member === s.id) return
    // Its node was away, and its group may not be open yet. So it counts as gone until it sends something.
    p.unreachable = true
    greet(s, p)
    if (s.quiesced) return
    // The appends in flight were lost with the old connection.
    if (p.state === 'replicate' && p.match < p.next - 1) p.becomeProbe(s.log.prevIndex + 1)
    p.probeSent = false
    s.replicatePending = true
  }

  snapshotSent (member: MemberId, index: number): void { onSnapshotSent(this.#s, member, index) }
  snapshotFailed (member: MemberId): void { onSnapshotFailed(this.#s, member) }
  fetched (member: MemberId, from: number, entries: readonly Entry[]): void { onFetched(this.#s, member, from, entries) }

  hasReady (): boolean {
    const s = this.#s
    return s.replicatePending || s.messages.length > 0 || s.log.hasCommitted || this.#hasWrite() ||
      s.readResults.length > 0 || s.fetches.length > 0 || s.snapshotsNeeded.length > 0 ||
      this.#softChanged() || this.#configurationChanged()
  }

  takeLivenessChange (): boolean {
    const { livenessChanged } = this.#s
    this.#s.livenessChanged = false
    return livenessChanged
  }

  #hasWrite (): boolean {
    const { log, afterDurable, installing, term, vote } = this.#s
    return log.written < log.lastIndex || afterDurable.length > 0 || installing !== undefined ||
      term !== this.#savedTerm || vote !== this.#savedVote || (this.#saveCommit && log.commit !== this.#savedCommit)
  }

  ready (): Ready {
    const s = this.#s
    if (s.replicatePending) replicate(s)
    s.reads.open = undefined
    const write = this.#takeWrite()
    return {
      write,
      messages: take(s.messages),
      committed: s.log.takeCommitted(s.options.maxCommittedBytes),
      reads: take(s.readResults),
      fetches: take(s.fetches),
      snapshots: take(s.snapshotsNeeded),
      soft: this.#takeSoft(),
      configuration: this.#takeConfiguration()
    }
  }

  #takeWrite (): StorageWrite | undefined {
    if (!this.#hasWrite()) return undefined
    const s = this.#s
    const { log } = s
    const entries = log.written < log.lastIndex ? log.takeUnwritten() : NONE
    const snapshot = s.installing
    const changed = s.term !== this.#savedTerm || s.vote !== this.#savedVote
    const mustSync = snapshot !== undefined || entries.length > 0 || changed
    const hardState: HardState | undefined = changed || this.#saveCommit ? { term: s.term, vote: s.vote, commit: log.commit } : undefined
    const messages = take(s.afterDurable)
    s.installing = undefined
    this.#savedTerm = s.term
    this.#savedVote = s.vote
    if (hardState !== undefined) this.#savedCommit = log.commit
    this.#saveCommit = false
    return {
      snapshot, entries, hardState, mustSync, messages, ack: { term: log.lastTerm, lastIndex: log.lastIndex, generation: log.generation }
    }
  }

  #softChanged (): boolean {
    const { role, term, leader } = this.#s
    return role !== this.#reportedSoft.role || term !== this.#reportedSoft.term || leader !== this.#reportedSoft.leader
  }

  #takeSoft (): SoftState | undefined {
    if (!this.#softChanged()) return undefined
    const { role, term, leader } = this.#s
    return this.#reportedSoft = { role, term, leader }
  }

  #configurationChanged (): boolean {
    const { index, committed } = this.#reportedConfiguration
    return this.#s.configurations.effective.index !== index || (!committed && index <= this.#s.log.commit)
  }

  #takeConfiguration (): Ready['configuration'] {
    if (!this.#configurationChanged()) return undefined
    const { index, configuration } = this.#s.configurations.effective
    const committed = !this.#s.configurationPending
    this.#reportedConfiguration = { index, committed }
    return { configuration, index, committed }
  }

  stored (ack: StorageAck): void {
    const s = this.#s
    // Entries of an earlier generation may have been overwritten meanwhile, even up to the same index. (etcd and ra had this bug with
    // asynchronous appends.) A write of the current generation always follows, and its acknowledgement includes the entries that are left.
    if (ack.generation !== s.log.generation) return
    const isInLog = s.log.matches(ack.lastIndex, ack.term)
    if (!isInLog) fail(`storage acknowledged index ${ack.lastIndex} of term ${ack.term}, which the log does not have`)
    // The first write of a generation contains the present term, so the term is durable now.
    s.durableTerm = s.term
    s.log.storedTo(ack.lastIndex)
    if (s.role === 'candidate') tally(s)
    if (s.isLeader) onOwnStored(s)
    this.#settle()
    if (s.isLeader) offerAwaited(s)
  }

  applied (index: number): void { this.#s.log.appliedTo(index) }

  compact (meta: SnapshotMeta, trailing: number): number {
    const { log, configurations } = this.#s
    assertIndex(trailing, 'the number of trailing entries')
    const index = Math.min(meta.index - trailing, log.applied)
    if (index > log.prevIndex) configurations.compact(index)
    return log.compact(index)
  }

  snapshotMeta (index: number): SnapshotMeta {
    const { log, configurations } = this.#s
    assert(index <= log.handedOut, `cannot take a snapshot of index ${index}: the state machine only has entries up to ${log.handedOut}`)
    const term = log.termAt(index)
    assert(term !== undefined, `cannot take a snapshot of index ${index}: it is no longer in the log`)
    const { configuration, index: configurationIndex } = configurations.at(index)
    return { index, term, time: log.timeAt(index), configuration, configurationIndex }
  }

  canQuiesce (isLinked: LinkCheck = () => true): boolean { return canQuiesce(this.#s, isLinked) }
  quiesce (isLinked: LinkCheck = () => true): void { quiesce(this.#s, isLinked) }
  dropCache (): void { this.#s.log.dropCache() }
  dropSent (): void { this.#s.log.dropCache(this.#s.isLeader ? firstUnsent(this.#s) : Infinity) }
  rest (): RestingMember | undefined { return this.hasReady() ? undefined : restingMember(this.#s, this.#savedCommit) }

  heartbeat (): void { if (this.#s.isLeader && !this.#s.quiesced) sendHeartbeats(this.#s) }

  abdicate (): void {
    const s = this.#s
    if (this.transfer(undefined).ok && s.transfer !== undefined) sendTimeoutNow(s, s.transfer.target)
  }

  wake (): void { wake(this.#s) }

  stepDown (): void {
    const s = this.#s
    wake(s)
    if (s.role !== 'follower') becomeFollower(s, s.term, undefined)
    s.hintTries = 0
  }

  status (): RaftStatus {
    const s = this.#s
    const { log } = s
    const { index: configurationIndex, configuration } = s.configurations.effective
    const committed = s.configurations.at(log.commit)
    return {
      id: s.id,
      role: s.role,
      term: s.term,
      vote: s.vote,
      leader: s.leader,
      commit: log.commit,
      handedOut: log.handedOut,
      applied: log.applied,
      firstIndex: log.prevIndex + 1,
      lastIndex: log.lastIndex,
      storedIndex: log.stored,
      configuration,
      configurationIndex,
      configurationPending: s.configurationPending,
      committedConfiguration: committed.configuration,
      committedConfigurationIndex: committed.index,
      lastTerm: s.log.lastTerm,
      transferTarget: s.transfer?.target,
      quiesced: s.quiesced,
      uncommittedBytes: log.uncommittedBytes,
      progress: s.isLeader ? s.tracker.all.filter(p => p.departsAt === 0).map(p => p.view(s.ticks, s.options.electionTicks)) : [],
      round: s.reads.round,
      termCommitted: s.termCommitted
    }
  }
}
