import { describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import type { KeyValue } from '../key-value.js'

/** Checks that a value is a member or a client, and not a node, a promise or a JSON view. `what` names the caller in the error message. */
export function checkHandle (handle: KeyValue, what: string): KeyValue {
  if (typeof (handle as Partial<KeyValue> | undefined)?.getText === 'function') return handle
  throw new InvalidArgumentError(`${what} needs a Cluster or a Client, got ${describe(handle)}: pass the result of join() or client()`)
}
