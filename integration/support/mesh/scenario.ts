import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { programPath } from '../../../test/support/program.js'

/** Most objects of libp2p die young, so a larger young generation saves time. So do errors without a stack, which it makes for each lock. */
const NODE_FLAGS = ['--no-warnings', '--min-semi-space-size=64', '--max-semi-space-size=64', '--stack-trace-limit=0']

/**
 * Runs a scenario of `integration/long/mesh/` in a process of its own, and returns its result. A scenario replaces the clocks of its
 * process, which a test runner would not survive. The process is killed when `signal` aborts.
 */
export async function runScenario<Result> (name: string, settings: object, signal: AbortSignal): Promise<Result> {
  const program = programPath(`integration/long/mesh/${name}-process.js`)
  const { stdout } = await promisify(execFile)(process.execPath, [...NODE_FLAGS, program, JSON.stringify(settings)], { signal, maxBuffer: 2 ** 26 })
  return JSON.parse(stdout) as Result
}

/** The main function of a scenario's program: reads the settings from the first argument, prints the result, and ends the process. */
export async function playScenario<Settings, Result> (play: (settings: Settings) => Promise<Result>): Promise<void> {
  // So that the handlers of `exit` delete the disks.
  process.on('SIGTERM', () => process.exit(1))
  const result = await play(JSON.parse(process.argv[2] ?? '{}') as Settings)
  process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0))
}
