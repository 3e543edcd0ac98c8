import { UnavailableError } from '../../errors.js'
import { abortReason } from '../../base/async/signals.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { WaitingCall } from './waiting-call.js'
import type { Core, ReadResult } from '../../raft/types.js'

/** Maximum number of rounds in progress. Later reads wait, and share the next round. */
const MAX_ROUNDS = 64

class Read extends WaitingCall<number> {
  index = 0

  constructor (
    readonly lease: boolean, readonly needsState: boolean, readonly deadline: number, signal: AbortSignal | undefined,
    resolve: (index: number) => void, reject: (error: Error) => void
  ) {
    super(signal, resolve, reject)
  }

  handleEvent (): void { this.fail(abortReason(this.signal as AbortSignal)) }
}

/**
 * Linearizable reads (Raft §6.4). All reads of a turn share one request to the core, and the core confirms several requests with one
 * heartbeat round.
 *
 * Each request has its own context number, which is never used again. It serves only reads that arrived before it was made, because the
 * result of an older request may miss a write that a newer read must see.
 */
export class Reads {
  readonly #namespace: string
  /** How long a read waits for a leader before it fails. */
  readonly #leaderWaitMs: number
  #waiting: Read[] = []
  readonly #rounds = new LazyMap<number, readonly Read[]>()
  /** Reads that the core refused because there is no leader. They are retried at the next tick, or as soon as there is a leader. */
  #refused: Read[] = []
  /** Reads whose index is confirmed, and that wait until this node has applied that index. */
  #confirmed: Read[] = []
  #nextContext = 1
  /** Highest index that a leader has confirmed for a read. */
  confirmedIndex = 0

  constructor (namespace: string, patienceMs: number) {
    this.#namespace = namespace
    this.#leaderWaitMs = patienceMs
  }

  get pending (): boolean { return this.#waiting.length + this.#rounds.size + this.#refused.length + this.#confirmed.length > 0 }
  /** Whether there are reads to start, and fewer than the maximum number of rounds. */
  get issuable (): boolean { return this.#waiting.length > 0 && this.#rounds.size < MAX_ROUNDS }

  /** `needsState`: false if the caller waits only for the confirmation, and not until its index is applied. */
  add (now: number, lease: boolean, signal: AbortSignal | undefined, needsState = true): Promise<number> {
    if (signal?.aborted === true) return Promise.reject(abortReason(signal))
    return new Promise((resolve, reject) => {
      this.#waiting.push(new Read(lease, needsState, now + this.#leaderWaitMs, signal, resolve, reject))
    })
  }

  issue (core: Core, now: number): void {
    if (!this.issuable) return
    const reads = this.#waiting.filter(read => !read.settled)
    this.#waiting = []
    this.#startRound(core, now, reads.filter(read => !read.lease), false)
    this.#startRound(core, now, reads.filter(read => read.lease), true)
  }

  #startRound (core: Core, now: number, reads: readonly Read[], lease: boolean): void {
    if (reads.length === 0) return
    const context = this.#nextContext++
    this.#rounds.set(context, reads)
    core.readIndex(context, now, lease)
  }

  /** Handles results of the core. `applied` is the last applied index. Returns the number of reads that were completed. */
  handleResults (results: readonly ReadResult[], applied: number): number {
    let answered = 0
    for (const result of results) {
      const reads = this.#rounds.get(result.context)
      if (reads === undefined) continue
      this.#rounds.delete(result.context)
      if ('refused' in result) {
        this.#refused.push(...reads)
        continue
      }
      this.confirmedIndex = Math.max(this.confirmedIndex, result.index)
      for (const read of reads) {
        read.index = result.index
        if (result.index <= applied || !read.needsState) {
          read.done(read.index)
          answered++
        } else {
          this.#confirmed.push(read)
        }
      }
    }
    return answered
  }

  /** Completes the reads that waited for `index` to be applied. Returns their number. */
  applied (index: number): number {
    if (this.#confirmed.length === 0) return 0
    const ready = this.#confirmed.filter(read => read.index <= index)
    if (ready.length === 0) return 0
    this.#confirmed = this.#confirmed.filter(read => read.index > index)
    for (const read of ready) read.done(read.index)
    return ready.length
  }

  /** Queues the refused reads again. */
  retry (): void {
    if (this.#refused.length === 0) return
    this.#waiting.push(...this.#refused)
    this.#refused = []
  }

  /** Rejects the reads whose deadline has passed. */
  expire (now: number): void {
    if (!this.pending) return
    const late = (read: Read): boolean => {
      if (!read.settled && read.deadline <= now) {
        const within = `within ${Math.round(this.#leaderWaitMs)} ms`
        read.fail(new UnavailableError(read.index > 0
          ? `this member of ${this.#namespace} has not caught up with its leader ${within}: try again`
          : `no leader of ${this.#namespace} confirmed a read ${within}: ` +
            'check that a majority of its members can be reached, then try again'))
      }
      return read.settled
    }
    this.#waiting = this.#waiting.filter(read => !late(read))
    this.#refused = this.#refused.filter(read => !late(read))
    this.#confirmed = this.#confirmed.filter(read => !late(read))
    for (const [context, reads] of this.#rounds) {
      // Forget a round once none of its reads is waiting. If its result still arrives, it is ignored.
      if (reads.filter(read => !late(read)).length === 0) this.#rounds.delete(context)
    }
  }

  end (error: Error): void {
    const reads = [...this.#waiting, ...[...this.#rounds.values()].flat(), ...this.#refused, ...this.#confirmed]
    this.#waiting = this.#refused = this.#confirmed = []
    this.#rounds.clear()
    for (const read of reads) read.fail(error)
  }
}
