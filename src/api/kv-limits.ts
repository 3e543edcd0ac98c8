import { isBytes } from '../base/realms.js'
import { InvalidArgumentError, TooLargeError } from '../errors.js'
import { describe, quote, checkUnicode } from '../base/arguments.js'
import { decodeKvCommand } from '../kv/definitions/kv-command.js'
import { TooManyItemsError } from '../kv/commands/kv-bytes.js'
import { numberedKey } from '../recipes/shared/names.js'
import { needsTime, tellUses } from '../kv/definitions/kv-command.js'
import { operationOf } from '../kv/definitions/operations.js'
import { appendedBytes } from '../kv/rules/appended-keys.js'
import { CLOCK_ROWS } from '../kv/rules/clock.js'
import { MAX_TXN_QUEUES } from '../kv/commands/queue-codec.js'
import type { LimitOptions } from './api.js'
import type { Uses } from '../kv/definitions/definition.js'
import type { KeySpan } from '../machine/types.js'
import type { Compare, KvCommand, TxnOp } from '../kv/commands/kv-types.js'
import type { InNumbers } from '../base/values.js'

type Limits = InNumbers<LimitOptions>

/** Maximum size of the name of a topic, in bytes. */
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
  if (!isBytes(command)) throw new InvalidArgumentError(`The command must be a Uint8Array, got ${describe(command)}`)
  checkSize('The command', command, 'command', limits)
}

/** A query and its answer have the limit of a command, so that they fit into a frame. */
export function checkQuerySize (what: string, bytes: Uint8Array, limits: Limits): void { checkSize(what, bytes, 'command', limits) }

/**
 * Checks a command for the key-value store against the limits, and returns it decoded. Every member does this with each command from its
 * program or from a client, before the command gets into the log. `source`: what this process has encoded, which saves the decoding.
 *
 * @throws TooLargeError, InvalidArgumentError
 */
export function checkKvCommand (command: Uint8Array, limits: Limits, source?: KvCommand): KvCommand {
  checkCommand(command, limits)
  const decoded = source ?? decode(command, limits)
  new SizeChecks(limits).check(decoded)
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

/** Checks what a command uses against the limits. */
class SizeChecks implements Uses {
  constructor (private readonly limits: Limits) {}

  check (command: KvCommand): void {
    tellUses(this, command)
    if (command.type !== 'batch' || command.ops.length <= MAX_EXPIRING_BATCH || !needsTime(command)) return
    throw new TooLargeError(`The batch has ${command.ops.length} operations, at most ${MAX_EXPIRING_BATCH} are allowed if one has ` +
      'a ttl: split it')
  }

  reads (key: Uint8Array): void { checkKey(key, this.limits) }
  readsRange (): void {}
  deletesRange ({ from }: KeySpan): void { checkNotOfClock(from) }
  /** The decoder has checked the name. */
  queue (): void {}
  itemId (id: Uint8Array): void { checkSize('The id of the item', id, 'key', this.limits) }
  value (value: Uint8Array): void { checkValue(value, this.limits) }
  writer (): void {}
  admin (): void {}
  leader (_: string, refusal: string): void { throw new InvalidArgumentError(`Only a leader can ${refusal}`) }
  inner (command: Uint8Array): void { this.check(decode(command, this.limits)) }

  writes (key: Uint8Array): void {
    checkKey(key, this.limits)
    checkNotOfClock(key)
  }

  appendsTo (prefix: Uint8Array): void {
    checkNotOfClock(prefix)
    const most = this.limits.key - appendedBytes(prefix)
    if (prefix.byteLength <= most) return
    throw new TooLargeError(`The prefix has ${prefix.byteLength} bytes, at most ${most} are allowed (limits.key)`)
  }

  joinsWaitQueue (prefix: Uint8Array): void {
    checkNotOfClock(prefix)
    checkKey(numberedKey(prefix, 0), this.limits)
  }

  comparisons (compare: readonly Compare[]): void {
    checkCount('The transaction', compare.length, 'comparisons', this.limits.batch)
    for (const { key } of compare) checkKey(key, this.limits)
  }

  operations (ops: readonly TxnOp[], what: string): void {
    checkCount(what, ops.length, 'operations', this.limits.batch)
    for (const op of ops) operationOf(op).uses(this, op)
    const { size } = new Set(ops.filter(op => op.type === 'push').map(({ queue }) => queue))
    if (size > MAX_TXN_QUEUES) throw new TooLargeError(`${what} pushes to ${size} queues, at most ${MAX_TXN_QUEUES} are allowed: split it`)
  }
}

/** A program that could write the replicated clock could expire all keys, or stop time for good. */
function checkNotOfClock (key: Uint8Array): void {
  if (key[0] !== 0 || Buffer.compare(key.subarray(0, CLOCK_ROWS.length), CLOCK_ROWS) !== 0) return
  throw new InvalidArgumentError('Keys that begin with "\\0clock/" hold the clock of the namespace, and cannot be written: use another key')
}

export function checkValue (value: Uint8Array, limits: Limits): void { checkSize('The value', value, 'value', limits) }

/** Checks the name of a program's own topic, and returns it. */
export function checkTopic (topic: unknown): string {
  if (typeof topic !== 'string') throw new InvalidArgumentError(`The topic must be a string, got ${describe(topic)}`)
  checkName(topic)
  checkUnicode(topic, 'A topic')
  return topic
}

/** A topic of a recipe: see `ownPrefix`. */
const OWN_TOPIC = /^\0[a-z]{1,16}\/([^\0]+)\0$/

/** Checks the name of a topic of a program or a recipe, and returns it. */
export function checkAnyTopic (topic: string): string {
  checkName(OWN_TOPIC.exec(topic)?.[1] ?? topic)
  return topic
}

/** Refuses an empty name and zero bytes, because the keys of two names could then be the same. */
function checkName (name: string): void {
  const bytes = Buffer.byteLength(name)
  if (bytes === 0 || bytes > MAX_NAME || name.includes('\0')) {
    throw new InvalidArgumentError(`A name must have 1 to ${MAX_NAME} bytes, none of them zero, got ${quote(name)}`)
  }
}
