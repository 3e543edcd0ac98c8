import { ROUND_MS } from '../../../src/scheduling/scheduler.js'
import type { Life } from './life.js'
import type { Random } from '../random.js'
import type { SchedulerClock } from '../../../src/scheduling/scheduler.js'

/** The simulated cost of the work that runs between two readings of the scheduler's clock. */
export interface StepCosts {
  /** The chance that it uses up the round. */
  readonly chance: number
  /** The simulated time that it then takes on average, in ms. */
  readonly ms: number
}

/** Half of the seeds have costs: a few long steps, or so many short ones that work pauses everywhere. */
export const drawStepCosts = (random: Random): StepCosts | undefined =>
  random.pick([undefined, undefined, { chance: 0.02, ms: ROUND_MS }, { chance: 0.3, ms: 0.1 }])

/** Returns the clock of a process's scheduler. The costs of a round delay the next one, so other events come between the steps. */
export function costlyClock (life: Life, { chance, ms }: StepCosts, random: Random): SchedulerClock {
  let ahead = 0
  let owed = 0
  return {
    now: () => {
      if (random.chance(chance)) {
        ahead += ROUND_MS
        owed += random.exponential(ms)
      }
      return life.clock.now() + ahead
    },
    setImmediate: fire => {
      const delay = owed
      owed = 0
      return delay === 0 ? life.clock.setImmediate(fire) : life.clock.setTimer(delay, fire)
    }
  }
}
