import type { AbortOptions } from '../base/async/signals.js'
import type { Duration } from '../base/values.js'

export interface VerifyOptions extends AbortOptions {
  /** How long to wait for all members, in ms. Default and maximum: 600,000. */
  timeout?: Duration | undefined
}

/** One member in a {@link Verification}. */
export interface VerifiedMember {
  /** Peer id of the member. */
  readonly peer: string
  /**
   * - `equal`: no member with a digest has another one, or a majority of the voters has this one.
   * - `differs`: a majority of the voters has another digest. The member stops serving, and repairs itself.
   * - `disputed`: the digests differ, or have differed and are not known to be equal now. None has a majority, so no member stops.
   * - `no-digest`: the member offers none, for example because its state machine has no `digest`.
   * - `no-response`: the member is out of reach, or has found damage in its own data.
   */
  readonly result: 'equal' | 'differs' | 'disputed' | 'no-digest' | 'no-response'
  /** Digest of the member's state, in hex. */
  readonly digest?: string | undefined
  /**
   * Only in a dispute: the member has copied its state from another one, so its digest has no vote.
   *
   * - `unconfirmed`: no comparison has confirmed the copy.
   * - `replaces-party`: the copy has also replaced the state that this member had in the dispute.
   */
  readonly copy?: 'unconfirmed' | 'replaces-party' | undefined
}

/** The result of `verify`. */
export interface Verification {
  /** Log index at which the members have compared their states. */
  readonly index: number
  /** Whether all members have responded, no two digests differ, and no dispute is left. */
  readonly ok: boolean
  /** All members, learners too. */
  readonly members: readonly VerifiedMember[]
}

export interface VerifyOperations {
  /**
   * Makes all members check their data on disk and compare their states now. They do that by themselves every six hours. A client needs the
   * role `admin`.
   *
   * @throws NoLeaderError; UnavailableError after `timeout`
   */
  verify: (options?: VerifyOptions) => Promise<Verification>
}
