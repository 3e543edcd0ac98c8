import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { programPath } from './program.js'

/** Runs a compiled example as a user would, and resolves with its output. Rejects if it fails or does not end by itself. */
export async function runExample (name: string, ...args: string[]): Promise<string> {
  const program = [programPath(`examples/${name}/main.js`), ...args]
  const { stdout } = await promisify(execFile)(process.execPath, program, { timeout: 60_000, killSignal: 'SIGKILL' })
  return stdout
}
