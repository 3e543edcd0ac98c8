import { CoreWorld } from './core-world.js'
import { drawOffersPlan, drawReadsPlan } from './plan.js'
import { Random } from './random.js'
import { digestOf, failedRun, tailOf } from './replay.js'
import type { RunOptions, RunResult } from './core-world.js'

const TAIL = 60

/** Runs one seed of a group. A failing seed runs a second time with a trace, and the error contains the end of it. */
export function runSeed (seed: number, options: RunOptions = {}): RunResult {
  try {
    return new CoreWorld(seed, options).run()
  } catch (error) {
    throw failedRun(error, () => tail(seed, options))
  }
}

/** Runs one seed of the suite `reads`. */
export function runReads (seed: number, options: RunOptions = {}): RunResult {
  return runSeed(seed, { ...options, plan: drawReadsPlan(new Random(~seed)) })
}

/** Runs one seed of the suite `offers`. */
export function runOffers (seed: number, options: RunOptions = {}): RunResult {
  return runSeed(seed, { ...options, plan: drawOffersPlan(new Random(~seed)) })
}

function tail (seed: number, options: RunOptions): string {
  const lines: string[] = []
  try {
    new CoreWorld(seed, { ...options, trace: line => lines.push(line) }).run()
    lines.push('(the second run of this seed did not fail: the simulation is not deterministic)')
  } catch {
    // This is the same failure, but now with its trace.
  }
  return tailOf(lines, TAIL)
}

/** Returns a hash of the complete trace of a run. */
export function traceDigest (seed: number, options: RunOptions = {}): number {
  return digestOf(trace => { new CoreWorld(seed, { ...options, trace }).run() })
}
