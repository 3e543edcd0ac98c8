import type { Clock } from './async/clock.js'

/** Time for which a group may be out of service before a warning, in ms. It is longer than the timeout of a single call. */
export const OUTAGE_NOTICE_MS = 11_000
/** Least time between two warnings, in ms. */
const SPACING_MS = 60_000
/** A shorter outage is an ordinary change of leader, and adds to no other one. */
const STALL_MS = 4_000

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

/** Adds up the outages of the last minute, so that a link that stalls again and again gets a warning too. */
export class Stalls {
  #recent: Array<{ readonly ms: number, readonly until: number }> = []

  /** Notes an outage that has ended. */
  add (since: number, until: number): void {
    if (until - since >= STALL_MS) this.#recent = [...this.#before(until), { ms: until - since, until }]
  }

  /** Returns how long an outage that has begun at `since` may last without a warning, in ms. */
  patienceMs (since: number): number {
    return Math.max(STALL_MS, this.#before(since).reduce((left, { ms }) => left - ms, OUTAGE_NOTICE_MS))
  }

  /** Returns the words for a warning that follow the length of the outage. Empty if there was no earlier one. */
  describe (since: number): string {
    const { length } = this.#before(since)
    return length === 0 ? '' : ` (outage ${length + 1} in a row, so the network may be unstable)`
  }

  #before (time: number): Array<{ readonly ms: number, readonly until: number }> {
    return this.#recent.filter(({ until }) => time - until < SPACING_MS)
  }
}
