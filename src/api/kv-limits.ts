import { InvalidArgumentError, TooLargeError } from '../errors.js'
import { describe } from '../base/arguments.js'
import { decodeKvCommand, TooManyItemsError } from '../machine/index.js'
import { numberedKey } from '../recipes/shared/names.js'
import { needsTime } from '../machine/kv/commands/needs-time.js'
import { CLOCK_ROWS } from '../machine/kv/rules/clock.js'
import { MAX_TXN_QUEUES } from '../machine/kv/commands/queue-codec.js'
import type { LimitOptions } from './api.js'
import type { KvCommand, TxnOp } from '../machine/kv/commands/kv-types.js'
import type { InNumbers } from '../base/values.js'

type Limits = InNumbers<LimitOptions>

/** Maximum size of the name of a queue, lock or topic, in bytes. */
const MAX_NAME = 255

/** Maximum number of operations in a batch that has a ttl. Each can change four rows, and snapshots limit the changes of one revision. */
export const MAX_EXPIRING_BATCH = 100_000

export function checkKey (key: Uint8Array, limits: Limits): void { checkSize('The key', key, 'key', limits) }

/** @throws TooLargeError if `bytes` exceed the limit. `what` begins the message. */
function checkSize (what: string, { byteLength }: Uint8Array, limit: 'key' | 'value' | 'command', limits: Limits): void {
  if (byteLength <= limits[limit]) return
  throw new TooLargeError(`${what} has ${byteLength} bytes, at most ${limits[limit]} are allowed (limits.${limit})`)
}

/** @throws TooLargeError if a batch or transaction has too many items */
export function checkCount (what: string, count: number, items: string, most: number): void {
  if (count > most) throw new TooLargeError(`${what} has ${count} ${items}, at most ${most} are allowed (limits.batch)`)
}

export function checkCommand (command: unknown, limits: Limits): asserts command is Uint8Array {
  if (!(command instanceof Uint8Array)) throw new InvalidArgumentError(`The command must be a Uint8Array, got ${describe(command)}`)
  checkSize('The command', command, 'command', limits)
}

/**
 * Decodes a command for the key-value store, and checks it against the limits. Every member does this with each command from its program or
 * from a client, before the command gets into the log.
 *
 * @throws TooLargeError, InvalidArgumentError
 */
export function checkKvCommand (command: Uint8Array, limits: Limits): KvCommand {
  checkCommand(command, limits)
  const decoded = decode(command, limits)
  check(decoded, limits)
  return decoded
}

/** Begins the refusal of a command that cannot be decoded. Newer versions recognize an older member by it, so it never changes. */
export const UNDECODABLE = 'Not a command of the KV'

/** Number of items that a command may have even if `limits.batch` is lower. Recipes acknowledge many items at a time. */
const LEAST_MAX_ITEMS = 10_000

/**
 * Counts the operations while it decodes them. A command of 4 MiB can hold a million, and decoding them all would block the node for
 * seconds.
 */
function decode (command: Uint8Array, { batch }: Limits): KvCommand {
  try {
    return decodeKvCommand(command, Math.max(batch, LEAST_MAX_ITEMS))
  } catch (cause) {
    if (cause instanceof TooManyItemsError) {
      throw new TooLargeError(`The command has ${cause.count} operations, at most ${cause.most} are allowed (limits.batch)`, { cause })
    }
    throw new InvalidArgumentError(`${UNDECODABLE}: ${(cause as Error).message}`, { cause })
  }
}

