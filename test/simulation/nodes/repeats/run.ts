import { RepeatsWorld } from './repeats-world.js'
import { explained } from '../explained.js'
import type { Reached } from './copies.js'
import type { SeedResult } from '../../suites.js'

/** Runs one seed, and adds the cases that it has met to `reached`. */
export function runRepeats (seed: number, reached: Reached = new Map()): SeedResult {
  return explained(`--suite repeats --seed ${seed}`, options => new RepeatsWorld(seed, reached, options).play())
}
