#!/usr/bin/env node
import '../base/polyfill.js'
import { readFile } from 'node:fs/promises'
import { systemClock } from '../base/async/clock.js'
import { parseCommand } from './args.js'
import { helpText } from './help.js'
import { errorLines, exitCode, printLines } from './output.js'
import { stopSignal } from './stop-signal.js'
import { streamOutput } from './stream-output.js'
import { emptyCredentials, unknownVariables } from './environment.js'
import { warningLine } from './warning-line.js'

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
    return 0
  }
  const warnings = [...unknownVariables(process.env), ...emptyCredentials(parsed, process.env)]
  for (const message of warnings) output.err(warningLine(message, parsed.flag('json')))
  if (parsed.command === 'keygen') return await (await import('./commands/keys.js')).runKeygen(parsed, { output })
  if (parsed.command === 'completion') {
    return (await import('./commands/completion.js')).printCompletion(parsed.positionals[0] ?? '', output)
  }
  const signal = stopSignal(process, systemClock)
  if (parsed.command === 'start') (await import('./tune-heap.js')).tuneHeap()
  // Loaded late, because libp2p takes half a second that the help does not need.
  if (parsed.command === 'start') return await (await import('./commands/start.js')).runStart(parsed, { signal, output })
  if (isOffline(parsed.command)) return await (await import('./commands/offline.js')).runOffline(parsed, { signal, output })
  if (parsed.command === 'dev') return await (await import('./commands/dev.js')).runDev(parsed, { signal, output })
  return await (await import('./commands/status.js')).runClientCommand(parsed, { signal, output })
}

function isOffline (command: string): boolean { return ['id', 'inspect', 'migrate', 'recover', 'restore'].includes(command) }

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

const argv = process.argv.slice(2)
// Until the command has ended. If nothing kept the process alive any more, it would end early, and must not look successful.
process.exitCode = 1
main(argv).then(code => { process.exitCode = code }, (error: unknown) => {
  printError(error)
  process.exitCode = exitCode(error)
})
