import { ClosedError, NotLeaderError, UnknownOutcomeError } from '../../errors.js'
import { Fifo } from '../../base/async/fifo.js'
import { abortReason } from '../../base/async/signals.js'
import type { Entry } from '../../raft/types.js'

/** The log index of one command, and what the state machine returned for it. */
export interface ProposalResult { readonly index: number, readonly result: Uint8Array }

/**
 * A write that was appended to the log at the indexes `first` to `last` in `term`. It is settled exactly once. It is itself the listener of
 * its abort signal, so that it costs one promise and no closure.
 */
class Proposal {
  settled = false
  readonly results: ProposalResult[] = []

  constructor (
    readonly namespace: string, readonly first: number, readonly last: number, readonly term: number,
    private readonly signal: AbortSignal | undefined, private readonly resolve: (results: ProposalResult[]) => void,
    private readonly reject: (error: Error) => void
  ) {
    signal?.addEventListener('abort', this)
  }

  handleEvent (): void {
    const reason = abortReason(this.signal as AbortSignal)
    this.settle(new UnknownOutcomeError(
      `the write at index ${this.first} of ${this.namespace} was aborted while it was waiting for commit (${reason.message}): ` +
      'it may still be committed, so read before trying again', { cause: reason }))
  }

  settle (error?: Error): void {
    this.settled = true
    this.signal?.removeEventListener('abort', this)
    if (error === undefined) this.resolve(this.results)
    else this.reject(error)
  }
}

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
  /** Writes appended since this node last became leader, ascending by index. */
  readonly #appended = new Fifo<Proposal>()
  /** Writes appended in earlier terms that this node led. Their indexes may overlap. Nearly always empty. */
  #earlier: Proposal[] = []

  constructor (namespace: string) { this.#namespace = namespace }

  get waiting (): number { return this.#appended.length + this.#earlier.length }

  /**
   * Resolves when the `count` entries up to `index`, which the core has just appended, are applied. (This and `HostedGroup.propose` are
   * not `async`, because one more promise would cost more than everything else.)
   */
  track ({ index, term }: Pick<Entry, 'index' | 'term'>, count: number, signal?: AbortSignal): Promise<ProposalResult[]> {
    const before = this.#appended.first
    if (before !== undefined && before.term !== term) {
      for (const old of this.#appended.drain()) if (!old.settled) this.#earlier.push(old)
    }
    return new Promise((resolve, reject) => {
      this.#appended.push(new Proposal(this.#namespace, index - count + 1, index, term, signal, resolve, reject))
    })
  }

  /** Settles the writes that these applied entries decide. `results[i]` belongs to `entries[i]`. */
  applied (entries: readonly Entry[], results: readonly Uint8Array[]): void {
    const last = entries[entries.length - 1].index
    let head = this.#appended.first
    while (head !== undefined && head.first <= last) {
      this.#match(head, entries, results)
      if (!head.settled) break
      this.#appended.shift()
      head = this.#appended.first
    }
    for (const proposal of this.#earlier) this.#match(proposal, entries, results)
    this.#committed(entries[entries.length - 1].term)
  }

  /** Settles the writes up to `index`, whose entries were replaced by a snapshot. It does not show whether they were committed. */
  replacedBySnapshot (index: number, term: number): void {
    const unknown = (proposal: Proposal): void => {
      if (proposal.first > index) return
      proposal.settle(new UnknownOutcomeError(
        `a snapshot of ${this.#namespace} up to index ${index} replaced the write at index ${proposal.first}, whose outcome is unknown: ` +
        'read before trying again'))
    }
    while (this.#appended.first !== undefined && this.#appended.first.first <= index) unknown(this.#appended.shift() as Proposal)
    for (const proposal of this.#earlier) unknown(proposal)
    this.#committed(term)
  }

  /** Fails all writes, because their results will never come. */
  end (unknown: Error): void {
    for (const proposal of [...this.#appended.drain(), ...this.#earlier]) proposal.settle(unknown)
    this.#earlier = []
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
    if (to === proposal.last) proposal.settle()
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
      proposal.settle(new UnknownOutcomeError(
        `${this.#namespace} lost its leader in the middle of a write: the commands at index ${proposal.first} to ${done} were applied, ` +
        'the others were not'))
    } else {
      proposal.settle(new NotLeaderError(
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
