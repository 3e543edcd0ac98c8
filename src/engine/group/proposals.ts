import { BusyError, ClosedError, NotLeaderError, UnknownOutcomeError } from '../../errors.js'
import { Fifo } from '../../base/async/fifo.js'
import { RecentAmount } from '../../base/recent-amount.js'
import { notLeader, refusalError } from './refusals.js'
import { abortReason } from '../../base/async/signals.js'
import { dataBytes } from '../../raft/window.js'
import { WaitingCall } from './waiting-call.js'
import type { Note } from './group-handle.js'
import type { Core, Entry } from '../../raft/types.js'

/** The log index of one command, and what the state machine returned for it. */
export interface ProposalResult { readonly index: number, readonly result: Uint8Array }

/** Larger batches save nothing, and add latency on the followers. */
const MAX_BATCH_BYTES = 1 << 20
const MAX_BATCH_ENTRIES = 4_096
/**
 * Bytes of unapplied entries that keep network, disks and state machine busy. With more, turns and syncs take so long that the leader loses
 * its place. And a write that times out in the log has an unknown outcome, while one in the queue is refused.
 */
const WINDOW_BYTES = 4 << 20
/** Largest window, if the majority is far away. The additional entries are on their way, and keep nothing busy. */
const MAX_WINDOW_BYTES = 16 << 20

/** One write of a caller. It is queued, then appended to the log at the indexes `first` to `last` in `term`, then settled. */
class Proposal extends WaitingCall<ProposalResult[]> {
  first = 0
  last = 0
  /** 0 until it is appended. */
  term = 0
  /** Size of its commands, as the core counts it. */
  bytes = 0
  /** Monotonic time after which it is refused if it is still queued. */
  appendBy = Infinity
  note: Note | undefined
  readonly results: ProposalResult[] = []

  constructor (
    readonly commands: readonly Uint8Array[], signal: AbortSignal | undefined, readonly namespace: string,
    resolve: (answers: ProposalResult[]) => void, reject: (error: Error) => void
  ) {
    super(signal, resolve, reject)
  }

  handleEvent (): void {
    const reason = abortReason(this.signal as AbortSignal)
    if (this.term === 0) {
      this.fail(reason)
    } else {
      this.fail(new UnknownOutcomeError(
        `the write at index ${this.first} of ${this.namespace} was aborted while it was waiting for commit (${reason.message}): ` +
        'it may still be committed, so read before trying again', { cause: reason }))
    }
  }
}

/** Writes that go to the core together. `notes` has a gap for each command without one. */
interface Batch { batch: Proposal[], commands: readonly Uint8Array[], notes: ReadonlyArray<Entry['note']>, bytes: number }

/**
 * The writes that wait for commit, by log index.
 *
 * Losing leadership settles no write, because the next leader may still commit what this one appended. A write is settled
 * when an entry is applied:
 *
 * - If the entry has the index and the term of the write, the write succeeded.
 * - If the entry has a later term than the write, and the index of the write or a lower one, the write has failed. All future leaders have
 *   that entry (Raft §5.4.3), and terms never decrease along a log, so the write can never be committed.
 *
 * The lower indexes matter. Otherwise, a write that the next leader truncated would wait until new entries reach its
 * index, which may be never.
 */
export class Proposals {
  readonly #namespace: string
  readonly #maxQueued: number
  readonly #maxQueuedBytes: number
  /** Bytes of the writes that were applied in the last round trip. Kept from a full window until no write waits any more. */
  #recent: RecentAmount | undefined
  #roundTripMs = 0
  #queuedBytes = 0
  readonly #queue = new Fifo<Proposal>()
  /** Writes appended since this node last became leader, ascending by index. */
  readonly #appended = new Fifo<Proposal>()
  /** Writes appended in earlier terms that this node led. Their indexes may overlap. Nearly always empty. */
  #earlier: Proposal[] = []

  constructor (namespace: string, maxQueued: number, maxUncommittedBytes: number) {
    this.#namespace = namespace
    this.#maxQueued = maxQueued
    this.#maxQueuedBytes = maxUncommittedBytes
  }

