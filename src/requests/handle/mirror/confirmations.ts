import type { Clock } from '../../../base/async/clock.js'

/** A time by both clocks, because the monotonic one stands still while the machine sleeps. */
export interface Moment { readonly now: number, readonly wall: number }

export const momentOf = (clock: Clock): Moment => ({ now: clock.now(), wall: clock.wall() })

/** Returns the ms since a moment, by the clock that has advanced more. */
export const msSince = (clock: Clock, { now, wall }: Moment): number => Math.max(clock.now() - now, clock.wall() - wall)

/** A request for a read index. Its revision includes everything that the group had committed before `sentAt`. */
export interface Confirmation {
  readonly sentAt: Moment
  readonly clusterId: string | undefined
  readonly revision: Promise<number>
}

/** Lets all mirrors of a handle share their read indexes. */
export class Confirmations {
  #last: Confirmation | undefined

  constructor (
    private readonly clock: Clock, private readonly clusterId: () => string | undefined,
    private readonly latestRevision: () => Promise<number>
  ) {}

  /** Returns a request that was sent within the last `ms`, and sends one if there is none. The caller must await its revision. */
  within (ms: number): Confirmation {
    if (this.#last !== undefined && this.clock.now() - this.#last.sentAt.now <= ms) return this.#last
    return this.#last = { sentAt: momentOf(this.clock), clusterId: this.clusterId(), revision: this.latestRevision() }
  }
}
