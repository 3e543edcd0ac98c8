/** A failed run. The message contains the seed, the command that repeats it, and the end of the trace. */
export class SimulationError extends Error {
  override readonly name = 'SimulationError'
}

let explains = true

/** Saves the runs that shrink and trace a failure, in a process that reports only the first line of each failure. */
export function skipExplanations (): void { explains = false }

/** Returns the error of a failed run. `explain` runs the seed again, and returns the rest of the message. */
export function failedRun (cause: unknown, explain: () => string): SimulationError {
  const { message } = cause as Error
  return new SimulationError(explains ? `${message}\n\n${explain()}` : message, { cause })
}

const LONGEST_LINE = 2_000

/** Returns the last `count` lines of a trace, and shortens very long lines. */
export function tailOf (lines: readonly string[], count: number): string {
  return lines.slice(-count).map(line => line.length > LONGEST_LINE ? `${line.slice(0, LONGEST_LINE)}…` : line).join('\n')
}

/** Returns a hash of the complete trace of a run. */
export function digestOf (run: (trace: (line: string) => void) => void): number {
  let hash = 0
  run(line => { for (let i = 0; i < line.length; i++) hash = Math.imul(hash ^ line.charCodeAt(i), 0x01000193) })
  return hash >>> 0
}
