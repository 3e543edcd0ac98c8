import { isUtf8 } from 'node:buffer'
import { toString } from 'uint8arrays/to-string'
import { ConflictError, InvalidArgumentError, InvalidValueError, OutOfBoundsError, withKey } from '../../errors.js'
import {
  checkBoolean, checkDuration, checkNumber, checkOneOf, checkOptions, describe, toKeyBytes, viewBytes
} from '../../base/arguments.js'
import { encodeKvCommand } from '../../kv/definitions/kv-command.js'
import { MAX_KEY_TTL, MAX_LEASE_TTL, MAX_RANGE_DELETE, MIN_LEASE_TTL } from '../../kv/commands/kv-types.js'
import { MAX_TXN_OPS } from '../../kv/commands/txn-codec.js'
import { hasBounds } from '../../kv/rules/increment.js'
import { checkConditions } from '../../base/conditions.js'
import { checkList } from '../../base/list-limits.js'
import { MAX_BATCH_OPERATIONS } from '../../base/size-limits.js'
import { outOfBounds, readResultOf, unreadableResult } from '../protocol/kv-results.js'
import { keyAfter } from '../../base/bytes.js'
import { toBound, toSpan } from '../protocol/spans.js'
import { systemClock } from '../../base/async/clock.js'
import { toQueueOp } from '../../recipes/queue/queue-operations.js'
import { showKey } from '../../api/validate.js'
import type {
  BatchOperation, Comparison, Condition, Consistency, DeleteOptions, DeleteRangeOptions, IncrementOptions, KeyRange, KeysOptions,
  ReadOptions, ReadRowOptions, ScanOptions, SetOptions, Txn, TxnOperation, TxnOperationResult, TxnResult, WriteOptions
} from '../../api/api.js'
import type { Clock } from '../../base/async/clock.js'
import type { RequiredFreshness } from '../protocol/queries.js'
import type { Compare, KvCommand, KvOp, KvRow, OpOf, TxnCommand, TxnOp, TxnOpResult } from '../../kv/commands/kv-types.js'
import type { KeySpan } from '../../machine/types.js'

/** Default number of rows in one page. */
export const PAGE = 1_000
/** Maximum number of rows in one page. */
export const MAX_PAGE = 10_000

const DEFAULT_MAX_AGE = 1_000
const DEFAULT_TTL = 10_000
/** Longest timeout of a barrier, in ms. */
const MAX_BARRIER = 24 * 60 * 60_000
const MAX_INDEX = Number.MAX_SAFE_INTEGER
const ANY_INTEGER = { min: -MAX_INDEX, max: MAX_INDEX, integer: true }
const rangeKeys = ['key', 'prefix', 'from', 'to']
const writeKeys = ['signal', 'forward', 'peer']
const versionKeys = ['version']
const boundKeys = ['min', 'max'] as const
const setKeys = ['version', 'lease', 'ttl', ...writeKeys]
const readKeys = ['consistency', 'maxAge', 'barrier', 'peer', 'signal']
const rowKeys = ['ttls', ...readKeys]
/** Freshness of reads without options. Most reads have none, so they share this object. */
const DEFAULT_READ = freshness({})

/** Encodes a command. Call it before the first `await`, because the values may be the caller's own buffers, which can change later. */
export const encode = (command: KvCommand): Uint8Array => encodeKvCommand(command)

export function toText (bytes: Uint8Array): string {
  return toString(bytes)
}

/** Returns the string that stands for a key, or undefined if it is not UTF-8. A string with U+FFFD would name another key. */
export function textOfKey (key: Uint8Array): string | undefined {
  const text = toText(key)
  return !text.includes('\ufffd') || isUtf8(key) ? text : undefined
}

export function notText (key: Uint8Array, advice: string): never {
  throw new InvalidArgumentError(`The key ${showKey(key)} is not UTF-8, so no string stands for it: ${advice}`)
}

/** Returns a key for the list of `keys`. */
export const listedKey = (key: Uint8Array): string =>
  textOfKey(key) ?? notText(key, 'list this range with rows({ keysOnly: true }) of the handle, which returns bytes')

export function toKey (key: unknown): Uint8Array {
  const bytes = toKeyBytes(key, 'The key')
  if (bytes.byteLength === 0) throw new InvalidArgumentError('The key is empty: a key has at least one byte')
  return bytes
}

