import { varintSize, writeVarint } from '../../../base/varint.js'
import { allocateShared } from '../../../base/bytes.js'
import { PutCommand } from './applied-change.js'
import { Input, Output } from './kv-bytes.js'
import { LINE, readLineCommand, writeLineCommand } from './line-codec.js'
import { isQueueTag, readQueueCommand, writeQueueCommand } from './queue-codec.js'
import { readLimits, writeLimits } from './quota-codec.js'
import { MAX_OWNER_BYTES, MAX_REVOKED_LEASES, MAX_SESSION_SECRET, MAX_TIME } from './kv-types.js'
import { readOp, readTtl, readTxn, writeOp, writeTxn } from './txn-codec.js'
import type { KvCommand, QueuePush } from './kv-types.js'

export type { KvCommand, KvOp } from './kv-types.js'

/**
 * Commands of the KV machine, as they are in the log:
 *
 *   put      1, key length, key, value to the end
 *   delete   2, key to the end
 *   batch    3, number of operations, operations (see txn-codec.ts)
 *   put      4, lease, key length, key, value to the end: a put with a lease
 *   txn      5, see txn-codec.ts
 *   grant    6, ttl
 *   revoke   7, 1 if expired or else 0, number of leases, leases
 *   compact  8, revision
 *   session  9, lease, sequence, acknowledged, secret length, secret, command to the end
 *   import   10, number of pushes, length and command of each, then like txn
 *   import   96, number of ids, queue and id of each, then like the other import
 *   owned    11, owner length, owner, command to the end
 *   raise    13, revision
 *   require  14, version
 *   lines    64, see line-codec.ts
 *   stamped  15, time of the replicated clock, time of day, term, command to the end
 *   tick     65
 *   put      66, ttl, key length, key, value to the end: a put with a ttl
 *   tick     67, date: a tick of the index of dates
 *   revoke   47, number of leases, leases: a revoke that is `expired` and `noted`
 *   quota    80, limits (see quota-codec.ts)
 *   count    81, number of rows: a step of the count for a quota
 *   queues   from 16 on, see queue-codec.ts
 *
 * Lengths and numbers are LEB128. Every member must always read a command the same way, so these encodings never change their meaning. An
 * unknown tag or bytes after the end make every member refuse the command. None may throw instead. Tag 12 is a bundle of commands: see
 * bundle.ts. A new command, operation or comparison needs a new command set (see `COMMAND_SET`).
 */
const PUT = 1
const DELETE = 2
const BATCH = 3
const PUT_LEASED = 4
const TXN = 5
const GRANT = 6
const REVOKE = 7
const COMPACT = 8
const SESSION = 9
const IMPORT = 10
const IMPORT_WITH_IDS = 96
const OWNED = 11
/** See bundle.ts. */
export const BUNDLE = 12
const RAISE = 13
const REQUIRE = 14
const STAMPED = 15
const TICK = 65
const PUT_EXPIRING = 66
const DATE_TICK = 67
const REVOKE_NOTED = 47
const QUOTA_SET = 80
const QUOTA_COUNT = 81

const NO_SECRET = new Uint8Array(0)

/** Size of the smallest operation in a batch: a delete of a key of one byte. */
const LEAST_OP = 3

/** Size of the smallest push in an import: its length, its tag and the length of a name. */
const LEAST_PUSH = 3

/** Why a command cannot be decoded. */
export const Refused = { unknownCommand: 'unknown-command', malformed: 'malformed' } as const
export type Refused = typeof Refused[keyof typeof Refused]

/** A command cannot be decoded. The machine turns this into a refusal. */
export class KvCommandError extends Error {
  override readonly name = 'KvCommandError'
  constructor (message: string, readonly reason: Refused) { super(message) }
}

const malformed = (what: string): KvCommandError => new KvCommandError(`malformed command: ${what}`, Refused.malformed)

/** Returns whether an encoded command is a put without a ttl, or a delete. */
export const isPlainWrite = (bytes: Uint8Array): boolean => bytes[0] === PUT || bytes[0] === DELETE || bytes[0] === PUT_LEASED

