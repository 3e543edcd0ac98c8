import type { Clock, Timer } from '../base/async/clock.js'

/** Longest wait for the rounds under way, in ms. Over a slow network, several rounds must be under way at once. */
export const MAX_HOLD_MS = 4
/** While fewer requests are under way, the members have time to spare, and waiting would only add latency. */
const BUSY_REQUESTS = 4

/**
 * Decides when the next round of messages between the members starts: for a log entry, or for a read index. A round costs each member
 * several system calls, however little is in it. So requests that arrive while many are under way wait for those, and then share a round.
 */
export class RoundPacer {
  /** Number of requests in the rounds that have not ended. */
  #underWay = 0
  #hold: Timer | undefined

  constructor (private readonly clock: Pick<Clock, 'setTimer'>, private readonly start: () => void) {}

  get isHolding (): boolean { return this.#hold !== undefined }

  /** Calls `start` when the next round may start. Call it for the first request of a round. `expectsMore`: wait for {@link release}. */
  request (expectsMore = false): void {
    if (this.#underWay < BUSY_REQUESTS && !expectsMore) this.start()
    else this.#hold ??= this.clock.setTimer(MAX_HOLD_MS, () => { this.release() })
  }

  begin (requests: number): void { this.#underWay += requests }

  end (requests: number): void {
    this.#underWay -= requests
    if (this.#hold !== undefined && this.#underWay < BUSY_REQUESTS) this.release()
  }

  /** Lets a round that is held start now. */
  release (): void {
    if (this.#hold === undefined) return
    this.#hold.cancel()
    this.#hold = undefined
    this.start()
  }
}
