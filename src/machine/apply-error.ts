import { asError } from '../errors.js'

/** Names the log entries of one call of `apply`. */
export function nameEntries (first: number, last: number): string {
  return first === last ? `log entry ${first}` : `log entries ${first} to ${last}`
}

/** The `apply` of a program's own machine has failed. Programs see a GroupFailedError with this message and this cause. */
export class ApplyError extends Error {
  declare readonly cause: Error

  constructor (first: number, last: number, thrown: unknown) {
    const cause = asError(thrown)
    super(`its state machine failed to apply ${nameEntries(first, last)} (${cause.message}). A committed command cannot be skipped, so ` +
      'a restart applies it again. First mend the code or its surroundings, and delete no data: see docs/operating/failing-machine.md',
    { cause })
    this.stack = cause.stack ?? this.message
  }
}
