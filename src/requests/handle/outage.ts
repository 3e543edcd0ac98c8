import { UnavailableError } from '../../errors.js'
import type { Clock } from '../../base/async/clock.js'

/** Time without a response after which a group counts as out of service, in ms: if it is known to have no leader, and otherwise. */
export const SILENCE_MS = { leaderless: 500, unexplained: 3_000 }

/** The state of a group, as its handle sees it. */
export interface OutageContext {
  readonly namespace: string
  readonly clock: Clock
  /** Says why the group does not respond. Returns an empty string if no reason is known. */
  readonly whyUnserved: () => string
  /** True: this node follows a leader, or leads. Its group is then slow at worst. A client cannot tell. */
  readonly hasLeader?: () => boolean
  /** Returns the error of a member without a leader, unless other members serve its calls. */
  readonly leaderless?: () => Error | undefined
}

/** Tells whether the calls of a backlog wait because of an outage, or because there are too many. */
export class OutageDetector {
  /** Time of the last response, or at which calls began to wait if that is later. */
  #silentSince = 0
  /** The latest outage, as far as it was seen. */
  #last = { from: 0, to: 0 }

  constructor (private readonly context: OutageContext) {}

  /** Time for which the waiting calls have seen no response, in ms. */
  get silentMs (): number { return this.context.clock.now() - this.#silentSince }

  /** Call it at each response, and while no call waits. */
  endSilence (now: number): void { this.#silentSince = now }

  /** Remembers an outage that is under way, for the calls that run out of time soon after its end. */
  observe (): void { this.#look(Infinity) }

  /**
   * Returns the error for a call that cannot be sent, if an outage is to blame: the group has no leader now, or was out of service for
   * half of the time since `waitsSince`. `patienceMs`: a silence of this length counts as an outage in any case.
   */
  errorFor (waitsSince: number, patienceMs: number): Error | undefined {
    const { namespace, clock, whyUnserved } = this.context
    const leaderless = this.#look(patienceMs)
    if (leaderless !== undefined) return leaderless
    const { from, to } = this.#last
    const lostMs = to - Math.max(from, waitsSince)
    if (lostMs <= 0 || lostMs < (clock.now() - waitsSince) / 2) return undefined
    const why = whyUnserved()
    return new UnavailableError(`${namespace} was out of reach: it did not answer the earlier calls of this process for ` +
      `${Math.round(to - from)} ms${why === '' ? '' : ` (${why})`}. This call was not sent. Try again, and check the members if this lasts`)
  }

  /** Notes an outage that is under way. Returns its error if the group is known to have no leader. */
  #look (patienceMs: number): Error | undefined {
    const { context, silentMs } = this
    if (silentMs < Math.min(SILENCE_MS.leaderless, patienceMs) || context.hasLeader?.() === true) return undefined
    const leaderless = context.leaderless?.()
    if (leaderless === undefined && silentMs < Math.min(SILENCE_MS.unexplained, patienceMs)) return undefined
    this.#last = { from: this.#silentSince, to: context.clock.now() }
    return leaderless
  }
}
