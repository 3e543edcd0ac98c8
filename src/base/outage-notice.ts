import type { Clock } from './async/clock.js'

/** Time for which a group may be out of service before a warning, in ms. It is longer than the timeout of a single call. */
export const OUTAGE_NOTICE_MS = 11_000
/** Least time between two warnings, in ms. */
const SPACING_MS = 60_000

/** Warns that a group is out of service. All namespaces of a node share one warning, because one cause hits them all. */
export class OutageNotice {
  #warnedAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly warn: (message: string) => void) {}

  /**
   * Warns of an outage that has begun at `since`, unless the node has warned since then. `later`: it has just warned of an earlier one, and
   * the caller tries again if this one lasts.
   */
  give (since: number, message: () => string): 'reported' | 'covered' | 'later' {
    if (this.#warnedAt >= since) return 'covered'
    if (this.clock.now() - this.#warnedAt < SPACING_MS) return 'later'
    this.noteWarning()
    this.warn(message())
    return 'reported'
  }

  /** Call it when the node has given another warning about the wait. */
  noteWarning (): void { this.#warnedAt = this.clock.now() }
}
