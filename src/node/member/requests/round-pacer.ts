import type { Clock, Timer } from '../../../base/async/clock.js'

/** Longest wait for the rounds under way, in ms. Over a slow network, several rounds must be under way at once. */
export const MAX_HOLD_MS = 4
/** While fewer requests are under way, the members have time to spare, and waiting would only add latency. */
const BUSY_REQUESTS = 4

export interface RoundPacerInit {
  readonly clock: Pick<Clock, 'setTimer'>
  /** Calls back at the start of the engine's next turn, for which a round would wait anyway. */
  readonly nextTurn: Pick<Clock, 'setImmediate'>
}

/**
 * Decides when the next round of messages between the members starts: for a log entry, or for a read index. A round costs each member
 * several system calls, however little is in it. So requests that arrive while many are under way wait for those, and
 * then share a round.
 */
export class RoundPacer {
  /** Number of requests in the rounds that have not ended. */
  #underWay = 0
  #held: { readonly start: () => void, readonly timer: Timer } | undefined

  constructor (private readonly init: RoundPacerInit) {}

  /** Calls `start` when the next round may start. Only one call may wait at a time. `expectsMore`: wait for {@link release}. */
  whenFree (start: () => void, expectsMore = false): void {
    if (this.#underWay < BUSY_REQUESTS && !expectsMore) this.init.nextTurn.setImmediate(start)
    else this.#held = { start, timer: this.init.clock.setTimer(MAX_HOLD_MS, () => { this.release() }) }
  }

  /** Counts the requests of a round until it has settled. */
  async during<T> (round: Promise<T>, requests: number): Promise<T> {
    this.#underWay += requests
    try {
      return await round
    } finally {
      this.#underWay -= requests
      if (this.#underWay < BUSY_REQUESTS) this.release()
    }
  }

  /** Lets the next round start without waiting for those under way. */
  release (): void {
    if (this.#held === undefined) return
    const { start, timer } = this.#held
    this.#held = undefined
    timer.cancel()
    this.init.nextTurn.setImmediate(start)
  }
}
