import { constants } from 'node:os'

/** Calls `interrupted` on SIGINT and SIGTERM, with the exit code that a shell reports for that signal. */
export function onInterrupt (interrupted: (exitCode: number) => void): void {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => { interrupted(128 + constants.signals[signal]) })
}