  get queued (): number { return this.#queue.length }
  get waiting (): number { return this.#queue.length + this.#appended.length + this.#earlier.length }

  /**
   * Queues a write for the next turn. (This and `HostedGroup.propose` are not `async`, because one more promise would cost
   * more than everything else.)
   */
  enqueue (commands: readonly Uint8Array[], signal: AbortSignal | undefined, appendBy = Infinity, note?: Note): Promise<ProposalResult[]> {
    if (signal?.aborted === true) return Promise.reject(abortReason(signal))
    // The size of this write does not count, or small writes would always take the room that a large one needs.
    if (this.#queue.length >= this.#maxQueued || this.#queuedBytes >= this.#maxQueuedBytes) return Promise.reject(this.#busy())
    return new Promise((resolve, reject) => {
      const proposal = new Proposal(commands, signal, this.#namespace, resolve, reject)
      proposal.appendBy = appendBy
      proposal.note = note
      proposal.bytes = note?.bytes.length ?? 0
      for (const command of commands) proposal.bytes += dataBytes(command)
      this.#queuedBytes += proposal.bytes
      this.#queue.push(proposal)
    })
  }

  /** Resolves when an entry that was appended in another way is applied. Used for membership changes. */
  async track (index: number, term: number, signal: AbortSignal | undefined): Promise<ProposalResult[]> {
    return await new Promise((resolve, reject) => {
      this.#append(new Proposal([], signal, this.#namespace, resolve, reject), index, index, term)
    })
  }

  /**
   * Hands queued writes to the core, in order, while there is room. Returns the number of appended commands.
   *
   * @param unapplied - bytes of the log entries that are not applied yet
   */
  submit (core: Core, wallMs: number, { now, unapplied } = { now: 0, unapplied: 0 }): number {
    // Never more than the limit on uncommitted bytes, so the core does not refuse a write as busy.
    const windowBytes = Math.min(WINDOW_BYTES + (this.#recent?.sum(now, this.#roundTripMs) ?? 0), MAX_WINDOW_BYTES, this.#maxQueuedBytes)
    let appended = 0
    while (this.#queue.length > 0) {
      const { batch, commands, notes, bytes } = this.#nextBatch(core, now, unapplied, windowBytes)
      if (batch.length === 0) break
      const proposed = core.propose(commands, wallMs, notes)
      if (proposed.ok) {
        appended += this.#recordIndexes(batch, proposed.index - commands.length + 1, proposed.term)
        unapplied += bytes
      } else {
        for (const proposal of batch) proposal.fail(refusalError(this.#namespace, proposed.reason, proposed.detail, core.leader))
      }
    }
    return appended
  }

  /** Lets the window grow by the writes that are applied within one round trip to the majority. 0: the majority is near. */
  followDistance (roundTripMs: number): void {
    this.#roundTripMs = roundTripMs
    this.#recent = roundTripMs === 0 ? undefined : this.#recent ?? new RecentAmount()
  }

  /** Refuses the queued writes that have waited too long, and drops the aborted ones. */
  expire (now: number): void {
    if (this.#queue.length === 0) return
    for (const proposal of this.#queue.drain()) {
      if (this.#isWanted(proposal, now)) this.#queue.push(proposal)
      else this.#queuedBytes -= proposal.bytes
    }
  }

  /** Settles the writes that these applied entries decide. `results[i]` belongs to `entries[i]`. */
  applied (entries: readonly Entry[], results: readonly Uint8Array[], now = 0): void {
    const last = entries[entries.length - 1].index
    let bytes = 0
    let head = this.#appended.first
    while (head !== undefined && head.first <= last) {
      this.#match(head, entries, results)
      if (!head.settled) break
      bytes += head.bytes
      this.#appended.shift()
      head = this.#appended.first
    }
    if (this.waiting === 0) this.#recent = undefined
    this.#recent?.add(bytes, now, this.#roundTripMs)
    for (const proposal of this.#earlier) this.#match(proposal, entries, results)
    this.#committed(entries[entries.length - 1].term)
  }

  /** Settles the writes up to `index`, whose entries were replaced by a snapshot. It does not show whether they were committed. */
  replacedBySnapshot (index: number, term: number): void {
    const unknown = (proposal: Proposal): void => {
      if (proposal.first > index) return
      proposal.fail(new UnknownOutcomeError(
        `a snapshot of ${this.#namespace} up to index ${index} replaced the write at index ${proposal.first}, whose outcome is unknown: ` +
        'read before trying again'))
    }
    while (this.#appended.first !== undefined && this.#appended.first.first <= index) unknown(this.#appended.shift() as Proposal)
    for (const proposal of this.#earlier) unknown(proposal)
    this.#committed(term)
  }

  /** Settles all writes because the group ends: those never appended with `refused`, those appended with `unknown`. */
  end (refused: Error, unknown: Error): void {
    for (const proposal of this.#queue.drain()) proposal.fail(refused)
    for (const proposal of [...this.#appended.drain(), ...this.#earlier]) proposal.fail(unknown)
    this.#earlier = []
    this.#queuedBytes = 0
  }

  #nextBatch (core: Core, now: number, unapplied: number, windowBytes: number): Batch {
    const batch: Proposal[] = []
    const commands: Uint8Array[] = []
    const notes: Uint8Array[] = []
    let bytes = 0
    while (this.#queue.first !== undefined) {
      const proposal = this.#queue.first
      const { note } = proposal
      if (note !== undefined && note.term !== core.term) proposal.fail(notLeader(this.#namespace, core.leader))
      if (this.#isWanted(proposal, now)) {
        // A write of any size fits into an empty window. No later write overtakes it, so the window becomes empty.
        if (unapplied + bytes > 0 && unapplied + bytes + proposal.bytes > windowBytes) break
        const isFull = bytes + proposal.bytes > MAX_BATCH_BYTES || commands.length + proposal.commands.length > MAX_BATCH_ENTRIES
        if (batch.length > 0 && isFull) break
        bytes += proposal.bytes
        batch.push(proposal)
        if (note !== undefined) notes[commands.length] = note.bytes
        for (const command of proposal.commands) commands.push(command)
      }
      this.#queue.shift()
      this.#queuedBytes -= proposal.bytes
    }
    return { batch, commands, notes, bytes }
  }

  /** Returns whether a queued write must still be appended. Refuses it if it has waited too long. */
  #isWanted (proposal: Proposal, now: number): boolean {
    if (!proposal.settled && now > proposal.appendBy) {
      proposal.fail(new BusyError(`The leader of ${this.#namespace} could not begin this write in time, because its node is overloaded ` +
        'or earlier writes are not applied yet. Nothing was written: try again after a pause'))
    }
    return !proposal.settled
  }

  #busy (): BusyError {
    return new BusyError(
      `The queue of ${this.#namespace} is full, with ${this.#queue.length} writes and ${this.#queuedBytes} bytes: try again after a pause`)
  }

  #recordIndexes (batch: readonly Proposal[], first: number, term: number): number {
    let next = first
    for (const proposal of batch) {
      this.#append(proposal, next, next + proposal.commands.length - 1, term)
      next += proposal.commands.length
    }
    return next - first
  }

  #append (proposal: Proposal, first: number, last: number, term: number): void {
    proposal.first = first
    proposal.last = last
    proposal.term = term
    const before = this.#appended.last
    if (before !== undefined && before.term !== term) {
      for (const old of this.#appended.drain()) if (!old.settled) this.#earlier.push(old)
    }
    this.#appended.push(proposal)
  }

  #match (proposal: Proposal, entries: readonly Entry[], results: readonly Uint8Array[]): void {
    if (proposal.settled) return
    const base = entries[0].index
    const from = proposal.first + proposal.results.length
    const to = Math.min(proposal.last, entries[entries.length - 1].index)
    for (let index = from; index <= to; index++) {
      const entry = entries[index - base]
      if (entry.term !== proposal.term) {
        this.#superseded(proposal)
        return
      }
      proposal.results.push({ index, result: results[index - base] })
    }
    if (to === proposal.last) proposal.done(proposal.results)
  }

  /** Fails the waiting writes of earlier terms, because an entry of `term` is committed. */
  #committed (term: number): void {
    const { first } = this.#appended
    // These writes all have the same term.
    if (first !== undefined && first.term < term) for (const proposal of this.#appended.drain()) this.#superseded(proposal)
    if (this.#earlier.length === 0) return
    for (const proposal of this.#earlier) if (proposal.term < term) this.#superseded(proposal)
    this.#earlier = this.#earlier.filter(proposal => !proposal.settled)
  }

  #superseded (proposal: Proposal): void {
    const done = proposal.results.at(-1)?.index
    if (done !== undefined) {
      proposal.fail(new UnknownOutcomeError(
        `${this.#namespace} lost its leader in the middle of a write: the commands at index ${proposal.first} to ${done} were applied, ` +
        'the others were not'))
    } else {
      proposal.fail(new NotLeaderError(
        `the write at index ${proposal.first} of ${this.#namespace} was not committed, because this node stopped leading: try again`))
    }
  }
}

/** Returns the error for calls on a group that was closed or has failed. */
export function endedError (namespace: string, failure: Error | undefined): ClosedError {
  return failure === undefined
    ? new ClosedError(`${namespace} is closed on this node: nothing was written`)
    : new ClosedError(`${namespace} has stopped on this node (${failure.message}): nothing was written`, { cause: failure })
}
