#!/usr/bin/env node
import '../base/polyfill.js'
import { readFile } from 'node:fs/promises'
import { systemClock } from '../base/async/clock.js'
import { COMMAND_SET } from '../base/command-set.js'
import { isError, messageOf } from '../errors.js'
import { markOwnProcess } from '../health/lateness.js'
import { execute, parseCommand } from './args.js'
import { helpText } from './help.js'
import { errorLines, exitCode, printLines, warningLine } from './output.js'
import { stopSignal } from './stop-signal.js'
import { streamOutput } from './stream-output.js'
import { checkCredentials, unknownVariables } from './environment.js'

markOwnProcess()

const output = streamOutput(process, cause => {
  printError(new Error('Cannot write to standard output, so the data there is incomplete', { cause }))
  // The command itself may still succeed.
  process.once('exit', () => { process.exitCode = 1 })
})

/** Runs the command line. Returns the exit code, which the help explains. */
async function main (argv: readonly string[]): Promise<number> {
  const parsed = parseCommand(argv)
  if ('help' in parsed) {
    printLines(output, helpText(parsed.help).split('\n'))
    return 0
  }
  if ('version' in parsed) {
    output.out(await version())
    // Scripts take all of standard output as the version.
    output.err(`command set ${COMMAND_SET}`)
    return 0
  }
  checkCredentials(parsed, process.env)
  for (const message of unknownVariables(process.env)) output.err(warningLine(message, parsed.flag('json')))
  return await execute(parsed, { signal: stopSignal(process, systemClock), output })
}

async function version (): Promise<string> {
  // The package's root is at a different distance from dist/src/cli/main.js and src/cli/main.ts.
  for (const path of ['../../../package.json', '../../package.json']) {
    try {
      const found = JSON.parse(await readFile(new URL(path, import.meta.url), 'utf8')) as { name?: string, version?: string }
      if (found.name === 'raftmesh' && found.version !== undefined) return found.version
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
  return 'unknown'
}

function printError (error: unknown): void {
  // Also works if the arguments are not readable.
  const own = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv
  for (const line of errorLines(error, own.includes('--json'))) output.err(line)
}

/** Returns each error once, in their order. If a clean-up fails after an error, `await using` wraps both without a message. */
function errorsIn (error: unknown): unknown[] {
  if (!(isError(error) && error.name === 'SuppressedError')) return [error]
  const { suppressed, error: later } = error as Error & { suppressed: unknown, error: unknown }
  return [...new Map([...errorsIn(suppressed), later].map(each => [messageOf(each), each])).values()]
}

const argv = process.argv.slice(2)
// Until the command has ended. If nothing kept the process alive any more, it would end early, and must not look successful.
process.exitCode = 1
main(argv).then(code => { process.exitCode = code }, (error: unknown) => {
  const errors = errorsIn(error)
  errors.forEach(printError)
  process.exitCode = exitCode(errors[0])
})
