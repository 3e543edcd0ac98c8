import { Backoff } from '../../../base/async/backoff.js'
import { LinkedSignal, pause, unlessAborted, whenAborted } from '../../../base/async/signals.js'
import { isTransient } from '../../../base/failures.js'
import {
  CompactedError, EncryptionKeyError, ForeignClusterError, InvalidArgumentError, messageOf, NamespaceDeletedError, NotAuthorizedError,
  RaftMeshError
} from '../../../errors.js'
import { momentOf, msSince } from './confirmations.js'
import { MirrorRows } from './mirror-rows.js'
import type { Confirmations, Moment } from './confirmations.js'
import type { OpenMirrors } from './open-mirrors.js'
import type { MirrorRowsInit } from './mirror-rows.js'
import type { Clock } from '../../../base/async/clock.js'
import type { Log } from '../../../base/log.js'
import type { Page, Watch } from '../../../recipes/key-value.js'
import type { MirrorOptions } from '../../../recipes/mirror-types.js'
import type { Answer } from '../../protocol/queries.js'

/** Pause before a new load, after a gap in the history or an outage. */
const AFTER_GAP = { minMs: 20, maxMs: 2_000 }
/** Pause before a new load after a refusal. Each try may transfer `maxBytes`. */
const AFTER_REFUSAL = { minMs: 500, maxMs: 30_000 }
/** Pause while a change is on its way to the mirror, or the member is behind the read index. */
const WHILE_BEHIND = { minMs: 10, maxMs: 1_000 }
/** TooLargeError is an InvalidArgumentError. */
const REFUSALS = [NotAuthorizedError, EncryptionKeyError, InvalidArgumentError, ForeignClusterError]

type LoadConsistency = NonNullable<MirrorOptions['consistency']>

/** Called before and after each poll of a watch. `complete` returns a revision up to which the watch has delivered all changes. */
export type OnPoll = (complete: () => number) => void

/** The calls of a handle for the keys of one mirror. */
export interface MirrorSource {
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  readonly confirmations: Confirmations
  readonly mirrors: OpenMirrors
  readonly clusterId: () => string | undefined
  readonly latestRevision: (signal: AbortSignal) => Promise<number>
  readonly pages: (consistency: LoadConsistency, signal: AbortSignal) => AsyncIterable<Pick<Page, 'rows' | 'revision'>>
  readonly watch: (revision: number, signal: AbortSignal, onPoll: OnPoll) => Watch
  /** Asks for the first change from a revision on, and does not wait for one. Also asks for the expired rows. */
  readonly firstChange: (revision: number, expiredFrom: Uint8Array, signal: AbortSignal) => Promise<Answer<'changes'>>
}

export interface MirrorFeedInit<V> extends MirrorRowsInit<V>, MirrorSource {
  readonly confirmMs: number
  /** The signals of the caller and of the handle. Either ends the mirror. */
  readonly signals: ReadonlyArray<AbortSignal | undefined>
}

/**
 * Keeps the rows of a mirror up to date. A watch brings the changes, but its silence proves nothing. So only a read index resets the age,
 * once the rows have reached its revision.
 */
export class MirrorFeed<V> {
  readonly #ending = new AbortController()
  #rows: MirrorRows<V> | undefined
  /** Why there are no rows. */
  #failure: unknown
  /** Revision of the rows that were dropped. */
  #lastRevision = 0
  #confirmedAt: Moment = { now: -Infinity, wall: -Infinity }
  /** Returns a revision up to which the present watch has brought all changes. */
  #watched: () => number = () => 0
  /** Each is called once, when the rows have changed, or were replaced or dropped. */
  readonly #waiting = new Set<() => void>()
  /** Ends the present watch, so that the rows are loaded again. */
  #abandon: (error: unknown) => void = () => {}

