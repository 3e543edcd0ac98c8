import { explained } from '../explained.js'
import { chaos } from './chaos.js'
import { diskChaos } from './disk-chaos.js'
import { restarts } from './restarts.js'
import { crashAtStep, CRASHES, MAX_STEPS, OPERATIONS } from './steps.js'
import type { SeedResult } from '../../suites.js'

/** Runs a pool under the random faults of one seed. Call it from a macrotask. */
export function runPool (seed: number): SeedResult { return explained(`--suite pool --seed ${seed}`, options => chaos(seed, options)) }

/** Runs a pool whose disks fill up, stall and fail. */
export function runPoolDisks (seed: number): SeedResult { return explained(`--suite pool-disks --seed ${seed}`, options => diskChaos(seed, options)) }

/** Restarts all nodes of a pool in the order of one seed, with newcomers. */
export function runPoolRestarts (seed: number): SeedResult {
  return explained(`--suite pool-restarts --seed ${seed}`, options => restarts(seed, options))
}

/** The seeds from 1 on go through every operation, step and kind of crash, and then begin again with other timings. */
export function runPoolStep (seed: number): SeedResult {
  const turn = Math.floor((seed - 1) / OPERATIONS.length)
  const round = Math.floor(turn / MAX_STEPS)
  const step = { operation: OPERATIONS[(seed - 1) % OPERATIONS.length], step: turn % MAX_STEPS + 1, crash: CRASHES[round % CRASHES.length] }
  return explained(`--suite pool-steps --seed ${seed} (${JSON.stringify(step)})`, options => crashAtStep(round + 1, step, options))
}
