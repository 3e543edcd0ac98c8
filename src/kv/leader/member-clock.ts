import { decodeClock, NOW_KEY } from '../rules/clock.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvState } from '../../machine/types.js'

/** The time of the replicated clock on some member. It holds while the stored time has the mod revision `revision`. */
export interface ClockReading { readonly revision: number, readonly now: number }

/** A time of the replicated clock, and the monotonic time of this member at which the clock had reached it. */
interface Anchor { readonly now: number, readonly at: number }

/**
 * One member's estimate of the replicated clock.
 *
 * The member notes when it has applied the stored time, and adds what has passed since by its monotonic clock. It has applied that time
 * after it was stamped, so the estimate never gains on real time and nothing is early.
 *
 * A member that was down or cut off has applied the time late. It catches up by a reading of another member. A
 * reading counts only for the same stored time, because a leader that was behind may have stored another one since.
 */
export class MemberClock {
  /** The time at `#since`. Undefined stands for the stored time, which is read when it is first needed. */
  #base: number | undefined
  /** Monotonic time in ms. */
  #since: number
  /** The term of the stamps that this member has made from its present estimate. */
  #ownTerm: number | undefined
  /** The best reading that is not used yet. */
  #offered: Anchor & ClockReading | undefined

  constructor (private readonly state: Pick<KvState, 'rowNow'>, private readonly clock: Pick<Clock, 'now'>) {
    this.#since = clock.now()
  }

  get stored (): number { return decodeClock(this.state.rowNow(NOW_KEY)?.value).now }

  /** Returns the time. `term`: the term in which this member leads, if it does. */
  now (term: number | undefined): number {
    // A jump between two stamps would shorten what the first one has scheduled.
    if (this.#offered !== undefined && (term === undefined || term !== this.#ownTerm)) this.#catchUp(this.#offered)
    return this.#timeOf(this.#anchor)
  }

  /** Returns the time for a stamp of this member, which leads in `term`. */
  stamp (term: number): number {
    const now = this.now(term)
    this.#ownTerm = term
    return now
  }

  /** Returns undefined if no time was ever stored. `term`: as for {@link now}. */
  reading (term: number | undefined): ClockReading | undefined {
    const revision = this.state.rowNow(NOW_KEY)?.modRevision
    return revision === undefined ? undefined : { revision, now: this.now(term) }
  }

  /** Takes a reading that was made before now. It waits until this member has applied the same stored time. */
  offer (reading: ClockReading): void {
    const best = this.#offered
    const isBetter = best === undefined || reading.revision > best.revision ||
      (reading.revision === best.revision && reading.now > this.#timeOf(best))
    if (isBetter) this.#offered = { revision: reading.revision, now: reading.now, at: this.clock.now() }
  }

  /** Call this when a stamp of `term` was stored, and without a term when a snapshot has replaced the state. */
  applied (term?: number): void {
    // A leader that started again from its own stamps would lose the time of each commit.
    if (term !== undefined && term === this.#ownTerm) return
    this.#base = this.#ownTerm = undefined
    this.#since = this.clock.now()
  }

  get #anchor (): Anchor { return { now: this.#base ??= this.stored, at: this.#since } }

  #timeOf ({ now, at }: Anchor): number { return now + Math.floor(this.clock.now() - at) }

  #catchUp (offered: Anchor & ClockReading): void {
    const revision = this.state.rowNow(NOW_KEY)?.modRevision ?? 0
    if (revision < offered.revision) return
    this.#offered = undefined
    if (revision > offered.revision || this.#timeOf(offered) <= this.#timeOf(this.#anchor)) return
    this.#base = offered.now
    this.#since = offered.at
    // Stamps from before the jump may still commit.
    this.#ownTerm = undefined
  }
}