export function encodeKvCommand (command: KvCommand): Uint8Array {
  if (command.type === 'put' && (command.lease ?? 0) === 0 && command.ttl === undefined) return encodePut(command.key, command.value)
  const out = new Output()
  switch (command.type) {
    case 'put':
      if (command.ttl === undefined) out.byte(PUT_LEASED).number(command.lease as number)
      else out.byte(PUT_EXPIRING).number(command.ttl)
      return out.bytes(command.key).raw(command.value).finish()
    case 'stamped':
      return out.byte(STAMPED).number(command.stamp.now).number(command.stamp.wall).number(command.stamp.term).raw(command.command).finish()
    case 'tick': return out.byte(TICK).finish()
    case 'date-tick': return out.byte(DATE_TICK).number(command.date).finish()
    case 'delete': return out.byte(DELETE).raw(command.key).finish()
    case 'batch': return out.byte(BATCH).list(command.ops, op => { writeOp(out, op) }).finish()
    case 'txn': return writeTxn(out.byte(TXN), command).finish()
    case 'grant': return out.byte(GRANT).number(command.ttl).finish()
    case 'revoke':
      if (command.noted === true) out.byte(REVOKE_NOTED)
      else out.byte(REVOKE).byte(command.expired ? 1 : 0)
      return out.list(command.leases, id => { out.number(id) }).finish()
    case 'compact': return out.byte(COMPACT).number(command.revision).finish()
    case 'raise': return out.byte(RAISE).number(command.revision).finish()
    case 'require': return out.byte(REQUIRE).number(command.version).finish()
    case 'session':
      out.byte(SESSION).number(command.lease).number(command.sequence).number(command.acknowledged)
      return out.bytes(command.secret ?? NO_SECRET).raw(command.command).finish()
    case 'import':
      if (command.ids === undefined) out.byte(IMPORT)
      else out.byte(IMPORT_WITH_IDS).list(command.ids, ({ queue, id }) => { out.text(queue).bytes(id) })
      out.list(command.pushes, push => { out.bytes(encodeKvCommand(push)) })
      return writeTxn(out, command.txn).finish()
    case 'line-join': case 'line-cancel': return writeLineCommand(out, command).finish()
    case 'quota-set': return writeLimits(out.byte(QUOTA_SET), command.limits).finish()
    case 'quota-count': return out.byte(QUOTA_COUNT).number(command.limit).finish()
    case 'owned': return out.byte(OWNED).text(command.owner).raw(command.command).finish()
    default: return writeQueueCommand(out, command).finish()
  }
}

/**
 * Encodes a put without a lease. This is the most frequent command, and an `Output` would be slower. The result may share its buffer,
 * because it is mostly copied into a bundle at once.
 */
function encodePut (key: Uint8Array, value: Uint8Array): Uint8Array {
  const out = allocateShared(1 + varintSize(key.length) + key.length + value.length)
  out[0] = PUT
  const start = writeVarint(out, 1, key.length)
  out.set(key, start)
  out.set(value, start + key.length)
  return out
}

/**
 * Decodes a command. Keys and values in it are views of `bytes`.
 *
 * @param maxItems - longest list to accept. Only for commands that are not in the log yet: all members must read a command in the log the
 *   same way, whatever their options.
 * @throws KvCommandError if the command is not valid
 * @throws TooManyItemsError if a list is longer than `maxItems`
 */
export function decodeKvCommand (bytes: Uint8Array, maxItems?: number): KvCommand {
  const input = new Input(bytes, malformed, maxItems)
  const tag = input.byte()
  const command = isQueueTag(tag) ? readQueueCommand(input, tag) : readCommand(input, tag)
  input.end()
  return command
}

