import { GroupFailedError, StoreCorruptError } from '../errors.js'

/**
 * Returns the error for damaged data of one namespace. It has no advice, because that depends on the group: see `irreparable`. `what` must
 * name no key, because peers without the right to read it get the message, too.
 */
export function corruptError (namespace: string, what: string, cause?: unknown): StoreCorruptError {
  return new StoreCorruptError(`The data of ${namespace} on this node is damaged: ${what}`, cause !== undefined ? { cause } : undefined)
}

/** Returns the damage that has caused an error, if any has. */
export function damageIn (error: unknown): StoreCorruptError | undefined {
  if (error instanceof StoreCorruptError) return error
  return error instanceof GroupFailedError ? damageIn(error.cause) : undefined
}

/** Returns the result of `decode`. If it throws, the stored bytes are damaged: throws a StoreCorruptError that says what cannot be read. */
export function decodeStored<T> (namespace: string, what: string, decode: () => T): T {
  try {
    return decode()
  } catch (error) {
    throw corruptError(namespace, `${what} cannot be read (${(error as Error).message})`, error)
  }
}
