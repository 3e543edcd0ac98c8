import { assertDrains } from './drain.js'
import { faultKinds } from './plan.js'
import { shrink } from './shrink.js'
import { World } from './world.js'
import { digestOf, failedRun, tailOf } from '../replay.js'
import type { RunOptions, RunResult } from './world.js'

const TAIL = 80

/**
 * Runs one seed of whole nodes. Call it from a macrotask. A failure is shrunk, and the error contains the trace of the smaller run and the
 * command that repeats the seed. `suite`: name of the suite that this run belongs to.
 */
export function runNodes (seed: number, options: RunOptions = {}, suite = 'nodes'): RunResult {
  assertDrains()
  const { stackTraceLimit } = Error
  try {
    // The simulation creates many errors, for example refusals and lost responses. Their stack traces would take most of the time.
    Error.stackTraceLimit = 0
    return new World(seed, options).run()
  } catch (error) {
    Error.stackTraceLimit = stackTraceLimit
    throw failedRun(error, () => `seed ${seed}; to replay: npm run test:sim -- --suite ${suite} --seed ${seed}\n\n${explain(seed, options, error)}`)
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

function explain (seed: number, options: RunOptions, error: unknown): string {
  const { plan, runs, trace } = shrink(seed, options, error)
  const faults = faultKinds.filter(kind => plan.every[kind] !== Infinity)
  const { nodes, namespaces, clients, programs, keys, chaosMs } = plan
  const what = `${nodes} nodes, ${namespaces.length} groups, ${clients} clients, ${programs.length > 0 ? `${programs.join(' and ')}, ` : ''}` +
    `${keys} keys, ${chaosMs} ms of ${faults.length > 0 ? faults.join(', ') : 'no faults'}`
  return `Made smaller in ${runs} runs: ${what}. Its trace:\n${tailOf(trace, TAIL)}`
}

/** Returns a hash of the complete trace of a run. */
export function traceDigest (seed: number, options: RunOptions = {}): number {
  return digestOf(trace => { new World(seed, { ...options, trace }).run() })
}
