import { UnavailableError } from '../../errors.js'
import { RoundPacer } from '../../scheduling/round-pacer.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Clock } from '../../base/async/clock.js'
import type { Core, ReadResult } from '../../raft/types.js'

/** Maximum number of rounds in progress. Later reads wait, and share the next round. */
const MAX_ROUNDS = 64

/**
 * What a read waits for.
 *
 * - `applied`: a quorum has confirmed its index, and this node has applied that far
 * - `lease`: the same, but the leader's lease may stand in for the quorum
 * - `confirmed`: a quorum has confirmed its index
 */
export type ReadKind = 'applied' | 'lease' | 'confirmed'

/** The reads of one kind that have arrived before their round began. They share a promise, and the deadline of the first. */
interface Batch {
  readonly kind: ReadKind
  readonly deadline: number
  readonly result: PromiseWithResolvers<number>
  count: number
  index: number
}

/**
 * Linearizable reads (Raft §6.4). This is the one place where the reads of all callers of a member wait, for their index and then until it
 * is applied. The reads of a turn share one request to the core, and under load, so do those of several turns.
 *
 * Each request has its own context number, which is never used again. It serves only reads that arrived before it was made, because the
 * result of an older request may miss a write that a newer read must see.
 */
export class Reads {
  /** Only reads of the kind `applied` are paced and counted. The others need no round, or renew leases. */
  readonly #pacer: RoundPacer
  /** The batches that new reads may join. */
  #open: Partial<Record<ReadKind, Batch>> = {}
  /** The batches for the next round. */
  #waiting: Batch[] = []
  readonly #rounds = new LazyMap<number, readonly Batch[]>()
  /** Reads that the core refused because there is no leader. They are retried at the next tick, or as soon as there is a leader. */
  #refused: Batch[] = []
  /** Reads whose index is confirmed, and that wait until this node has applied that index. */
  #confirmed: Batch[] = []
  #nextContext = 1
  /** Highest index that a leader has confirmed for a read. */
  confirmedIndex = 0

  /** `leaderWaitMs`: how long a read waits for a leader before it fails. */
  constructor (
    private readonly namespace: string, private readonly leaderWaitMs: number, private readonly clock: Pick<Clock, 'now' | 'setTimer'>,
    private readonly requestTurn: () => void
  ) {
    this.#pacer = new RoundPacer(clock, requestTurn)
  }

  get pending (): boolean { return this.#waiting.length + this.#refused.length + this.#confirmed.length + this.#rounds.size > 0 }
  /** Whether there are reads whose round may begin now. */
  get issuable (): boolean { return this.#waiting.length > 0 && this.#rounds.size < MAX_ROUNDS && !this.#pacer.isHolding }

  add (kind: ReadKind): Promise<number> {
    let batch = this.#open[kind]
    if (batch === undefined) {
      const deadline = this.clock.now() + this.leaderWaitMs
      batch = this.#open[kind] = { kind, deadline, result: Promise.withResolvers(), count: 0, index: 0 }
      if (this.#waiting.push(batch) === 1 && kind === 'applied') this.#pacer.request()
      else if (this.#pacer.isHolding) this.#pacer.release()
      else this.requestTurn()
    }
    batch.count++
    return batch.result.promise
  }

  issue (core: Core, now: number): void {
    if (!this.issuable) return
    const batches = this.#waiting
    const { applied } = this.#open
    if (applied !== undefined) this.#pacer.begin(applied.count)
    this.#waiting = []
    this.#open = {}
    this.#startRound(core, now, batches.filter(({ kind }) => kind !== 'lease'), false)
    this.#startRound(core, now, batches.filter(({ kind }) => kind === 'lease'), true)
  }

  #startRound (core: Core, now: number, batches: readonly Batch[], lease: boolean): void {
    if (batches.length === 0) return
    const context = this.#nextContext++
    this.#rounds.set(context, batches)
    core.readIndex(context, now, lease)
  }

  /** Handles results of the core. `applied` is the last applied index. Returns the number of reads that were completed. */
  handleResults (results: readonly ReadResult[], applied: number): number {
    let answered = 0
    for (const result of results) {
      const batches = this.#rounds.get(result.context)
      if (batches === undefined) continue
      if ('isHeld' in result) {
        // The renewal of a lease needs no index, so it must not wait for a commit.
        for (const batch of batches) if (batch.kind === 'confirmed') answered += this.#settle(batch)
        this.#rounds.set(result.context, batches.filter(({ kind }) => kind !== 'confirmed'))
        continue
      }
      this.#rounds.delete(result.context)
      if ('refused' in result) {
        this.#refused.push(...batches)
        continue
      }
      this.confirmedIndex = Math.max(this.confirmedIndex, result.index)
      for (const batch of batches) {
        batch.index = result.index
        if (result.index <= applied || batch.kind === 'confirmed') answered += this.#settle(batch)
        else this.#confirmed.push(batch)
      }
    }
    return answered
  }

  /** Completes the reads that waited for `index` to be applied. Returns their number. */
  applied (index: number): number {
    if (this.#confirmed.length === 0) return 0
    const ready = this.#confirmed.filter(batch => batch.index <= index)
    this.#confirmed = this.#confirmed.filter(batch => batch.index > index)
    return ready.reduce((answered, batch) => answered + this.#settle(batch), 0)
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
    const within = `within ${Math.round(this.leaderWaitMs)} ms`
    this.#reject(({ deadline, index }) => deadline > now
      ? undefined
      : new UnavailableError(index > 0
        ? `this member of ${this.namespace} has not caught up with its leader ${within}: try again`
        : `no leader of ${this.namespace} confirmed a read ${within}: check that a majority of its members can be reached, then try again`))
  }

  end (error: Error): void { this.#reject(() => error) }

  /** Rejects and forgets the reads for which `errorOf` returns an error. */
  #reject (errorOf: (batch: Batch) => Error | undefined): void {
    const stays = (batch: Batch): boolean => {
      const error = errorOf(batch)
      if (error !== undefined) this.#settle(batch, error)
      return error === undefined
    }
    this.#waiting = this.#waiting.filter(stays)
    this.#refused = this.#refused.filter(stays)
    this.#confirmed = this.#confirmed.filter(stays)
    for (const [context, batches] of this.#rounds) {
      const left = batches.filter(stays)
      // Forget a round once none of its reads is waiting. If its result still arrives, it is ignored.
      if (left.length === 0) this.#rounds.delete(context)
      else this.#rounds.set(context, left)
    }
  }

  /** Returns the number of its reads. */
  #settle (batch: Batch, error?: Error): number {
    const { kind, count, index, result } = batch
    if (this.#open[kind] === batch) this.#open[kind] = undefined
    else if (kind === 'applied') this.#pacer.end(count)
    if (error === undefined) result.resolve(index)
    else result.reject(error)
    return count
  }
}
