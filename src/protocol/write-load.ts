import { hasPrefix } from '../base/bytes.js'
import { decodeKvCommand, isPlainWrite } from '../machine/kv/definitions/kv-command.js'
import { MAX_RANGE_DELETE } from '../machine/kv/commands/kv-types.js'
import { KvCommandError } from '../machine/kv/definitions/kv-command.js'
import { isPush } from '../machine/kv/definitions/queue-commands.js'
import { ROOT } from '../recipes/cron/rows.js'
import type { KvCommand, TxnCommand, TxnOp } from '../machine/kv/commands/kv-types.js'
import type { PendingCommand } from './pending-write.js'

/**
 * How a call is treated under overload.
 *
 * - `plain`: it waits for its turn.
 * - `ending`: it ends a job or a lease. It waits only for the earlier writes of its own caller.
 * - `cron`: it does not wait for those either, because the scheduler uses the handle of the leader's program.
 */
export type Priority = 'plain' | 'ending' | 'cron'

/** `work` is a rough estimate, in units of a small `set`. The windows measure how long a unit takes. */
export interface Load { readonly work: number, readonly priority: Priority }

const BYTES_PER_UNIT = 4_096
/** Work of a command that changes several rows, such as a push. */
const ITEM_WORK = 4
/** Work of an operation on a range of unknown size. */
const RANGE_WORK = 64
/** The same for a deletion without a limit. A few of these can take a second, so many must not share a log entry. */
const DELETION_WORK = 1_024
/** Work of a request or a log entry, whatever is in it. */
export const ROUND_WORK = 8
/** A transaction with more work is plain, whatever it holds. */
const MAX_ENDING_TXN_WORK = 32
const MAX_CRON_TXN_WORK = 256

const CRON_ROWS = new TextEncoder().encode(ROOT)
export const ONE_UNIT: Load = { work: 1, priority: 'plain' }
const ONE_ITEM: Load = { work: ITEM_WORK, priority: 'plain' }

const workOfBytes = ({ byteLength }: Uint8Array): number => Math.floor(byteLength / BYTES_PER_UNIT)

/** Returns the load of a command for a program's own state machine. */
export const loadOfMachineCommand = (command: Uint8Array): Load => ({ work: ROUND_WORK + workOfBytes(command), priority: 'plain' })

/** Returns the load of a command of the KV. */
export function loadOfCommand (command: PendingCommand): Load {
  const byteWork = workOfBytes(command.bytes)
  try {
    const load = isPlainWrite(command.bytes) ? ONE_UNIT : isPush(command.bytes) ? ONE_ITEM : loadOfDecoded(command.decoded, byteWork)
    return byteWork === 0 ? load : { work: load.work + byteWork, priority: load.priority }
  } catch (error) {
    // The checks of the member refuse it, with a better message.
    if (error instanceof KvCommandError) return { work: 1 + byteWork, priority: 'plain' }
    throw error
  }
}

/** Returns the load of calls that travel together. They have a priority only if all of them have it. */
export function totalLoad<T> (items: readonly T[], loadOf: (item: T) => Load): Load {
  let work = 0
  let priority: Priority | undefined
  for (const item of items) {
    const load = loadOf(item)
    work += load.work
    priority = priority === undefined || priority === load.priority ? load.priority : 'plain'
  }
  return { work, priority: priority ?? 'plain' }
}

/** Returns whether a command deletes a range. Such a command takes long to apply, and its caller needs no time to make the next one. */
export function deletesRange (command: KvCommand): boolean {
  if (command.type === 'session') return deletesRange(decodeKvCommand(command.command))
  return command.type === 'txn' && [...command.then, ...command.else].some(({ type }) => type === 'delete-range')
}

function loadOfDecoded (command: KvCommand, byteWork: number): Load {
  const ending = (items: number): Load => ({ work: ITEM_WORK * Math.max(1, items), priority: 'ending' })
  switch (command.type) {
    case 'session': return loadOfDecoded(decodeKvCommand(command.command), byteWork)
    case 'txn': return loadOfTxn(command, byteWork)
    case 'batch': return { work: 1 + workOfOps(command.ops), priority: 'plain' }
    case 'queue-ack': case 'queue-release': return ending(command.items.length)
    case 'queue-fail': case 'line-cancel': return ending(1)
    case 'revoke': return ending(command.leases.length)
    case 'queue-take': case 'queue-redrive': return { work: ITEM_WORK + Math.min(command.limit, RANGE_WORK), priority: 'plain' }
    case 'queue-purge': case 'queue-prune': case 'queue-delete': return { work: RANGE_WORK, priority: 'plain' }
    default: return ONE_ITEM
  }
}

function loadOfTxn (txn: TxnCommand, byteWork: number): Load {
  const work = 1 + txn.compare.length + Math.max(workOfOps(txn.then), workOfOps(txn.else))
  if (work + byteWork <= MAX_ENDING_TXN_WORK && txn.then.some(({ type }) => type === 'ack')) return { work, priority: 'ending' }
  const isCron = work + byteWork <= MAX_CRON_TXN_WORK && txn.then.length > 0 && txn.then.every(isOfCron) && txn.else.every(isOfCron)
  return { work, priority: isCron ? 'cron' : 'plain' }
}

const isOfCron = (op: TxnOp): boolean => (op.type === 'put' || op.type === 'delete' || op.type === 'get') && hasPrefix(op.key, CRON_ROWS)

function workOfOps (ops: readonly TxnOp[]): number {
  let work = 0
  for (const op of ops) {
    if (op.type === 'delete-range') work += Math.min(Math.max(op.limit ?? DELETION_WORK, RANGE_WORK), MAX_RANGE_DELETE)
    else if (op.type === 'scan' || op.type === 'count') work += RANGE_WORK
    else work += op.type === 'push' || op.type === 'ack' || (op.type === 'put' && op.ttl !== undefined) ? ITEM_WORK : 1
  }
  return work
}