  constructor (private readonly init: MirrorFeedInit<V>) {
    for (const signal of init.signals) whenAborted(this.#ending.signal, whenAborted(signal, () => { this.end(signal?.reason) }))
  }

  get revision (): number { return this.#rows?.revision ?? this.#lastRevision }
  get age (): number { return msSince(this.init.clock, this.#confirmedAt) }

  /** @throws the reason why the mirror cannot be read */
  get rows (): MirrorRows<V> {
    if (this.#rows === undefined) throw this.#failure
    return this.#rows
  }

  /** Loads the rows, and then follows them in the background. Any error of this first load ends the mirror. */
  async start (consistency: LoadConsistency): Promise<void> {
    try {
      while (!await this.#load(consistency));
      this.#ending.signal.throwIfAborted()
    } catch (error) {
      this.end(error)
      throw error
    }
    this.init.mirrors.add(this)
    this.#run().catch((error: unknown) => { this.end(error) })
  }

  /** Resolves once the rows have reached a revision, also through a new load, or once reads throw. */
  async reach (revision: number, signal: AbortSignal): Promise<void> {
    const backoff = new Backoff(WHILE_BEHIND, this.init.random)
    for (let rows = this.#rows; rows !== undefined; rows = this.#rows) {
      try {
        await this.#catchUp(rows, revision, signal)
        if (rows === this.#rows) return
      } catch (error) {
        signal.throwIfAborted()
        if (rows !== this.#rows) continue
        // The watch may not notice a refusal or another group before its next confirmation.
        if (!isTransient(error)) this.#abandon(error)
        await this.#nextChange(backoff.next(), signal)
      }
    }
  }

  end (reason: unknown): void {
    if (this.#ending.signal.aborted) return
    this.init.mirrors.delete(this)
    this.#drop(reason)
    this.#ending.abort(reason)
  }

  #drop (reason: unknown): void {
    this.#lastRevision = this.revision
    this.#rows = undefined
    this.#failure = reason
    this.#wake()
  }

  #wake (): void { for (const wake of this.#waiting) wake() }

  /** Resolves when the rows change, and after `ms` at the latest. */
  async #nextChange (ms: number, signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = this.init.clock.setTimer(ms, resolve)
    this.#waiting.add(resolve)
    try {
      await unlessAborted(promise, signal)
    } finally {
      timer.cancel()
      this.#waiting.delete(resolve)
    }
  }

  /** Rejects when the mirror ends. */
  async #run (): Promise<never> {
    const { clock, random, log, name } = this.init
    const { signal } = this.#ending
    const [afterGap, afterRefusal] = [new Backoff(AFTER_GAP, random), new Backoff(AFTER_REFUSAL, random)]
    for (let isLoaded = true; ; isLoaded = false) {
      try {
        // Linearizable, so that the mirror never goes back within its group.
        while (!isLoaded) isLoaded = await this.#load('linearizable')
        afterGap.reset()
        afterRefusal.reset()
        await this.#follow(this.rows)
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof NamespaceDeletedError) throw error
        const keepsRows = !isRefusal(error)
        if (!keepsRows) this.#drop(error)
        log('%s loads again: %s', name, messageOf(error))
        await pause(clock, (keepsRows ? afterGap : afterRefusal).next(), signal)
      }
    }
  }

  /** Replaces the rows in one step. Returns false if the handle has moved to another group meanwhile. */
  async #load (consistency: LoadConsistency): Promise<boolean> {
    const { clock, clusterId, latestRevision, pages } = this.init
    const { signal } = this.#ending
    signal.throwIfAborted()
    if (clusterId() === undefined && consistency !== 'stale') await latestRevision(signal)
    const startedAt = momentOf(clock)
    const rows = new MirrorRows(this.init, clusterId())
    for await (const page of pages(consistency, signal)) {
      await rows.apply(page.rows, page.revision)
      // A list leaves out the expired keys.
      rows.dropExpired(undefined, page.revision)
    }
    if (clusterId() !== rows.clusterId) return false
    signal.throwIfAborted()
    this.#rows = rows
    this.#watched = () => 0
    if (consistency !== 'stale') this.#confirmedAt = startedAt
    this.#wake()
    return true
  }

  /** Applies changes to the rows, and confirms them. Rejects when they need a new load. */
  async #follow (rows: MirrorRows<V>): Promise<never> {
    const done = new AbortController()
    using either = new LinkedSignal([this.#ending.signal, done.signal])
    const abandoned = new Promise<never>((_resolve, reject) => { this.#abandon = reject })
    const applying = this.#applyChanges(rows, either.signal)
    try {
      return await Promise.race([applying, this.#keepConfirming(rows, either.signal), abandoned])
    } finally {
      done.abort()
      // A schema may still be checking a change, which must not be applied after those of the next watch.
      await Promise.allSettled([applying])
    }
  }

  async #applyChanges (rows: MirrorRows<V>, signal: AbortSignal): Promise<never> {
    await using changes = this.init.watch(rows.revision + 1, signal, complete => {
      signal.throwIfAborted()
      this.#checkGroup(rows)
      this.#watched = complete
    })
    for (;;) {
      const events = await changes.nextBatch()
      await rows.apply(events.map(({ key, row }) => row ?? { key }), events[events.length - 1].revision)
      this.#wake()
    }
  }

  async #keepConfirming (rows: MirrorRows<V>, signal: AbortSignal): Promise<never> {
    const { clock, log, name, confirmMs, confirmations } = this.init
    // The next turn counts from the shared request, so all mirrors of the handle fall into step.
    for (let last = this.#confirmedAt; ;) {
      await pause(clock, Math.max(0, last.now + confirmMs - clock.now()), signal)
      this.#checkGroup(rows)
      const { sentAt, clusterId, revision } = confirmations.within(confirmMs / 2)
      last = sentAt
      try {
        const latest = await revision
        if (clusterId !== rows.clusterId) continue
        await this.#catchUp(rows, latest, signal)
        this.#confirmedAt = sentAt
      } catch (error) {
        signal.throwIfAborted()
        if (!isTransient(error)) throw error
        log('%s was not confirmed: %s', name, messageOf(error))
      }
    }
  }

  /**
   * Resolves when the rows have reached a revision. That may be one of other keys, of which a watch says nothing, so it asks for the next
   * change of its own keys. The response also names the keys that have expired, whose deletion may come much later. A group without writes
   * needs no such request. Also resolves when the rows are replaced or dropped.
   */
  async #catchUp (rows: MirrorRows<V>, revision: number, signal: AbortSignal): Promise<void> {
    const { random, firstChange } = this.init
    const backoff = new Backoff(WHILE_BEHIND, random)
    for (let checkedAt: number | undefined; rows === this.#rows;) {
      signal.throwIfAborted()
      this.#checkGroup(rows)
      rows.reach(this.#watched())
      // A key that was deleted before the check is not among the expired ones.
      if (rows.checkedRevision >= revision && rows.revision >= (checkedAt ??= rows.checkedAt)) return
      const from = rows.revision + 1
      const answer = await firstChange(from, rows.expiredFrom, signal)
      signal.throwIfAborted()
      this.#checkGroup(rows)
      // A watch that waits survives a compaction, so it decides whether there is a gap.
      if (answer.compacted === undefined) rows.reach((answer.changes[0] ?? answer.next).revision - 1)
      if (checkedAt === undefined && rows.revision >= revision) {
        rows.dropExpired(answer.compacted === undefined ? answer.expired : undefined, revision)
      } else if (rows.revision < from) await this.#nextChange(backoff.next(), signal)
    }
  }

  /** The revisions of two groups have nothing in common, even if they have the same numbers. */
  #checkGroup ({ clusterId }: MirrorRows<V>): void {
    if (this.init.clusterId() !== clusterId) throw new CompactedError(`${this.init.name} is in another group now: try again`)
  }
}

/** Returns whether the rows must not be shown any more. After other errors, they only grow old. */
function isRefusal (error: unknown): boolean {
  return !(error instanceof RaftMeshError) || REFUSALS.some(type => error instanceof type)
}