/** With a version, the else branch reads the row's version for the error. */
export function toSet (key: unknown, value: unknown, options: SetOptions = {}): KvCommand {
  checkOptions(options, setKeys, 'the options of set')
  checkConditions(options, versionKeys, 'set')
  const { version } = options
  const put: KvOp = { type: 'put', key: toKey(key), value: viewBytes(value, 'The value'), ...lifetimeOf(options) }
  return version === undefined ? put : ifVersion(put, version)
}

/** Gives the error about a counter its key. The group does not tell which one of several keys it has refused. */
export function withCounterKey (error: unknown, command: TxnCommand): unknown {
  const increments = [...command.then, ...command.else].filter(op => op.type === 'increment')
  if (error instanceof InvalidValueError) {
    return withKey(error, onlyKey([...increments, ...command.compare.filter(({ target }) => target === 'counter')]))
  }
  if (!(error instanceof OutOfBoundsError)) return error
  const bounded = increments.filter(hasBounds)
  if (bounded.length !== 1) return withKey(error, onlyKey(bounded))
  const [{ key, by, min, max }] = bounded
  const passed = by < 0 ? `fall below the min of ${min}` : `rise above the max of ${max}`
  return withKey(outOfBounds(`Cannot add ${by} to ${showKey(key)}, because it would ${passed}`), textOfKey(key))
}

function onlyKey (parts: ReadonlyArray<{ readonly key: Uint8Array }>): string | undefined {
  const keys = new Set(parts.map(({ key }) => textOfKey(key)))
  return keys.size === 1 ? [...keys][0] : undefined
}

export function toIncrement (key: unknown, by: unknown, options: IncrementOptions = {}): TxnCommand {
  checkOptions(options, ['ttl', ...boundKeys, ...writeKeys], 'the options of increment')
  return { type: 'txn', compare: [], then: [increment(key, by, options, 'increment')], else: [] }
}

export function toTouch (key: unknown, ttl: unknown, options?: WriteOptions): TxnCommand {
  checkWrite(options, 'touch')
  return { type: 'txn', compare: [], then: [touch(key, ttl, 'touch')], else: [] }
}

/** Returns a transaction even if nothing is compared, because its result tells whether the key existed. */
export function toDelete (key: unknown, options: DeleteOptions = {}): TxnCommand {
  checkOptions(options, ['version', ...writeKeys], 'the options of delete')
  checkConditions(options, versionKeys, 'delete')
  const { version } = options
  const del: KvOp = { type: 'delete', key: toKey(key) }
  return version === undefined ? { type: 'txn', compare: [], then: [del], else: [] } : ifVersion(del, version)
}

export function toDeleteRange (options: DeleteRangeOptions = {}): TxnCommand {
  checkOptions(options, [...rangeKeys, 'all', 'limit', ...writeKeys], 'the options of deleteRange')
  return { type: 'txn', compare: [], then: [deleteRange(options, 'deleteRange')], else: [] }
}

/** Returns a transaction if the batch has an increment, because the command `batch` has only puts and deletes. */
export function toBatch (operations: unknown): KvCommand {
  if (!Array.isArray(operations) || operations.length === 0) {
    throw new InvalidArgumentError(`batch needs a non-empty array of operations, got ${describe(operations)}`)
  }
  checkList(operations, MAX_BATCH_OPERATIONS, 'The batch')
  const kinds = (i: number): string => `Operation ${i} of a batch must be of type "set", "delete" or "increment"`
  const ops = operations.map((operation: BatchOperation | undefined, i) => batchOp(operation, `operation ${i}`, kinds(i)))
  if (ops.every(op => op.type !== 'increment')) return { type: 'batch', ops }
  checkList(ops, MAX_TXN_OPS, 'A batch with an increment')
  return { type: 'txn', compare: [], then: ops, else: [] }
}

export function toTxn (txn: Txn, clock: Clock = systemClock): TxnCommand {
  checkOptions(txn, ['compare', 'then', 'else'], 'a transaction')
  checkConditions(txn, ['compare'], 'a transaction')
  return {
    type: 'txn',
    compare: list(txn.compare, 'compare').flatMap((comparison, i) => compares(comparison as Comparison, `comparison ${i}`)),
    then: list(txn.then, 'then').map((op, i) => txnOp(op as TxnOperation, `operation ${i} of then`, clock)),
    else: list(txn.else, 'else').map((op, i) => txnOp(op as TxnOperation, `operation ${i} of else`, clock))
  }
}

