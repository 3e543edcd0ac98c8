import { InvalidNamespaceError } from '../errors.js'
import { describe, shorten } from './arguments.js'

const NAMESPACE = /^\/raft(\/[A-Za-z0-9._-]+)+$/
export const MAX_NAMESPACE_BYTES = 255

export const isNamespace = (text: string): boolean => text.length <= MAX_NAMESPACE_BYTES && NAMESPACE.test(text)

/** @throws InvalidNamespaceError unless `namespace` is `/raft/<segment>[/<segment>…]` with at most 255 bytes */
export function checkNamespace (namespace: unknown): asserts namespace is string {
  const form = 'a namespace is /raft/<segment>[/<segment>…], with letters, digits, ".", "_" and "-" in each segment'
  if (typeof namespace !== 'string') throw new InvalidNamespaceError(`Namespace must be a string, got ${describe(namespace)}: ${form}`)
  // Checked first, so that the pattern never runs over megabytes that somebody passed by mistake.
  if (namespace.length > MAX_NAMESPACE_BYTES) {
    throw new InvalidNamespaceError(`Namespace "${shorten(namespace, 40)}" has ${namespace.length} bytes, ` +
      `at most ${MAX_NAMESPACE_BYTES} are allowed: use a shorter one`)
  }
  if (!NAMESPACE.test(namespace)) throw new InvalidNamespaceError(`Namespace "${namespace}" is not valid: ${form}`)
}
