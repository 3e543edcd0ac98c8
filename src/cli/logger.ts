import { escapeLine } from '../base/escape-line.js'
import { messageOf } from '../errors.js'
import { ProcessWarnings } from '../node/reports/process-warnings.js'
import type { Failure, Log } from '../base/log.js'
import type { WarningKind } from '../node/reports/process-warnings.js'

/**
 * Returns the logger for the node of a command. It leaves out the warnings whose cause the commands print in their own form.
 * A command that waits for a lock is a standby, and may wait for months.
 */
export function commandLogger (...omitted: WarningKind[]): ProcessWarnings {
  return new ProcessWarnings(['group', 'handler', 'lock', 'repair', 'split', 'waiting', ...omitted])
}

/** Returns the log for a client that has no node of its own. It gives the same warnings as {@link commandLogger}. */
export function commandLog (): Log {
  const warnings = commandLogger()
  const failure = ({ kind, source, message, error }: Failure): void => {
    warnings.emitLimited(kind, source, note => escapeLine(`${message}${note}: ${messageOf(error)}`))
  }
  return Object.assign(() => {}, { error: () => {}, failure })
}
