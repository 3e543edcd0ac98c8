import { isSteps, mayPauseAt } from '../../scheduling/steps.js'
import { NEEDED_SETS } from '../../base/command-set.js'
import { hasPrefix } from '../../base/bytes.js'
import { PutCommand } from '../commands/applied-change.js'
import { Input, Output } from '../commands/kv-bytes.js'
import { CRON_ROWS } from '../commands/kv-types.js'
import { LEAST_COMPARE, LEAST_OP, MAX_TXN_OPS, readCompare, readLease, readTtl, writeCompare } from '../commands/txn-codec.js'
import { runPut } from '../rules/expiry.js'
import { harmsTicket } from '../rules/held-tickets.js'
import { adoptQueueId, adoptQueueSetting, adoptSequences } from '../rules/queue.js'
import { batchSteps, txnSteps } from '../rules/txn.js'
import { runDelete, written } from '../rules/write-row.js'
import { factOf, noLeases, ONE_ITEM, RANGE_WORK, readersByTag, readTagged } from './definition.js'
import { operationOf, OPERATIONS } from './operations.js'
import { QUEUE_COMMANDS } from './queue-commands.js'
import type { Steps } from '../../scheduling/steps.js'
import type { CommandContext, CommandOf, KvCommand, KvOp, KvResult, QueuePush, TxnCommand, TxnOp, View } from '../commands/kv-types.js'
import type { CommandDefinition, Load, Priority, Readers, Uses } from './definition.js'

/** The tags of a put without a ttl, and of a delete. */
export const PUT = 1
export const DELETE = 2
export const PUT_LEASED = 4

/** Recipes may write this many bytes of their own rows while they delete others, and a ticket of a lock may have a value of this size. */
export const SMALL_BYTES = 1024

/** Size of the smallest push in an import: its length, its tag and the length of a name. */
const LEAST_PUSH = 3

/** Maximum work of a transaction with the priority `ending`, and with `cron`. A larger one has the priority `plain`. */
const MAX_ENDING_TXN_WORK = 32
const MAX_CRON_TXN_WORK = 256

const BATCH_READERS = readersByTag<KvOp>([OPERATIONS.put, OPERATIONS.delete])
const TXN_READERS = readersByTag<TxnOp>(Object.values(OPERATIONS))
const QUEUE_READERS = readersByTag<KvCommand>(Object.values(QUEUE_COMMANDS))

