import '../../../src/base/polyfill.js'
import { availableParallelism } from 'node:os'
import { pastFaults } from '../past-faults.js'
import { suites } from '../suites.js'
import { parseArguments, USAGE, UsageError } from './arguments.js'
import type { RunnerOptions } from './arguments.js'
import { onInterrupt } from './interrupt.js'
import { failureOf } from './protocol.js'
import { Workers } from './run-range.js'
import { SuiteRunner } from './suite-runner.js'
import { WORKER, WorkerProcess } from './worker-process.js'

const print = (line: string): void => { process.stdout.write(`${line}\n`) }

/** Runs the seeds of each suite in workers. Returns the exit code. */
async function runAll (options: RunnerOptions): Promise<number> {
  const interrupted = new AbortController()
  onInterrupt(exitCode => { interrupted.abort(exitCode) })
  const chosen = suites.filter(({ name }) => options.suites.includes(name))
  const workers = new Workers(options.jobs, () => new WorkerProcess(WORKER))
  const runner = new SuiteRunner(workers, interrupted.signal, print)
  try {
    if (options.minutes === undefined) await runner.runSeeds(chosen, options)
    else await runner.runFor(options.minutes, chosen, pastFaults, options)
  } finally {
    workers.end()
  }
  if (interrupted.signal.aborted) return interrupted.signal.reason as number
  return runner.hasFailed ? 1 : 0
}

/** Runs one seed in each suite, and prints all details of a failure. */
async function replay ({ suites: names, from: seed }: RunnerOptions): Promise<number> {
  let failed = false
  for (const suite of suites.filter(s => names.includes(s.name))) {
    try {
      const { simulatedMs, acknowledged, reads } = await suite.run(seed)
      print(`${suite.name}: seed ${seed} passed: ${(simulatedMs / 1000).toFixed(1)} simulated seconds, ${acknowledged} writes, ${reads} reads`)
    } catch (error) {
      failed = true
      const { kind, message, stack } = failureOf(suite.name, seed, error)
      print(`${suite.name}: seed ${seed} failed: ${kind}: ${message}\n\n${stack}`)
    }
  }
  return failed ? 1 : 0
}

try {
  const options = parseArguments(process.argv.slice(2), suites, availableParallelism())
  process.exitCode = options.mode === 'replay' ? await replay(options) : await runAll(options)
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  process.stderr.write(`${error.message}\n\n${USAGE}\n`)
  process.exitCode = 2
}
