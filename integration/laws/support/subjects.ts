import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { programPath } from '../../../test/support/program.js'

const SUFFIX = '-process.ts'

/** Each subject has a program in integration/laws/. */
export const SUBJECTS = readdirSync(new URL('..', import.meta.url)).filter(file => file.endsWith(SUFFIX)).map(file => file.slice(0, -SUFFIX.length))

/** Runs the laws of a subject in a process of its own, because they replace its clocks. Returns all that the process has printed. */
export async function runSubject (subject: string, flags: readonly string[], signal: AbortSignal): Promise<string> {
  const args = ['--no-warnings', programPath(`integration/laws/${subject}-process.js`), ...flags]
  return await new Promise(resolve => {
    execFile(process.execPath, args, { signal, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => { resolve(stdout + (error?.message ?? stderr)) })
  })
}