export function readTxn (result: Uint8Array, { then, else: otherwise }: TxnCommand): TxnResult {
  const { revision, succeeded, results } = readResultOf('txn', result)
  const ops = succeeded ? then : otherwise
  if (results.length !== ops.length) throw unreadableResult(`${results.length} results for ${ops.length} operations`)
  return { revision, succeeded, results: results.map((one, i) => readOp(one, ops[i])) }
}

/**
 * Checks the result of a set or delete that expects a version.
 *
 * @throws ConflictError with the version that was found
 */
export function checkHeld ({ succeeded, results: [found] }: TxnResult, key: Uint8Array, expected: number | undefined): void {
  if (succeeded || expected === undefined) return
  const version = found?.type === 'get' ? found.row?.version ?? 0 : undefined
  const is = version === 0 ? 'does not exist' : `is at version ${version}`
  throw new ConflictError(`${showKey(key)} ${is}, but ${expected === 0 ? 'should not exist' : `version ${expected} was expected`}: ` +
    'nothing was written; read it again')
}

export function deletedBy ({ results: [result] }: TxnResult): number {
  return result?.type === 'delete' || result?.type === 'deleteRange' ? result.deleted : 0
}

export function toCompact (revision: unknown): KvCommand {
  return { type: 'compact', revision: integer(revision, 'revision') }
}

export function toGrant (ttl: unknown): KvCommand & { type: 'grant' } {
  return { type: 'grant', ttl: checkDuration(ttl, DEFAULT_TTL, 'ttl', { min: MIN_LEASE_TTL, max: MAX_LEASE_TTL, integer: true }) }
}

export function checkLease (lease: unknown): number {
  if (!Number.isSafeInteger(lease) || (lease as number) < 1) {
    throw new InvalidArgumentError(`A lease is the number that grant resolved with, got ${describe(lease)}`)
  }
  return lease as number
}

export function resolveConsistency (consistency: unknown): Consistency {
  return checkOneOf(consistency, ['linearizable', 'lease', 'bounded', 'stale'], 'linearizable', 'consistency')
}

/** Checks the options of a write that has none of its own. */
export function checkWrite (options: WriteOptions | undefined, what: string): void {
  checkOptions(options, writeKeys, `the options of ${what}`)
}

export function resolveRead (options?: ReadOptions): RequiredFreshness {
  if (options === undefined) return DEFAULT_READ
  checkOptions(options, readKeys, 'the options of a read')
  return freshness(options)
}

/** Checks the options of `read`, which has one more than `get`. */
export function resolveRow (options?: ReadRowOptions): RequiredFreshness & { readonly ttls?: true } {
  if (options === undefined) return DEFAULT_READ
  checkOptions(options, rowKeys, 'the options of a read')
  return { ...freshness(options), ...ttlsOf(options) }
}

const ttlsOf = ({ ttls }: ReadRowOptions): { ttls?: true } => checkBoolean(ttls, false, 'ttls') ? { ttls: true } : {}

function freshness ({ consistency, maxAge, barrier }: ReadOptions): RequiredFreshness {
  const found = {
    consistency: resolveConsistency(consistency),
    maxAge: checkDuration(maxAge, DEFAULT_MAX_AGE, 'maxAge', { min: 0, max: 2 ** 31 })
  }
  if (maxAge !== undefined && found.consistency !== 'bounded') throw new InvalidArgumentError('maxAge goes with consistency "bounded"')
  // A barrier is the first step of a linearizable read, so one request does both, at one member.
  return resolveBarrier(barrier) === false ? found : { consistency: 'linearizable', maxAge: DEFAULT_MAX_AGE }
}

/** Returns whether a read has a barrier, or the timeout in ms if it has one with a timeout. */
export function resolveBarrier (barrier: unknown = false): boolean | number {
  if (typeof barrier === 'boolean') return barrier
  if (typeof barrier !== 'number' && typeof barrier !== 'string') {
    throw new InvalidArgumentError(`barrier must be true, false or a timeout such as 2000 or "2s", got ${describe(barrier)}`)
  }
  const ms = checkDuration(barrier, 0, 'barrier', { min: 0, max: MAX_BARRIER })
  return ms === 0 ? false : Math.ceil(ms)
}

export interface ResolvedScan extends RequiredFreshness {
  readonly span: KeySpan
  readonly limit: number
  readonly keysOnly: boolean
  readonly reverse: boolean
  readonly ttls?: true
}