/** The commands that are an operation, or have lists of them. */
export const KEY_COMMANDS: { readonly [T in 'put' | 'delete' | 'batch' | 'txn' | 'import']: CommandDefinition<CommandOf<T>> } = {
  put: {
    ...OPERATIONS.put, obeysQuota: true, grantsLease: false, leases: op => leasesAttached([op]), checksFirst: true, load: ONE_ITEM,
    write: (out, { key, value, lease = 0, ttl }) => {
      if (ttl !== undefined) return out.byte(66).number(ttl).bytes(key).raw(value)
      return (lease === 0 ? out.byte(PUT) : out.byte(PUT_LEASED).number(lease)).bytes(key).raw(value)
    },
    read: {
      [PUT]: input => new PutCommand(input.key(), input.rest()),
      [PUT_LEASED]: input => ({ type: 'put', lease: readLease(input), key: input.key(), value: input.rest() }),
      66: input => ({ type: 'put', ttl: readTtl(input), key: input.key(), value: input.rest() })
    },
    run: (view, command, context) => written(context, harmsTicket(view, command, context) ? 'held' : runPut(view, command, context))
  },
  delete: {
    ...OPERATIONS.delete, obeysQuota: false, grantsLease: false, leases: noLeases, checksFirst: true, load: ONE_ITEM,
    write: (out, { key }) => out.byte(DELETE).raw(key),
    read: { [DELETE]: input => ({ type: 'delete', key: input.filled(input.rest()) }) },
    run: (view, command, context) => {
      if (harmsTicket(view, command, context)) return { ok: false, reason: 'held' }
      runDelete(view, command.key, context)
      return written(context)
    }
  },
  batch: {
    needsTime: ({ ops }) => ops.some(needsTime), takesSpace: ({ ops }) => branchTakesSpace(ops),
    obeysQuota: true, grantsLease: false, leases: ({ ops }) => leasesAttached(ops),
    load: ({ ops }) => ({ work: 1 + workOf(ops), priority: 'plain' }),
    uses: (uses, { ops }) => { uses.operations(ops, 'The batch') },
    write: (out, { ops }) => writeOps(out.byte(3), ops),
    read: { 3: input => ({ type: 'batch', ops: readOps(input, BATCH_READERS) }) },
    run: (view, { ops }, context) => batchSteps(view, ops, context)
  },
  // Both branches count, because it is known only later which one runs.
  txn: {
    set: txn => setOf(txn), needsTime: txnNeedsTime, takesSpace: txn => branchTakesSpace(txn.then) || branchTakesSpace(txn.else),
    obeysQuota: true, grantsLease: false, leases: txn => leasesAttached(opsOf(txn)), load: loadOfTxn,
    uses: (uses, txn) => {
      uses.comparisons(txn.compare)
      uses.operations(txn.then, 'The transaction')
      uses.operations(txn.else, 'The transaction')
    },
    write: (out, txn) => writeTxn(out.byte(5), txn),
    read: { 5: readTxn },
    run: (view, txn, context) => txnSteps(view, txn, context, operationOf)
  },
  // It obeys no quota, because it must not lose the data of the other group.
  import: {
    set: ({ txn }) => setOf(txn),
    needsTime: ({ txn, pushes }) => txnNeedsTime(txn) || pushes.some(push => factOf(QUEUE_COMMANDS['queue-push'].needsTime, push)),
    takesSpace: true, obeysQuota: false, grantsLease: false, leases: noLeases, load: ONE_ITEM, uses: importsState,
    write: (out, { txn, pushes, ids, sequences }) => {
      if (sequences !== undefined) out.byte(97).list(sequences, ({ queue, next }) => { out.text(queue).number(next) })
      else if (ids !== undefined) out.byte(96).list(ids, ({ queue, id }) => { out.text(queue).bytes(id) })
      else out.byte(10)
      return writeTxn(out.list(pushes, push => { out.bytes(QUEUE_COMMANDS['queue-push'].write(new Output(), push).finish()) }), txn)
    },
    read: {
      10: readImport,
      96: input => ({ ids: input.list(2, () => ({ queue: input.text(Infinity), id: input.bytes() })), ...readImport(input) }),
      97: input => ({ sequences: input.list(2, () => ({ queue: input.text(Infinity), next: input.number() })), ...readImport(input) })
    },
    run: runImport
  }
}

export function importsState (uses: Uses): void {
  uses.leader('import the state of another group', 'import the state of another group: use a transaction')
}

const opsOf = (txn: TxnCommand): readonly TxnOp[] => [...txn.then, ...txn.else]
const needsTime = (op: TxnOp): boolean => factOf(operationOf(op).needsTime, op)
const addWork = (work: number, op: TxnOp): number => work + factOf(operationOf(op).work, op)
const workOf = (ops: readonly TxnOp[]): number => ops.reduce(addWork, 0)
const isOfCron = (op: TxnOp): boolean => (op.type === 'put' || op.type === 'delete' || op.type === 'get') && hasPrefix(op.key, CRON_ROWS)
/** The rows of recipes, whose keys begin with a zero byte, do not count. They are rarely large. */
const getsValue = (op: TxnOp): boolean => op.type === 'get' && op.withoutValue !== true && op.key[0] !== 0

function setOf (txn: TxnCommand): number {
  const ofComparisons = txn.compare.some(({ target }) => target === 'counter') ? NEEDED_SETS.boundedCounters : 1
  return opsOf(txn).reduce<number>((set, op) => Math.max(set, factOf(operationOf(op).set ?? 1, op)), ofComparisons)
}

