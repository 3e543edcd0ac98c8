import type { Clock } from '../../base/async/clock.js'

/** Time for which the stop of a node waits for the leaders of all its groups, in ms. */
const ALONE_MS = 5_000
/** The same while other nodes stop too. Kubernetes kills a process after 30 s. */
const TOGETHER_MS = 20_000

/**
 * The time for which this node waits for the leaders of its groups when it stops. It is longer while other nodes stop too, because a
 * group that keeps the votes of all of them loses its majority.
 */
export class StopWindow {
  #start: number | undefined
  #otherStoppedAt = -Infinity

  constructor (private readonly clock: Clock) {}

  /** Time that is left, in ms. It begins with the first call. */
  leftMs (): number {
    const now = this.clock.now()
    this.#start ??= now
    return this.#start + (this.#otherStoppedAt >= this.#start - ALONE_MS ? TOGETHER_MS : ALONE_MS) - now
  }

  /** Call it when another node announces its stop. */
  otherStops (): void { this.#otherStoppedAt = this.clock.now() }
}
