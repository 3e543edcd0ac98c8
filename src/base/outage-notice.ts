import type { Clock } from './async/clock.js'

/** Time for which a group may be out of service before a warning, in ms. It is longer than the timeout of a single call. */
export const OUTAGE_NOTICE_MS = 11_000
/** Least time between two warnings, in ms. */
const SPACING_MS = 60_000

/** Warns that a group is out of service. All namespaces of a node share one warning, because one cause hits them all. */
export class OutageNotice {
  #warnedAt = -Infinity

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly warn: (message: string) => void) {}

  /** Warns, unless the node has just done so. Returns whether it did. */
  give (message: () => string): boolean {
    if (this.clock.now() - this.#warnedAt < SPACING_MS) return false
    this.noteWarning()
    this.warn(message())
    return true
  }

  /** Call it when the node has said in another way what it waits for. */
  noteWarning (): void { this.#warnedAt = this.clock.now() }
}
