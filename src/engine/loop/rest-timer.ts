import type { Clock, Timer } from '../../base/async/clock.js'

/** A quiet group that can rest. */
export interface Resting {
  /** Frees memory. Returns false if the group still waits for something, and must be asked again later. */
  rest: () => boolean
}

/** How long a group is quiet before it rests, in ms. */
const REST_AFTER_MS = 5_000

/**
 * Lets groups rest that stay quiet, with one timer for all of them. Not at once, because a group that is written now and then would read
 * everything from the store again each time.
 */
export class RestTimer<G extends Resting> {
  /** Quiet groups, and since when. The longest quiet is first. */
  readonly #quiet = new Map<G, number>()
  #timer: Timer | undefined

  constructor (private readonly clock: Clock) {}

  /** The group has become quiet. */
  begin (group: G): void {
    this.#quiet.delete(group)
    this.#quiet.set(group, this.clock.now())
    this.#timer ??= this.clock.setTimer(REST_AFTER_MS, () => { this.#rest() })
  }

  /** The group is awake again, or has ended. */
  end (group: G): void { this.#quiet.delete(group) }

  stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#quiet.clear()
  }

  #rest (): void {
    this.#timer = undefined
    const now = this.clock.now()
    for (const [group, since] of this.#quiet) {
      const left = since + REST_AFTER_MS - now
      if (left > 0) {
        this.#timer ??= this.clock.setTimer(left, () => { this.#rest() })
        return
      }
      this.#quiet.delete(group)
      if (!group.rest()) this.begin(group)
    }
  }
}
