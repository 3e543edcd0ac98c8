import { isSteps, mayPauseAt } from '../../scheduling/steps.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { equalBytes } from '../../base/bytes.js'
import { MAX_RANGE_DELETE, MAX_TXN_RANGES, MAX_TXN_READ } from '../commands/kv-types.js'
import { takeAppendedKey } from './appended-keys.js'
import { AFTER_CLOCK_ROWS, CLOCK_ROWS, spansClock } from './clock.js'
import { ExpiredInRanges } from './expired-in-ranges.js'
import { dropIfExpired, runPut, setDueTime } from './expiry.js'
import { harmsTicket, isHeldTicket } from './held-tickets.js'
import { counterOf } from './increment.js'
import { QueueOperations } from './queue.js'
import { deleteFound, putKey, runDelete } from './write-row.js'
import type { Steps, Work } from '../../scheduling/steps.js'
import type {
  CommandContext, Compare, KvOp, KvResult, KvRow, OpOf, OutcomeOf, RefusalReason, TxnCommand, TxnOp, TxnOpResult, View
} from '../commands/kv-types.js'

/** A transaction with more operations than these is too costly to run twice. */
const FEW_OPS = 100

/**
 * Runs operations in order. Each sees the changes of those before it. If one is refused, all are: the caller then undoes the changes (see
 * {@link View.attempt}).
 */
export function * batchSteps (view: View, ops: readonly KvOp[], context: CommandContext): Steps<KvResult> {
  for (let i = 0; i < ops.length; i++) {
    if (mayPauseAt(i)) yield
    const op = ops[i]
    if (harmsTicket(view, op, context)) return { ok: false, reason: 'held' }
    if (op.type === 'delete') runDelete(view, op.key, context)
    else {
      const reason = runPut(view, op, context)
      if (reason !== undefined) return { ok: false, reason }
    }
  }
  return { ok: true, type: 'written', revision: context.revision }
}

type RuleOf = (op: TxnOp) => { readonly run: (txn: TxnRun, op: TxnOp) => Work<TxnOpResult | RefusalReason> }

/** Runs a transaction: compares with the state before it, then runs one of its two lists of operations like {@link batchSteps}. */
export function * txnSteps (view: View, txn: TxnCommand, context: CommandContext, ruleOf: RuleOf): Steps<KvResult> {
  loadRanges(view, txn.then, context)
  loadRanges(view, txn.else, context)
  let succeeded = true
  for (let i = 0; succeeded && i < txn.compare.length; i++) {
    if (mayPauseAt(i)) yield
    dropIfExpired(view, txn.compare[i].key, context)
    const holds = matches(view, txn.compare[i])
    if (typeof holds === 'string') return { ok: false, reason: holds }
    succeeded = holds
  }
  const run = new TxnRun(view, context)
  const results: TxnOpResult[] = []
  const ops = succeeded ? txn.then : txn.else
  if (ops.length > FEW_OPS) new QueueOperations(view, context).load(ops)
  for (const op of ops) {
    if (mayPauseAt(results.length)) yield
    if (harmsTicket(view, op, context, ops)) return { ok: false, reason: 'held' }
    // A put does that itself, and the key of a push is no row.
    if (op.type !== 'put' && op.type !== 'push' && 'key' in op) dropIfExpired(view, op.key, context)
    run.position = results.length
    const running = ruleOf(op).run(run, op)
    const result = isSteps(running) ? yield * running : running
    if (typeof result === 'string') return { ok: false, reason: result }
    results.push(result)
  }
  run.finish()
  if (run.expired !== undefined) yield * run.expired.delete(run.rangeKeysLeft)
  return { ok: true, type: 'txn', revision: context.revision, succeeded, results }
}

/**
 * Loads all ranges before the command does anything. Each range that is not in memory makes the command start again, so 32 ranges could
 * cost 32 times its work. Ranges beyond the number of keys that a command may delete are not loaded.
 */
function loadRanges (view: View, ops: readonly TxnOp[], context: CommandContext): void {
  const ranges = ops.filter(op => op.type === 'delete-range' || op.type === 'scan' || op.type === 'count').slice(0, MAX_TXN_RANGES)
  // A single range can be loaded where it is needed.
  if (ranges.length < 2) return
  let found = 0
  for (const range of ranges) {
    const { type, limit = Infinity } = range
    if (found > MAX_RANGE_DELETE) return
    const wanted = type === 'scan' ? limit + 1 : limit
    found += rowsOf(view, range, Math.min(wanted, MAX_RANGE_DELETE + 1), context).length
  }
}

type RangeOp = OpOf<'delete-range' | 'scan' | 'count'>

/** Returns the first rows of a range. They may lack their values. A deletion leaves out the rows of the clock, or no ttl would end. */
function rowsOf (view: View, op: RangeOp, limit: number, context: CommandContext): KvRow[] {
  const { type, from, to } = op
  const read = (from: Uint8Array, to: Uint8Array | undefined, limit: number): KvRow[] => view.rows({ from, to, limit, withoutValues: true })
  if (type !== 'delete-range' || !spansClock(op) || !hasSet(context, NEEDED_SETS.sparedClock)) return read(from, to, limit)
  const before = Buffer.compare(from, CLOCK_ROWS) < 0 ? read(from, CLOCK_ROWS, limit) : []
  const goesOn = before.length < limit && (to === undefined || Buffer.compare(to, AFTER_CLOCK_ROWS) > 0)
  return goesOn ? [...before, ...read(AFTER_CLOCK_ROWS, to, limit - before.length)] : before
}