export function resolveScan (options: ScanOptions = {}): ResolvedScan {
  checkOptions(options, [...rangeKeys, 'after', 'limit', 'keysOnly', 'reverse', 'ttls', ...readKeys], 'the options of scan')
  const reverse = checkBoolean(options.reverse, false, 'reverse')
  return {
    ...freshness(options),
    span: options.after === undefined ? toSpan(options) : spanAfter(toSpan(options), toBound(options.after, 'after'), reverse),
    limit: checkNumber(options.limit, PAGE, 'limit', { min: 1, max: MAX_PAGE, integer: true }),
    keysOnly: checkBoolean(options.keysOnly, false, 'keysOnly'),
    reverse,
    ...ttlsOf(options)
  }
}

/** Returns the rest of a span after a key, in the direction of the scan. */
export function spanAfter (span: KeySpan, key: Uint8Array, reverse: boolean): KeySpan {
  if (reverse) return { ...span, to: span.to === undefined || Buffer.compare(key, span.to) < 0 ? key : span.to }
  const next = keyAfter(key)
  return { ...span, from: Buffer.compare(next, span.from) > 0 ? next : span.from }
}

export interface ResolvedKeys extends RequiredFreshness { readonly span: KeySpan, readonly limit: number }

export function resolveKeys (options: KeysOptions = {}): ResolvedKeys {
  checkOptions(options, ['prefix', 'after', 'limit', ...readKeys], 'the options of keys')
  const span = toSpan({ prefix: options.prefix ?? '' })
  return {
    ...freshness(options),
    span: options.after === undefined ? span : spanAfter(span, toBound(options.after, 'after'), false),
    limit: checkNumber(options.limit, Infinity, 'limit', { min: 0, max: MAX_INDEX, integer: true })
  }
}

function ifVersion (op: KvOp, version: unknown): TxnCommand {
  const { key } = op
  return {
    type: 'txn',
    compare: [{ target: 'version', key, relation: '=', operand: integer(version, 'version') }],
    then: [op],
    // Without the value, because the results of many writes must fit into one response.
    else: [{ type: 'get', key, withoutValue: true }]
  }
}

function batchOp (operation: BatchOperation | undefined, what: string, kinds: string): KvOp | OpOf<'increment'> {
  if (operation?.type === 'increment') {
    checkOptions(operation, ['type', 'key', 'by', 'ttl', ...boundKeys], what)
    return increment(operation.key, operation.by, operation, what)
  }
  const type: unknown = operation?.type
  if (operation === undefined || (type !== 'set' && type !== 'delete')) throw new InvalidArgumentError(`${kinds}, got ${describe(type)}`)
  checkOptions(operation, type === 'set' ? ['type', 'key', 'value', 'lease', 'ttl'] : ['type', 'key'], what)
  return operation.type === 'delete' ? { type: 'delete', key: keyOf(operation, what) } : putOp(operation, what)
}

function keyOf (operation: BatchOperation, what: string): Uint8Array {
  const key = toKeyBytes(operation.key, `The key of ${what}`)
  if (key.byteLength === 0) throw new InvalidArgumentError(`The key of ${what} is empty: a key has at least one byte`)
  return key
}

function putOp (operation: Extract<BatchOperation, { type: 'set' }>, what: string): Extract<KvOp, { type: 'put' }> {
  const key = keyOf(operation, what)
  return { type: 'put', key, value: viewBytes(operation.value, `The value of ${what}`), ...lifetimeOf(operation) }
}

function txnSet (op: Extract<TxnOperation, { type: 'set' }>, what: string): TxnOp {
  checkOptions(op, ['type', 'key', 'value', 'lease', 'ttl', 'keepTtl'], what)
  const put = putOp(op, what)
  if (!checkBoolean(op.keepTtl, false, `keepTtl of ${what}`)) return put
  if (put.ttl !== undefined || put.lease !== undefined) {
    throw new InvalidArgumentError('A key cannot both keep its ttl or lease and get a new one: give only one of keepTtl, ttl and lease')
  }
  return { type: 'replace', key: put.key, value: put.value }
}

