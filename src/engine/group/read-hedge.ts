import type { Clock, Timer } from '../../base/async/clock.js'
import type { Core } from '../../raft/types.js'

/** The part of a group that {@link ReadHedge} uses. */
interface ReadingGroup {
  readonly core: Core
  readonly run: (work: (core: Core) => void) => void
}

/**
 * Asks all members to confirm reads if those that were asked take too long. A leader asks only as many as a quorum needs, so a pause of a
 * single member would otherwise delay reads until the next heartbeat.
 */
export class ReadHedge {
  #timer: Timer | undefined

  constructor (private readonly group: ReadingGroup, private readonly clock: Clock, private readonly delayMs: number) {}

  /** Call it at the end of each turn. */
  watch (): void {
    if (this.#timer !== undefined || !this.group.core.isReadRoundPartial) return
    // The timer is not set anew for each round, because there may be thousands of rounds a second. So a later round may get no full delay.
    this.#timer = this.clock.setTimer(this.delayMs, () => {
      this.#timer = undefined
      if (this.group.core.isReadRoundPartial) this.group.run(core => { core.widenReadRound() })
    })
  }

  stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
