import { explained } from '../explained.js'
import { drawFlood } from './flood-plan.js'
import { FloodWorld } from './flood-world.js'
import type { SeedResult } from '../../suites.js'

/** Runs the flood of one seed. Call it from a macrotask. */
export function runFlood (seed: number): SeedResult {
  const plan = drawFlood(seed)
  return explained(`--suite floods --seed ${seed} (${JSON.stringify(plan)})`, options => new FloodWorld(seed, plan, options).runFlood())
}
