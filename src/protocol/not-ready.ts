import { factsOf } from '../errors.js'

/** Returns what is missing, from the error of a member whose wait for readiness has timed out. Undefined for any other error. */
export function missingIn (error: Error): string | undefined {
  // Version 0.1.0 sends only the message.
  return factsOf(error).missing ?? /^\S+ is not ready on this node after \d+ ms: (.*)/s.exec(error.message)?.[1]
}
