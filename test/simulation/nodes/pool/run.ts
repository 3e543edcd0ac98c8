import { assertDrains } from '../drain.js'
import { chaos } from './chaos.js'
import { diskChaos } from './disk-chaos.js'
import { restarts } from './restarts.js'
import { crashAtStep, CRASHES, MAX_STEPS, OPERATIONS } from './steps.js'
import { SimulationError, tailOf } from '../../replay.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'

const TAIL = 120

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

/** If a run fails, repeats it with a trace, and puts the end of that into the error. */
function explained (replay: string, run: (options: RunOptions) => SeedResult): SeedResult {
  assertDrains()
  const { stackTraceLimit } = Error
  try {
    // The simulation creates many errors, and their stack traces would take most of the time.
    Error.stackTraceLimit = 0
    return run({})
  } catch (error) {
    const lines: string[] = []
    try {
      run({ trace: line => { lines.push(line) } })
      lines.push('(this run did not fail again: the simulation is not deterministic)')
    } catch {
      // This is the same failure, but now with its trace.
    }
    throw new SimulationError(`${(error as Error).message}\n\nto replay: npm run test:sim -- ${replay}\n\n${tailOf(lines, TAIL)}`, { cause: error })
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}