function txnOp (op: TxnOperation, what: string, clock: Clock): TxnOp {
  switch (op?.type) {
    case 'push': case 'ack': return toQueueOp(op, what, clock)
    case 'set': return txnSet(op, what)
    case 'get':
      checkOptions(op, ['type', 'key'], what)
      return { type: 'get', key: toKey(op.key) }
    case 'touch':
      checkOptions(op, ['type', 'key', 'ttl'], what)
      return touch(op.key, op.ttl, what)
    case 'scan': {
      checkOptions(op, ['type', ...rangeKeys, 'limit', 'keysOnly'], what)
      const withoutValues = checkBoolean(op.keysOnly, false, `keysOnly of ${what}`)
      return { type: 'scan', ...spanOf(op), limit: PAGE, ...limitOf(op.limit), withoutValues }
    }
    case 'count':
      checkOptions(op, ['type', ...rangeKeys, 'limit'], what)
      return { type: 'count', ...spanOf(op), ...limitOf(op.limit) }
    case 'deleteRange':
      checkOptions(op, ['type', ...rangeKeys, 'all', 'limit'], what)
      return deleteRange(op, what)
    case 'append':
      checkOptions(op, ['type', 'prefix', 'value', 'lease'], what)
      return {
        type: 'append',
        prefix: toKeyBytes(op.prefix, `The prefix of ${what}`),
        value: viewBytes(op.value, `The value of ${what}`),
        ...leaseOf(op.lease)
      }
    default:
      return batchOp(op, what, `${what} must be of type "set", "delete", "get", "scan", "count", "increment", "deleteRange", ` +
        '"touch", "append", "push" or "ack"')
  }
}

function deleteRange (range: DeleteRangeOptions, what: string): TxnOp {
  const { key, prefix, from, to, limit } = range
  const isAll = checkBoolean(range.all, false, 'all')
  // An unset variable, which is undefined or empty, must not delete every key.
  if (isAll !== [key, prefix, from, to].every(bound => bound === undefined)) {
    throw new InvalidArgumentError(`${what} needs a range (key, prefix, or from and to) or all: true, but not both`)
  }
  for (const [name, bound] of Object.entries({ prefix, from })) {
    if (bound === undefined || toKeyBytes(bound, name).byteLength > 0) continue
    throw new InvalidArgumentError(`${name} of ${what} is empty, so nothing was deleted: pass its value. ` +
      (to === undefined ? 'To delete all keys, pass all: true instead' : 'To begin at the first key, leave it out'))
  }
  if (!isAll && key === undefined && prefix === undefined) checkConditions(range, ['from', 'to'], what)
  return { type: 'delete-range', ...toSpan({ key, prefix, from, to }), ...limitOf(limit) }
}

const spanOf = ({ key, prefix, from, to }: KeyRange): KeySpan => toSpan({ key, prefix, from, to })

function limitOf (limit: unknown): { limit?: number } {
  return limit === undefined ? {} : { limit: checkNumber(limit, 0, 'limit', { min: 1, max: MAX_RANGE_DELETE, integer: true }) }
}

function increment (key: unknown, by: unknown, options: Pick<IncrementOptions, 'ttl' | 'min' | 'max'>, what: string): OpOf<'increment'> {
  const amount = checkNumber(by, 1, 'The amount of an increment', ANY_INTEGER)
  checkConditions(options, boundKeys, what)
  // An unset variable must not turn a decrease into an increase.
  if (by === undefined && options.min !== undefined) {
    throw new InvalidArgumentError(`${what} has a min but no amount, so nothing was changed: pass the amount, such as -1`)
  }
  const bounds: { min?: number, max?: number } = {}
  for (const name of boundKeys) if (name in options) bounds[name] = integer(options[name], `${name} of ${what}`, -MAX_INDEX)
  const { min = -Infinity, max = Infinity } = bounds
  if (min > max) throw new InvalidArgumentError(`min of ${what} is ${min}, which is above its max of ${max}: correct one of them`)
  return { type: 'increment', key: toKey(key), by: amount, ...ttlOf(options.ttl), ...bounds }
}

function touch (key: unknown, given: unknown, what: string): OpOf<'touch'> {
  const { ttl } = ttlOf(given)
  if (ttl === undefined) throw new InvalidArgumentError(`${what} needs a ttl, such as 60000 or "1m"`)
  return { type: 'touch', key: toKey(key), ttl }
}

const targets = { version: 'version', createRevision: 'create', modRevision: 'mod', lease: 'lease', counter: 'counter' } as const
const comparedKeys = ['exists', 'value', ...Object.keys(targets)]
const relations = { is: '=', not: '!=', above: '>', below: '<' } as const

