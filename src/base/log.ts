/** Writes a line for debugging, with the format of libp2p's logger. */
export type DebugLog = (format: string, ...values: unknown[]) => void

/** A failure that no caller gets as an error, so that only the log can tell of it. */
export interface Failure {
  readonly kind: 'handler' | 'listener' | 'group'
  /** The queue, job, event or namespace. Repeated warnings are limited for each source. */
  readonly source: string
  readonly message: string
  /** The value that was thrown. */
  readonly error: unknown
}

/** The levels that the logs of a node have, and libp2p's logger has not. */
export interface NodeLevels {
  readonly info?: DebugLog
  readonly failure?: (failure: Failure) => void
}

/** Logs a normal event that an operator wants to see. */
export function logInfo (log: DebugLog & NodeLevels, format: string, ...values: unknown[]): void { (log.info ?? log)(format, ...values) }

/** Logs a failure, also if no logging is turned on. */
export function logFailure (log: DebugLog & NodeLevels, failure: Failure): void {
  if (log.failure === undefined) log('%s: %e', failure.message, failure.error)
  else log.failure(failure)
}
