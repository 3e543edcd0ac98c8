import type { ManualClock } from './clock.js'
import type { Scheduler, Share } from '../../src/scheduling/scheduler.js'

/** A scheduler whose steps all wait for `upkeepDelayMs`. With 0, none waits. */
export class SlowScheduler implements Pick<Scheduler, 'upkeep' | 'upkeepDelayMs'> {
  upkeepDelayMs = 0
  /** Number of turns that were asked for. */
  turns = 0

  constructor (private readonly clock: Pick<ManualClock, 'setTimer'>) {}

  upkeep (): Share {
    const isOver = (): boolean => this.upkeepDelayMs > 0
    const run = (step: () => void): void => {
      this.turns++
      this.clock.setTimer(this.upkeepDelayMs, step)
    }
    return { get isOver () { return isOver() }, run, turn: async () => { await new Promise<void>(resolve => { run(resolve) }) } }
  }
}