function matches (view: View, compare: Compare): boolean | RefusalReason {
  const row = view.row(compare.key)
  if (compare.target === 'value') return row !== undefined && equalBytes(row.value, compare.operand)
  const numbers = { version: row?.version ?? 0, create: row?.createRevision ?? 0, mod: row?.modRevision ?? 0, lease: row?.lease ?? 0 }
  const number = compare.target === 'counter' ? counterOf(row) : numbers[compare.target]
  if (number === undefined) return 'not-a-number'
  if (compare.target === 'counter' && !Number.isSafeInteger(number)) return 'overflow'
  switch (compare.relation) {
    case '=': return number === compare.operand
    case '!=': return number !== compare.operand
    case '<': return number < compare.operand
    case '>': return number > compare.operand
  }
}

const NO_VALUE = new Uint8Array(0)

/** The rules of the operations that share a limit or a state within one transaction. */
export class TxnRun {
  /** Position of the running operation in its list. */
  position = 0
  /** An operation may have moved a key's expiry to this revision, also in a command without a stamp. A later put must remove it. */
  hasKeptExpiry = false
  /** Undefined until an operation has read a range. */
  expired: ExpiredInRanges | undefined
  #queues: QueueOperations | undefined
  #ranges = 0
  #rangeKeys = 0
  #read = 0

  constructor (readonly view: View, readonly context: CommandContext) {}

  get queues (): QueueOperations { return this.#queues ??= new QueueOperations(this.view, this.context) }

  get rangeKeysLeft (): number { return MAX_RANGE_DELETE - this.#rangeKeys }

  finish (): void { this.#queues?.finish() }

  * count (op: OpOf<'count'>): Steps<OutcomeOf<'count'>> {
    const rows = yield * this.#range(op)
    return typeof rows === 'string' ? rows : { type: 'count', count: rows.length }
  }

  append ({ prefix, value, lease, ttl }: OpOf<'append'>): OutcomeOf<'append'> {
    const key = takeAppendedKey(this.view, prefix, this.position, this.context)
    if (ttl !== undefined) return runPut(this.view, { type: 'put', key, value, ttl }, this.context) ?? { type: 'append', key }
    return putKey(this.view, { key, value, lease }, this.context) ?? { type: 'append', key }
  }

  put (op: OpOf<'put'>): OutcomeOf<'put'> {
    const refusal = runPut(this.view, op, this.context)
    if (this.hasKeptExpiry && op.ttl === undefined) setDueTime(this.view, op.key, undefined, this.context)
    return refusal ?? { type: 'put' }
  }

  /**
   * Counts the bytes of a row, and returns whether they are within the limit. Every member keeps the result in memory, so reading one large
   * value ten thousand times would stop them all, and again at each replay.
   */
  mayRead (row: KvRow | undefined): boolean {
    const first = this.#read === 0
    if (row !== undefined) this.#read += row.key.length + row.value.length
    return first || this.#read <= MAX_TXN_READ
  }

  get ({ key, withoutValue }: OpOf<'get'>): OutcomeOf<'get'> {
    const found = this.view.row(key)
    const row = found !== undefined && withoutValue === true ? { ...found, value: NO_VALUE } : found
    return this.mayRead(row) ? { type: 'get', row } : 'too-large'
  }

  * deleteRange (op: OpOf<'delete-range'>): Steps<OutcomeOf<'delete'>> {
    const rows = yield * this.#range(op)
    if (typeof rows === 'string') return rows
    for (const [i, row] of rows.entries()) {
      if (mayPauseAt(i)) yield
      if (isHeldTicket(row, this.context)) return 'held'
      deleteFound(this.view, row.key, row, this.context)
    }
    return { type: 'delete', deleted: rows.length }
  }

  /** Reads the values one by one, because those of a whole range may not fit into memory. */
  * scan (op: OpOf<'scan'>): Steps<OutcomeOf<'scan'>> {
    const found = yield * this.#range(op, 1)
    if (typeof found === 'string') return found
    const rows: KvRow[] = []
    for (const listed of found.slice(0, op.limit)) {
      if (mayPauseAt(rows.length)) yield
      const row = op.withoutValues === true ? { ...listed, value: NO_VALUE } : this.view.row(listed.key) as KvRow
      const read = this.#read + row.key.length + row.value.length
      if (read > MAX_TXN_READ && this.#read > 0) {
        // An empty page would leave the caller no key to go on from.
        if (rows.length === 0) return 'too-large'
        break
      }
      this.#read = read
      rows.push(row)
    }
    return { type: 'scan', rows, more: rows.length < found.length }
  }

  /**
   * Returns the first `limit` rows of a range, and `ahead` further ones. They may lack their values. The limits apply to all ranges of a
   * command together.
   */
  * #range (op: RangeOp, ahead = 0): Steps<KvRow[] | RefusalReason> {
    const { limit = Infinity } = op
    if (++this.#ranges > MAX_TXN_RANGES) return 'too-many-ranges'
    const { view, context } = this
    this.expired ??= new ExpiredInRanges(view, context)
    const rows = yield * this.expired.presentRows(most => rowsOf(view, op, most, context), Math.min(limit + ahead, this.rangeKeysLeft + 1))
    if (rows === undefined) return 'too-many-keys'
    this.#rangeKeys += Math.min(rows.length, limit)
    return this.#rangeKeys > MAX_RANGE_DELETE ? 'too-many-keys' : rows
  }
}
