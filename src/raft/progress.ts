import type { MemberId, ProgressView } from './types.js'

/** The appends to one follower that are not acknowledged yet. Their number and their bytes are limited. */
export class Inflights {
  readonly #maxCount: number
  readonly #maxBytes: number
  readonly #ends: number[] = []
  readonly #sizes: number[] = []
  #head = 0
  #bytes = 0

  constructor (maxCount: number, maxBytes: number) {
    this.#maxCount = maxCount
    this.#maxBytes = maxBytes
  }

  get count (): number { return this.#ends.length - this.#head }
  get bytes (): number { return this.#bytes }
  get full (): boolean { return this.count >= this.#maxCount || this.#bytes >= this.#maxBytes }

  add (lastIndex: number, bytes: number): void {
    this.#ends.push(lastIndex)
    this.#sizes.push(bytes)
    this.#bytes += bytes
  }

  /** Removes the appends that end at `index` or before it. */
  freeTo (index: number): void {
    while (this.#head < this.#ends.length && this.#ends[this.#head] <= index) this.#bytes -= this.#sizes[this.#head++]
    if (this.#head === this.#ends.length) this.reset()
    else if (this.#head >= 64 && this.#head * 2 > this.#ends.length) {
      this.#ends.splice(0, this.#head)
      this.#sizes.splice(0, this.#head)
      this.#head = 0
    }
  }

  reset (): void {
    this.#ends.length = this.#sizes.length = 0
    this.#head = 0
    this.#bytes = 0
  }
}

/**
 * The leader's knowledge of one member. `probe`: the leader doesn't know where the logs match, and sends one append at a time.
 * `replicate`: the logs match, and appends are pipelined. `snapshot`: the member needs entries that are gone, so the leader sends nothing
 * until the snapshot has arrived.
 */
export class Progress {
  readonly id: MemberId
  readonly inflights: Inflights
  state: 'probe' | 'replicate' | 'snapshot' = 'probe'
  /** Highest index up to which the member's log is durable and equal to the leader's. */
  match = 0
  /** Index of the next entry to send. */
  next: number
  /** In `probe`: an append is in flight. The next one is sent after the reply, or after a heartbeat tick. */
  probeSent = false
  /** True if the probe that was sent carries entries. A retry leaves them out, because they may still be on their way over a slow link. */
  probeHasEntries = false
  /** First index of the {@link LogFetch} that is running. 0: none. */
  fetching = 0
  /** Tick at which a snapshot was completely sent that the member has not acknowledged yet. */
  snapshotSentAt = -Infinity
  /** Number of snapshots for this member that have failed under this leader. */
  failedSnapshots = 0
  /** Highest commit index sent in an append. */
  sentCommit = 0
  /** Highest read round that the member has confirmed. */
  ackedRound = 0
  /** Last index that the member had synced when it confirmed `ackedRound`, or Infinity. Its entries need not be the leader's. */
  stored = Infinity
  /** Indexes that callers on the member wait for, and that the leader has not synced yet. Ascending. */
  readonly awaited: number[] = []
  /** Tick at which the last message of the member arrived. */
  heardAt: number
  /** No reply has arrived yet, and `heardAt` is only the tick at which this leader began to wait for one. */
  isPresumed = true
  /** The connection to the member was closed, and no message has arrived since. */
  unreachable = false
  /** The leader has greeted the member after its link came back, and no message has arrived since. */
  isGreeted = false
  /** Added to the group by this leader. No message has arrived yet. */
  isNew = false
  /** The member needs a snapshot before it can take entries. Unlike `state`, this stays true between the attempts to send one. */
  needsSnapshot = false
  learner = false
  /**
   * Tick until which a removed member still gets the log, so that it learns of its removal. It does not count for any quorum. 0: the member
   * was not removed.
   */
  departsAt = 0
  /** Highest commit index that the member has confirmed. */
  knownCommit = 0
  /** Highest commit index that was sent in a heartbeat, and the first round that had it. */
  #sentCommit = 0
  #sentCommitRound = 0
  /** Whether the next reply to a heartbeat triggers a retry. See {@link heartbeatTick}. */
  #retryDue = false
  #matchAtTick = -1

  constructor (id: MemberId, next: number, now: number, inflights: Inflights) {
    this.id = id
    this.next = next
    this.heardAt = now
    this.inflights = inflights
  }

  /**
   * Looks for the position where the logs match. `first`: index of the first entry that the leader's log still has.
   *
   * The member may have more entries than `match` says, because this leader does not know what earlier leaders sent. So the leader begins
   * at `first`, and only a refusal there proves that the member needs a snapshot. Otherwise the member would refuse a snapshot that it does
   * not need, and an idle group would offer it again and again.
   */
  becomeProbe (first = 0): void {
    this.state = 'probe'
    this.next = Math.max(this.match + 1, first)
    this.#resetFlow()
  }

  becomeReplicate (): void {
    this.state = 'replicate'
    this.needsSnapshot = false
    this.next = this.match + 1
    this.#resetFlow()
  }

  becomeSnapshot (): void {
    this.state = 'snapshot'
    this.needsSnapshot = true
    this.#resetFlow()
  }

  /** Records that the logs match up to `index`. Returns true if this was not known. */
  acked (index: number): boolean {
    this.next = Math.max(this.next, index + 1)
    if (index <= this.match) return false
    this.match = index
    this.snapshotSentAt = -Infinity
    return true
  }

  /**
   * Records that the member refused an append after `prevIndex`. Returns false for an old reply, which changes nothing: a late or repeated
   * refusal must not undo a later success.
   */
  refused (prevIndex: number, hint: number): boolean {
    if (this.state === 'snapshot' || prevIndex <= this.match) return false
    if (this.state === 'replicate') this.becomeProbe()
    else if (this.next - 1 !== prevIndex) return false
    // The hint may be higher than `match`, because the member may have entries that are not durable yet.
    this.next = Math.max(Math.min(prevIndex, hint + 1), this.match + 1)
    this.probeSent = this.probeHasEntries = false
    return true
  }

  /** Called at each heartbeat tick. Appends that were in flight at the last tick and are still not acknowledged count as lost. */
  heartbeatTick (): void {
    // In `probe`, a retry is due even if no append is in flight, because an unreachable member was sent nothing.
    this.#retryDue = this.state === 'probe' || (this.match < this.next - 1 && this.match === this.#matchAtTick)
    this.#matchAtTick = this.match
  }

  /**
   * Called with each reply to a heartbeat. Returns true if something must be sent again, at most once for each heartbeat tick. Thousands of
   * read rounds a second would otherwise repeat an append that the member is still storing.
   */
  takeRetry (): boolean {
    const due = this.#retryDue
    this.#retryDue = false
    return due
  }

  /** Records that the heartbeat of `round` has sent `commit`. */
  heartbeatSent (commit: number, round: number): void {
    if (commit > this.#sentCommit) {
      this.#sentCommit = commit
      this.#sentCommitRound = round
    }
  }

  answered (round: number): void {
    this.ackedRound = Math.max(this.ackedRound, round)
    if (round >= this.#sentCommitRound) this.knownCommit = Math.max(this.knownCommit, this.#sentCommit)
  }

  heard (now: number): void {
    this.heardAt = now
    this.unreachable = this.isGreeted = this.isNew = this.isPresumed = false
  }

  view (now: number, within: number): ProgressView {
    const { id, state, match, next, learner, ackedRound: answered } = this
    const recentlyActive = !this.unreachable && now - this.heardAt < within
    const isPresumed = recentlyActive && this.isPresumed
    const view = { member: id, state, match, next, recentlyActive, isPresumed, inflight: this.inflights.count, learner, answered }
    return this.needsSnapshot ? { ...view, needsSnapshot: true } : view
  }

  #resetFlow (): void {
    this.inflights.reset()
    this.probeSent = this.probeHasEntries = false
    this.fetching = 0
    this.#retryDue = false
  }
}
