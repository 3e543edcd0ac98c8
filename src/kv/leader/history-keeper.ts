import type { HistoryPolicy } from '../../api/options.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { KvState } from '../../machine/types.js'
import type { Log } from '../../base/log.js'

export interface HistoryKeeperInit {
  readonly state: Pick<KvState, 'revision' | 'compacted' | 'history' | 'observe'>
  readonly policy: HistoryPolicy
  /** Returns the limit in bytes that follows from the quota, if that replaces the one of the policy. */
  readonly quotaBytes?: (() => number | undefined) | undefined
  readonly clock: Clock
  /** Proposes the compaction of history up to a revision. */
  readonly compact: (revision: number) => Promise<void>
  readonly log: Log
}

const LOOK_MS = 10_000
/** Compact only when history is 10 % over its limit, not at every check. */
const SLACK = 0.1
/**
 * History that has grown by this many revisions or bytes is checked at once. Under heavy load, ten seconds of it are several times the
 * default limits, and each snapshot would have to copy all that.
 */
const BURST_REVISIONS = 25_000
const BURST_BYTES = 16 * 1024 * 1024
/** Maximum number of marks. There is one for each such part of the maximum age. */
const MAX_MARKS = 256

/**
 * Keeps the history of the KV within its limits. While there are writes, the leader checks it every 10 s, and has the group compact what is
 * too much. Under heavy load, it checks more often. Without writes, it checks only when a revision becomes too old.
 *
 * The leader knows the age of a revision only from its own checks, because revisions carry no time. A new leader starts to measure anew, so
 * after a change of leader, history may become older than its limit. It may always be over its limits by 10 %, and by the writes of 10 s.
 */
export class HistoryKeeper {
  #leading = false
  #timer: Timer | undefined
  /** No check is due before the next write, except for the age of revisions. */
  #isIdle = false
  #isCompacting = false
  /** The revision and the size of history at which the next check is due, whatever the time. */
  #dueRevision = BURST_REVISIONS
  #dueBytes = BURST_BYTES
  readonly #stopObserving: () => void
  /** The newest revision at the time of earlier checks, oldest first. */
  #marks: Array<{ readonly at: number, readonly revision: number }> = []

  constructor (private readonly init: HistoryKeeperInit) {
    const onWrite = (): void => { this.#onWrite() }
    this.#stopObserving = init.state.observe({ changed: onWrite, replaced: onWrite, resized: () => { this.#onResized() } })
  }

  /** Starts or stops the checks. Only the leader makes them. */
  update (leading: boolean): void {
    if (leading === this.#leading) return
    this.#leading = leading
    this.#timer?.cancel()
    this.#isIdle = false
    this.#marks = []
    if (leading) this.#plan(LOOK_MS)
  }

  close (): void {
    this.update(false)
    this.#stopObserving()
  }

  #onWrite (): void {
    if (!this.#leading) return
    const { revision, history: { bytes } } = this.init.state
    // A compaction makes history smaller.
    this.#dueBytes = Math.min(this.#dueBytes, bytes + BURST_BYTES)
    if (revision >= this.#dueRevision || bytes >= this.#dueBytes) {
      this.#dueRevision = revision + BURST_REVISIONS
      this.#dueBytes = bytes + BURST_BYTES
      this.#plan(0)
    } else if (this.#isIdle) this.#plan(LOOK_MS)
  }

  /** A tenant can write many times its quota between two regular checks. */
  #onResized (): void {
    if (!this.#leading || this.#isCompacting) return
    const { state: { history, compacted }, quotaBytes } = this.init
    const limit = quotaBytes?.() ?? Infinity
    if (history.bytes > limit * (1 + SLACK) && history.compactionRevision(limit) > compacted) this.#plan(0)
  }

  #plan (ms: number): void {
    this.#timer?.cancel()
    this.#isIdle = ms > LOOK_MS
    if (ms === Infinity) return
    this.#timer = this.init.clock.setTimer(ms, () => {
      this.#compactIfDue()
      this.#plan(this.#untilNextLook())
    })
  }

  /** Infinity: there is nothing to do before the next write. */
  #untilNextLook (): number {
    const { state, clock, policy: { age } } = this.init
    const isMarked = age === Infinity || this.#marks.at(-1)?.revision === state.revision
    if (this.#isCompacting || !isMarked) return LOOK_MS
    const next = this.#marks.find(({ revision }) => revision > state.compacted)
    return next === undefined ? Infinity : Math.max(LOOK_MS, next.at + age - clock.now())
  }

  #compactIfDue (): void {
    const { state, clock, compact, log } = this.init
    const now = clock.now()
    const revision = Math.max(this.#byRevisions(), this.#byAge(now), this.#byBytes())
    this.#mark(now)
    if (this.#isCompacting || revision <= state.compacted) return
    this.#isCompacting = true
    const onError = (error: Error): void => {
      log('compacting history up to revision %d failed, and is tried again: %s', revision, error.message)
    }
    compact(revision).then(() => {
      this.#isCompacting = false
      this.#onResized()
    }, (error: Error) => {
      this.#isCompacting = false
      onError(error)
    })
  }

  #byRevisions (): number {
    const { state, policy } = this.init
    const kept = state.revision - state.compacted
    return kept > policy.revisions * (1 + SLACK) ? state.revision - policy.revisions : 0
  }

  #byAge (now: number): number {
    const old = this.#marks.findLast(({ at }) => at <= now - this.init.policy.age)
    return old?.revision ?? 0
  }

  #byBytes (): number {
    const { state, policy, quotaBytes } = this.init
    const limit = quotaBytes?.() ?? policy.bytes
    return state.history.bytes > limit * (1 + SLACK) ? state.history.compactionRevision(limit) : 0
  }

  /**
   * Adds a mark for this check, and drops the oldest ones once a later mark is old enough. Marks in the middle stay, or the
   * revisions up to them would be kept until the next mark is old enough.
   */
  #mark (now: number): void {
    const { policy: { age }, state } = this.init
    if (age === Infinity) return
    const known = this.#marks.findLastIndex(({ at }) => at <= now - age)
    this.#marks = this.#marks.slice(Math.max(0, known))
    const newest = this.#marks.at(-1)
    if (newest === undefined || now - newest.at >= age / MAX_MARKS) this.#marks.push({ at: now, revision: state.revision })
  }
}
