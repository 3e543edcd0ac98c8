import type { ComponentLogger } from '@libp2p/interface'

/** Writes a line, with the format of libp2p's logger. */
export type WriteLine = (format: string, ...values: unknown[]) => void

/** The log of a part of the node. Calling it writes a line for debugging. libp2p's logger fits, and lacks only the optional levels. */
export interface Log extends WriteLine {
  /** Logs trouble that the node survives. */
  readonly error: WriteLine
  /** Use {@link logInfo}. */
  readonly info?: WriteLine
  /** Use {@link logFailure}. */
  readonly failure?: (failure: Failure) => void
}

/** A failure that no caller gets as an error, so that only the log can tell of it. */
export interface Failure {
  readonly kind: 'handler' | 'ack' | 'listener' | 'group' | 'clock' | 'room' | 'blocked' | 'repetition' | 'stuck' | 'ended' | 'lock'
    | 'dead'
  /** The queue, job, event or namespace. Repeated warnings are limited for each source. */
  readonly source: string
  readonly message: string
  /** The value that was thrown, or the cause as a text. */
  readonly error: unknown
}

/** A log that writes nothing. */
export const silentLog: Log = Object.assign(() => {}, { error: () => {} })

/** Logs a normal event that an operator wants to see. */
export function logInfo (log: Log, format: string, ...values: unknown[]): void { (log.info ?? log)(format, ...values) }

/** Logs a failure, also if no logging is turned on. */
export function logFailure (log: Log, failure: Failure): void {
  if (log.failure === undefined) log('%s: %e', failure.message, failure.error)
  else log.failure(failure)
}

/**
 * Logs under the name of a component. It creates libp2p's logger only to write a line, because that takes 2 KB, and a node may host
 * thousands of namespaces that have nothing to say.
 */
export function rareLog (logger: ComponentLogger, component: string): Log {
  const log = (format: string, ...values: unknown[]): void => { logger.forComponent(component)(format, ...values) }
  log.error = (format: string, ...values: unknown[]): void => { logger.forComponent(component).error(format, ...values) }
  log.failure = (failure: Failure): void => { logFailure(logger.forComponent(component), failure) }
  log.info = (format: string, ...values: unknown[]): void => { logInfo(logger.forComponent(component), format, ...values) }
  return log
}