function check (command: KvCommand, limits: Limits): void {
  switch (command.type) {
    case 'put': case 'delete': checkOp(command, limits); return
    case 'batch':
      checkOps(command.ops, 'The batch', limits)
      if (command.ops.length > MAX_EXPIRING_BATCH && needsTime(command)) {
        throw new TooLargeError(`The batch has ${command.ops.length} operations, at most ${MAX_EXPIRING_BATCH} are allowed if one has ` +
          'a ttl: split it')
      }
      return
    case 'txn':
      checkCount('The transaction', command.compare.length, 'comparisons', limits.batch)
      for (const { key } of command.compare) checkKey(key, limits)
      checkOps(command.then, 'The transaction', limits)
      checkOps(command.else, 'The transaction', limits)
      return
    // The inner command is checked as if it came alone, because the state machine runs it in the same way.
    case 'session': check(decode(command.command, limits), limits); return
    case 'queue-push':
      checkName(command.queue)
      if (command.id !== undefined) checkSize('The id of the item', command.id, 'key', limits)
      checkValue(command.value, limits)
      return
    case 'line-join':
      checkNotOfClock(command.prefix)
      checkKey(numberedKey(command.prefix, 0), limits)
      checkValue(command.value, limits)
      return
    case 'line-cancel': return
    case 'grant': case 'revoke': case 'compact': case 'quota-set': return
    case 'quota-count': throw new InvalidArgumentError('Only a leader can count the rows for a quota: use setQuota')
    case 'import': case 'raise': throw new InvalidArgumentError('Only a leader can import the state of another group: use a transaction')
    case 'stamped': case 'tick': case 'date-tick':
      throw new InvalidArgumentError('Only a leader can advance the clock: send the command without a time')
    case 'require': throw new InvalidArgumentError('Only a leader can require a version of the members')
    case 'owned': throw new InvalidArgumentError('Only a leader can add the owner of a lease to a command: send the command without it')
    case 'queue-take': case 'queue-ack': case 'queue-release': case 'queue-fail': case 'queue-redrive': case 'queue-discard':
    case 'queue-configure': case 'queue-limit': case 'queue-purge': case 'queue-delete': case 'queue-remove': case 'queue-retry':
      checkName(command.queue)
      return
    default: command satisfies never
  }
}

function checkOps (ops: readonly TxnOp[], what: string, limits: Limits): void {
  checkCount(what, ops.length, 'operations', limits.batch)
  for (const op of ops) checkOp(op, limits)
  const { size } = new Set(ops.filter(op => op.type === 'push').map(({ queue }) => queue))
  if (size > MAX_TXN_QUEUES) throw new TooLargeError(`${what} pushes to ${size} queues, at most ${MAX_TXN_QUEUES} are allowed: split it`)
}

/** Bytes that `append` adds to its prefix: the revision (8) and the position of the operation (2). */
const APPENDED = 10

function checkOp (op: TxnOp, limits: Limits): void {
  switch (op.type) {
    case 'scan': case 'count': return
    case 'delete-range': checkNotOfClock(op.from); return
    case 'ack': return
    case 'push': check({ ...op, type: 'queue-push' }, limits); return
    case 'append':
      checkNotOfClock(op.prefix)
      if (op.prefix.byteLength + APPENDED > limits.key) {
        throw new TooLargeError(`The prefix has ${op.prefix.byteLength} bytes, at most ${limits.key - APPENDED} are allowed (limits.key)`)
      }
      checkValue(op.value, limits)
      return
    case 'get': checkKey(op.key, limits); return
    case 'put': case 'delete': case 'increment':
      checkKey(op.key, limits)
      checkNotOfClock(op.key)
      if (op.type === 'put') checkValue(op.value, limits)
      return
    default: op satisfies never
  }
}

/** A program that could write the replicated clock could expire all keys, or stop time for good. */
function checkNotOfClock (key: Uint8Array): void {
  if (key[0] !== 0 || Buffer.compare(key.subarray(0, CLOCK_ROWS.length), CLOCK_ROWS) !== 0) return
  throw new InvalidArgumentError('Keys that begin with "\\0clock/" hold the clock of the namespace, and cannot be written: use another key')
}

function checkValue (value: Uint8Array, limits: Limits): void { checkSize('The value', value, 'value', limits) }

/** Checks the name of a program's own topic, and returns it. */
export function checkTopic (topic: unknown): string {
  if (typeof topic !== 'string') throw new InvalidArgumentError(`The topic must be a string, got ${describe(topic)}`)
  checkName(topic)
  return topic
}

/** A topic of a recipe: see `ownPrefix`. */
const OWN_TOPIC = /^\0[a-z]{1,16}\/([^\0]+)\0$/

/** Checks the name of a topic of a program or a recipe, and returns it. */
export function checkAnyTopic (topic: string): string {
  checkName(OWN_TOPIC.exec(topic)?.[1] ?? topic)
  return topic
}

export function checkMessage (data: Uint8Array, limits: Limits): void { checkValue(data, limits) }

/** Refuses an empty name and zero bytes, because the keys of two queues could then be the same. */
function checkName (name: string): void {
  const bytes = Buffer.byteLength(name)
  if (bytes === 0 || bytes > MAX_NAME || name.includes('\0')) {
    throw new InvalidArgumentError(`A name must have 1 to ${MAX_NAME} bytes, none of them zero, got ${describe(name)}`)
  }
}
