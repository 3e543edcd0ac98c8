/**
 * An invariant of Raft does not hold. The cause is a bug here, a bug in a peer, or a disk that lost acknowledged data. The core must not be
 * used any more. The engine stops the group before it sends another message.
 */
export class InvariantError extends Error {
  override readonly name: string = 'InvariantError'
}

/** The leader has shown that entries which this member acknowledged are gone from its log. Its disk has lost them, or is an older copy. */
export class LostEntriesError extends InvariantError {
  override readonly name = 'LostEntriesError'
}

/**
 * Throws an InvariantError unless `condition` is true, also in production. On a hot path, where building the message costs time, call
 * {@link fail}.
 */
export function assert (condition: unknown, message: string): asserts condition {
  if (condition !== true) throw new InvariantError(message)
}

export function fail (message: string): never {
  throw new InvariantError(message)
}

/** Throws unless `value` is a valid index, term or time. Numbers over 2^53 are refused, because two different ones could compare equal. */
export function assertIndex (value: number, what: string): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new InvariantError(`${what} is ${value}: a safe integer of 0 or more is needed`)
}
