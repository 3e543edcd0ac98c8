import { assertDrains } from '../drain.js'
import { drawRecoveryPlan } from './plan.js'
import { RecoveryWorld } from './recovery-world.js'
import { Random } from '../../random.js'
import { SimulationError, tailOf } from '../../replay.js'
import type { RecoveryPlan } from './plan.js'
import type { SeedResult } from '../../suites.js'

const TAIL = 120

export function runRecovery (seed: number, plan: Partial<RecoveryPlan> = {}): SeedResult {
  assertDrains()
  const lines: string[] = []
  const story = { ...drawRecoveryPlan(new Random(seed)), ...plan }
  try {
    return new RecoveryWorld(seed, story, line => { lines.push(line) }).run()
  } catch (error) {
    const replay = `seed ${seed}; to replay: npm run test:sim -- --suite recovery --seed ${seed}`
    throw new SimulationError(`${(error as Error).message}\n\n${JSON.stringify(story)}\n${replay}\n\n${tailOf(lines, TAIL)}`, { cause: error })
  }
}
