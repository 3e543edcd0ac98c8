import { describe } from '../../../base/arguments.js'
import { InvalidArgumentError } from '../../../errors.js'
import type { JsonCodec } from './json-codec.js'

/** The facts about a JSON queue that a transaction of another view needs. */
interface Origin { readonly namespace: string, readonly name: string, readonly codec: JsonCodec<unknown> }

const origins = new WeakMap<object, Origin>()

/** Records the origin of a JSON queue, and returns the queue. */
export function withOrigin<Queue extends object> (queue: Queue, origin: Origin): Queue {
  origins.set(queue, origin)
  return queue
}

/** @throws InvalidArgumentError if `queue` is no JSON queue of this namespace. `what` begins the message */
export function originOf (queue: unknown, namespace: string, what: string): Origin {
  const origin = origins.get(queue as object)
  if (origin === undefined) throw new InvalidArgumentError(`${what} must be a name or a queue of a JSON view, got ${describe(queue)}`)
  if (origin.namespace !== namespace) {
    throw new InvalidArgumentError(`${what} belongs to ${origin.namespace}, and a transaction of ${namespace} cannot change it`)
  }
  return origin
}