function loadOfTxn (txn: TxnCommand, byteWork: number): Load {
  const work = 1 + txn.compare.length + Math.max(workOf(txn.then), workOf(txn.else))
  // A few bytes of such a command may ask for megabytes. The windows soon grow if the values are small.
  const resultWork = txn.then.some(getsValue) || txn.else.some(getsValue) ? RANGE_WORK : 0
  return { work: work + resultWork, priority: priorityOf(txn, work + byteWork) }
}

function priorityOf (txn: TxnCommand, work: number): Priority {
  if (work <= MAX_ENDING_TXN_WORK && txn.then.some(({ type }) => type === 'ack')) return 'ending'
  return work <= MAX_CRON_TXN_WORK && txn.then.length > 0 && txn.then.every(isOfCron) && txn.else.every(isOfCron) ? 'cron' : 'plain'
}

function txnNeedsTime (txn: TxnCommand): boolean { return txn.then.some(needsTime) || txn.else.some(needsTime) }

/** Returns the leases that operations attach keys to. */
export function leasesAttached (ops: readonly TxnOp[]): number[] {
  return ops.flatMap(op => operationOf(op).attachesLease && 'lease' in op && op.lease !== undefined && op.lease !== 0 ? [op.lease] : [])
}

function branchTakesSpace (ops: readonly TxnOp[]): boolean {
  let recipeBytes = 0
  for (const op of ops) {
    if (op.type === 'put' && op.key[0] === 0) recipeBytes += op.key.length + op.value.length
    else if (factOf(operationOf(op).takesSpace, op)) return true
  }
  return recipeBytes > (ops.some(({ type }) => type === 'delete' || type === 'delete-range') ? SMALL_BYTES : 0)
}

const writeOps = (out: Output, ops: readonly TxnOp[]): Output => out.list(ops, op => { operationOf(op).write(out, op) })

function readOps<T> (input: Input, readers: Readers<T>, most?: number): T[] {
  return input.list(LEAST_OP, () => readTagged(input, readers, tag => `operation ${tag} is unknown`), most)
}

function writeTxn (out: Output, txn: TxnCommand): Output {
  out.list(txn.compare, compare => { writeCompare(out, compare) })
  return writeOps(writeOps(out, txn.then), txn.else)
}

function readTxn (input: Input): TxnCommand {
  const compare = input.list(LEAST_COMPARE, () => readCompare(input), MAX_TXN_OPS)
  return { type: 'txn', compare, then: readOps(input, TXN_READERS, MAX_TXN_OPS), else: readOps(input, TXN_READERS, MAX_TXN_OPS) }
}

function readImport (input: Input): CommandOf<'import'> {
  return { type: 'import', pushes: input.list(LEAST_PUSH, () => readPush(new Input(input.bytes(), input.fail))), txn: readTxn(input) }
}

function readPush (input: Input): QueuePush {
  const push = input.left === 0 ? undefined : QUEUE_READERS[input.byte()]?.(input)
  if (push !== undefined) input.end()
  if (push?.type !== 'queue-push') throw input.fail('an import has a push that is not an item')
  return push
}

function * runImport (view: View, command: CommandOf<'import'>, context: CommandContext): Steps<KvResult> {
  const { txn, pushes, ids = [], sequences = [] } = command
  // The entry's time is the time of the import, not of the original writes. A later merge must not take the values for new ones.
  const done = yield * txnSteps(view, txn, { ...context, time: undefined }, operationOf)
  if (!done.ok) return done
  const holds = done.type === 'txn' && done.succeeded
  for (const op of holds ? txn.then : []) if (op.type === 'put') adoptQueueSetting(view, op.key, context)
  for (const [i, push] of holds ? pushes.entries() : []) {
    if (mayPauseAt(i)) yield
    const pushing = QUEUE_COMMANDS['queue-push'].run(view, push, context)
    const pushed = isSteps(pushing) ? yield * pushing : pushing
    if (!pushed.ok) return pushed
  }
  for (const [i, id] of holds ? ids.entries() : []) {
    if (mayPauseAt(i)) yield
    adoptQueueId(view, id, context)
  }
  for (const used of holds ? sequences : []) adoptSequences(view, used, context)
  return { ok: true, type: 'counted', revision: context.revision, count: holds ? 1 : 0 }
}
