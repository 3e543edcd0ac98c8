import { assertDrains } from './drain.js'
import { failedRun, tailOf } from '../replay.js'
import type { RunOptions } from './world.js'
import type { SeedResult } from '../suites.js'

const TAIL = 120

/** If a run fails, repeats it with a trace, and puts the end of that into the error. */
export function explained (replay: string, run: (options: RunOptions) => SeedResult): SeedResult {
  assertDrains()
  const { stackTraceLimit } = Error
  try {
    // The simulation creates many errors, and their stack traces would take most of the time.
    Error.stackTraceLimit = 0
    return run({})
  } catch (error) {
    throw failedRun(error, () => `to replay: npm run test:sim -- ${replay}\n\n${traceOf(run)}`)
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

function traceOf (run: (options: RunOptions) => SeedResult): string {
  const lines: string[] = []
  try {
    run({ trace: line => { lines.push(line) } })
    lines.push('(this run did not fail again: the simulation is not deterministic)')
  } catch {
    // This is the same failure, but now with its trace.
  }
  return tailOf(lines, TAIL)
}