function readCommand (input: Input, tag: number): KvCommand {
  switch (tag) {
    case PUT: return new PutCommand(input.key(), input.rest())
    case DELETE: return { type: 'delete', key: input.filled(input.rest()) }
    case BATCH: return { type: 'batch', ops: input.list(LEAST_OP, () => readOp(input)) }
    case PUT_LEASED: {
      const lease = readLease(input)
      return { type: 'put', key: input.key(), value: input.rest(), lease }
    }
    case PUT_EXPIRING: return { type: 'put', ttl: readTtl(input), key: input.key(), value: input.rest() }
    case STAMPED: return readStamped(input)
    case TICK: return { type: 'tick' }
    case DATE_TICK: return readDateTick(input)
    case TXN: return readTxn(input)
    case GRANT: return { type: 'grant', ttl: input.number() }
    case REVOKE: {
      const expired = input.flag()
      return { type: 'revoke', leases: input.list(1, () => readLease(input), MAX_REVOKED_LEASES), expired }
    }
    case REVOKE_NOTED:
      return { type: 'revoke', leases: input.list(1, () => readLease(input), MAX_REVOKED_LEASES), expired: true, noted: true }
    case COMPACT: return { type: 'compact', revision: input.number() }
    case RAISE: return { type: 'raise', revision: input.number() }
    case REQUIRE: return { type: 'require', version: input.number() }
    case SESSION: return readSession(input)
    case IMPORT: return readImport(input)
    case IMPORT_WITH_IDS: return { ids: input.list(2, () => ({ queue: input.text(Infinity), id: input.bytes() })), ...readImport(input) }
    case LINE: return readLineCommand(input)
    case QUOTA_SET: return { type: 'quota-set', limits: readLimits(input) }
    case QUOTA_COUNT: return { type: 'quota-count', limit: input.number() }
    case OWNED: return readOwned(input)
    case BUNDLE: throw malformed('a bundle is damaged, or within another command')
    default: throw new KvCommandError(`this version does not know command ${tag}`, Refused.unknownCommand)
  }
}

function readSession (input: Input): KvCommand {
  const [lease, sequence, acknowledged] = [readLease(input), input.number(), input.number()]
  if (acknowledged > sequence) throw malformed('a session confirms the result of a command that it only sends now')
  const secret = input.bytes()
  if (secret.length > MAX_SESSION_SECRET) throw malformed(`a secret has ${secret.length} bytes, more than ${MAX_SESSION_SECRET}`)
  const command = input.rest()
  if (command.length === 0 || command[0] === SESSION || command[0] === OWNED || command[0] === STAMPED) {
    throw malformed('a session has no command, or one that a session cannot run')
  }
  return { type: 'session', lease, sequence, acknowledged, ...(secret.length === 0 ? {} : { secret }), command }
}

function readOwned (input: Input): KvCommand {
  const owner = input.text(MAX_OWNER_BYTES)
  const command = input.rest()
  if (owner === '' || command.length === 0 || command[0] === OWNED || command[0] === STAMPED) {
    throw malformed('an owned command has no owner or no command, or two owners')
  }
  return { type: 'owned', owner, command }
}

function readStamped (input: Input): KvCommand {
  const stamp = { now: input.number(), wall: input.number(), term: input.number() }
  const command = input.rest()
  if (stamp.now >= MAX_TIME) throw malformed(`a stamp has the time ${stamp.now}`)
  if (command.length === 0 || command[0] === STAMPED) throw malformed('a stamped command has no command, or two stamps')
  return { type: 'stamped', stamp, command }
}

function readDateTick (input: Input): KvCommand {
  const date = input.number()
  if (date > MAX_TIME) throw malformed(`a tick has the date ${date}`)
  return { type: 'date-tick', date }
}

function readImport (input: Input): Extract<KvCommand, { type: 'import' }> {
  return { type: 'import', pushes: input.list(LEAST_PUSH, () => readPush(input)), txn: readTxn(input) }
}

function readPush (input: Input): QueuePush {
  const bytes = input.bytes()
  const push = isQueueTag(bytes[0]) ? decodeKvCommand(bytes) : undefined
  if (push?.type !== 'queue-push') throw malformed('an import has a push that is not an item')
  return push
}

function readLease (input: Input): number {
  const lease = input.number()
  if (lease === 0) throw malformed('a lease is 0')
  return lease
}