function compares (comparison: Comparison, what: string): Compare[] {
  checkOptions(comparison, ['key', ...comparedKeys], what)
  const key = toKey((comparison as Comparison | undefined)?.key)
  const found: Compare[] = []
  if (comparison.exists !== undefined) {
    found.push({ target: 'version', key, relation: checkBoolean(comparison.exists, true, `exists of ${what}`) ? '>' : '=', operand: 0 })
  }
  for (const [name, target] of Object.entries(targets)) {
    const condition = comparison[name as keyof typeof targets]
    if (condition !== undefined) {
      const least = target === 'counter' ? -MAX_INDEX : 0
      for (const [relation, operand] of conditions(condition, `${name} of ${what}`, least)) found.push({ target, key, relation, operand })
    }
  }
  if (comparison.value !== undefined) {
    found.push({ target: 'value', key, relation: '=', operand: viewBytes(comparison.value, `The value of ${what}`) })
  }
  // An empty comparison always holds, which is never what the caller means.
  if (found.length === 0) {
    throw new InvalidArgumentError(`${what} compares nothing: give exists, version, createRevision, modRevision, lease, counter or value`)
  }
  checkConditions(comparison, comparedKeys, what)
  return found
}

function conditions (condition: Condition, what: string, least: number): Array<['=' | '!=' | '>' | '<', number]> {
  if (typeof condition !== 'number' && typeof condition !== 'object') {
    throw new InvalidArgumentError(`${what} must be a number, or limits such as { above: 0 }, got ${describe(condition)}`)
  }
  const bounds = typeof condition === 'number' ? { is: condition } : condition
  checkOptions(bounds, Object.keys(relations), what)
  if (Object.keys(bounds).length === 0) throw new InvalidArgumentError(`${what} compares nothing: give is, not, above or below`)
  return Object.entries(bounds).map(([name, operand]) => [relations[name as keyof typeof relations], integer(operand, what, least)])
}

function readOp (result: TxnOpResult, op: TxnOp): TxnOperationResult {
  if (result.type !== (op.type === 'delete-range' ? 'delete' : op.type)) throw unreadableResult(`"${result.type}" for "${op.type}"`)
  switch (result.type) {
    case 'put': case 'replace': return { type: 'set' }
    case 'increment': case 'touch': case 'count': return result
    case 'scan': return { ...result, rows: result.rows.map(copyOfRow) }
    case 'delete': return { type: op.type === 'delete-range' ? 'deleteRange' : 'delete', deleted: result.deleted }
    case 'push': case 'ack': return result
    case 'get': return { type: 'get', row: result.row === undefined ? undefined : copyOfRow(result.row) }
    case 'append': return { type: 'append', key: new Uint8Array(result.key) }
  }
}

/** Copies a row of the state machine, because the caller may write into its buffers. */
export function copyOfRow (row: KvRow): KvRow { return { ...row, key: new Uint8Array(row.key), value: new Uint8Array(row.value) } }

function integer (value: unknown, what: string, min = 0): number {
  if (value === undefined) throw new InvalidArgumentError(`${what} must be given`)
  return checkNumber(value, 0, what, { ...ANY_INTEGER, min })
}

function leaseOf (lease: unknown): { lease?: number } { return lease === undefined || lease === 0 ? {} : { lease: checkLease(lease) } }

/** Rounds up, so that a computed ttl with a fraction is accepted and never ends early. */
function ttlOf (ttl: unknown): { ttl?: number } {
  return ttl === undefined ? {} : { ttl: Math.ceil(checkDuration(ttl, 0, 'ttl', { min: 1, max: MAX_KEY_TTL })) }
}

function lifetimeOf ({ lease, ttl }: Pick<SetOptions, 'lease' | 'ttl'>): { lease?: number, ttl?: number } {
  if (ttl === undefined) return leaseOf(lease)
  if (lease !== undefined && lease !== 0) throw new InvalidArgumentError('A key cannot have both a ttl and a lease: give only one of them')
  return ttlOf(ttl)
}

function list (value: unknown, what: string): unknown[] {
  if (value === undefined) return []
  if (!Array.isArray(value)) throw new InvalidArgumentError(`${what} of a transaction must be an array, got ${describe(value)}`)
  checkList(value, MAX_TXN_OPS, `The list "${what}" of the transaction`)
  return value
}
