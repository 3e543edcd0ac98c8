import {
  BusyError, InvalidArgumentError, InvalidValueError, LeaseNotFoundError, LockLostError, OutOfBoundsError, programCause, quotaExceeded,
  SessionExpiredError, TooLargeError, UnknownOutcomeError
} from '../../errors.js'
import { decodeBundle } from '../../kv/commands/bundle.js'
import { decodeKvResult } from '../../kv/definitions/kv-result.js'
import { MAX_RANGE_DELETE, MAX_SKIPPED_KEYS, MAX_TXN_RANGES } from '../../kv/commands/kv-types.js'
import type { RaftMeshError } from '../../errors.js'
import type { KvAnswer, KvResult, RefusalReason } from '../../kv/commands/kv-types.js'

type AnswerOf<T extends KvAnswer['type']> = Extract<KvAnswer, { type: T }>

/** The errors for commands that the state machine refused. Nothing was changed, and the same command would be refused again. */
const refusals: Readonly<Record<RefusalReason, () => RaftMeshError>> = {
  'unknown-command': () => new InvalidArgumentError('The group refused the command (unknown-command): ' +
    'its members may run an older version'),
  malformed: () => new InvalidArgumentError('The group refused the command (malformed): its members may run an older version'),
  'no-such-lease': () => new LeaseNotFoundError('The lease does not exist: it has expired or was revoked. Grant another one'),
  'no-such-session': () => new SessionExpiredError('The session has ended because its lease has expired or was revoked. Open another one'),
  'too-many-leases': () => new BusyError('The namespace has the maximum number of leases: revoke those that nobody needs'),
  'too-many-own-leases': () => new BusyError('No lease was granted, because this peer has the maximum number for one client: ' +
    'revoke those that it does not need, or wait until some expire. Peers that have their rights from the rule for "*" count as one'),
  'lease-full': () => new TooLargeError('The lease has the maximum number of keys: use another lease for more'),
  'too-many-keys': () => new TooLargeError(`The range has more than ${MAX_RANGE_DELETE} keys, the maximum for one command: ` +
    `set a limit, and repeat it until none are left. If over ${MAX_SKIPPED_KEYS} of its keys have just expired, try again later`),
  'too-many-ranges': () => new TooLargeError(`The transaction has more than ${MAX_TXN_RANGES} ranges: ` +
    'split it, or name the keys one by one'),
  'not-a-number': () => new InvalidValueError('Cannot increment a key whose value is not a decimal integer such as "42" or "-7", ' +
    'or compare it as a counter: nothing was written. Set the key to a number, or delete it'),
  overflow: () => new InvalidValueError(`Cannot increment a key beyond ±${Number.MAX_SAFE_INTEGER}, ` +
    'or compare such a key as a counter: nothing was written. Set the key to a smaller number'),
  'out-of-bounds': () => outOfBounds('An increment would pass its min or max'),
  'quota-exceeded': () => quotaExceeded('delete data, or have an admin raise the quota'),
  'too-large': () => new TooLargeError('The transaction reads or touches more than fits into one response, or acknowledges ' +
    'more bytes of items than queues can keep in one step: do less at a time'),
  'session-full': () => new BusyError('The session has the maximum number of unfinished writes: wait for some of them'),
  'answer-forgotten': () => new UnknownOutcomeError('This write was received before, and its result is no longer stored: ' +
    'read the data to find out what it did'),
  'future-revision': () => new InvalidArgumentError('There is no such revision yet: compact only up to the latest one'),
  'queue-full': () => new BusyError('The queue is full: wait until items are acknowledged, or discard dead letters'),
  held: () => new InvalidArgumentError('The key of a lock, a permit, a leadership or a double barrier ends only with its lease, and ' +
    'cannot be written or deleted: nothing was changed. Let its holder release it, or revoke its lease'),
  'has-lease': () => new InvalidArgumentError('Cannot touch a key that has a lease, because it ends with that lease: ' +
    'nothing was changed. Renew the lease, or set the key again with a ttl'),
  'not-held': () => new LockLostError('The caller does not hold it (any more): somebody else may have it')
}

export function outOfBounds (what: string): OutOfBoundsError {
  return new OutOfBoundsError(`${what}: nothing was written. Use a smaller amount, or try again when the counter has changed`)
}

/**
 * Decodes the result of a command.
 *
 * @throws the error that stands for the reason, if the command was refused
 */
export function readResult (bytes: Uint8Array): KvAnswer {
  const result = decode(bytes)
  if (!result.ok) throw refusals[result.reason]()
  return result
}

/** Decodes the result of a command that always has a result of this type. */
export function readResultOf<T extends KvAnswer['type']> (type: T, bytes: Uint8Array): AnswerOf<T> {
  const result = readResult(bytes)
  if (result.type !== type) throw unreadableResult(`it is "${result.type}" in place of "${type}"`)
  return result as AnswerOf<T>
}

/** Results up to this size stay views of the response. Larger ones are copied, so that a caller who keeps one does not keep all. */
const SMALL_RESULT = 64

/** Returns the results of the commands in a bundle. */
export function resultsIn (bundle: Uint8Array): Uint8Array[] {
  try {
    return decodeBundle(bundle).map(result => result.byteLength > SMALL_RESULT ? result.slice() : result)
  } catch (cause) {
    throw unreadableResult((cause as Error).message, cause)
  }
}

/** Returns the error for a write that was sent, and whose caller has aborted it. */
export function givenUpError (what: string, reason: unknown): UnknownOutcomeError {
  return new UnknownOutcomeError(`${what} was given up by its caller while under way: it may have happened or may still happen`,
    programCause(reason))
}

export function unreadableResult (why: string, cause?: unknown): UnknownOutcomeError {
  return new UnknownOutcomeError(`The result of the write cannot be read (${why}): ` +
    'it may have happened, and the peer may run an incompatible version', { cause })
}

function decode (bytes: Uint8Array): KvResult {
  try {
    return decodeKvResult(bytes) as KvResult
  } catch (cause) {
    throw unreadableResult((cause as Error).message, cause)
  }
}
