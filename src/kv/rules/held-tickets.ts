import { byteString, concat, equalBytes } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import type { CommandContext, KvRow, TxnOp, View } from '../commands/kv-types.js'

/**
 * A ticket of a lock, a semaphore, an election or a double barrier ends only with its lease. Its holder watches only that lease, so it
 * would not notice any other end, and the next waiter would hold at the same time. A `p` at the end marks the note of a
 * barrier's ticket.
 */
const TICKET = /^\0(?:lock|sem|election|barrier\/all)\/[^\0]+\0.{8}p?$/s
const LEASE_BYTES = 8

/** Returns the key of the ticket that belongs to a lease. */
export const ticketKey = (prefix: Uint8Array, lease: number): Uint8Array => concat(prefix, u64(lease))

function isGuarded (key: Uint8Array, context: CommandContext): boolean {
  return key[0] === 0 && hasSet(context, NEEDED_SETS.heldTickets) && TICKET.test(byteString(key))
}

/** Returns whether a program may not delete this row. */
export const isHeldTicket = ({ key, lease }: KvRow, context: CommandContext): boolean => lease !== 0 && isGuarded(key, context)

/**
 * Returns whether an operation must be refused, because it takes a ticket from its lease, or writes one without naming its lease. A
 * ticket without a lease would block its wait queue for good. `ops`: the list that the operation is in.
 */
export function harmsTicket (view: View, op: TxnOp, context: CommandContext, ops: readonly TxnOp[] = []): boolean {
  if (op.type !== 'put' && op.type !== 'delete' && op.type !== 'replace' && op.type !== 'increment') return false
  if (!isGuarded(op.key, context) || movesTicket(ops)) return false
  const held = view.rowMetadata(op.key)?.lease ?? 0
  if (op.type === 'delete') return held !== 0
  const lease = op.type === 'put' ? op.lease ?? 0 : 0
  return lease === 0 || (held !== 0 && held !== lease)
}

/** Recognizes the write of `WaitQueue.withGrace`: a holder moves its ticket to its second lease, and deletes the ticket of that lease. */
function movesTicket (ops: readonly TxnOp[]): boolean {
  const [put, deletion] = ops
  if (ops.length !== 2 || put.type !== 'put' || deletion.type !== 'delete' || (put.lease ?? 0) === 0) return false
  const second = ticketKey(put.key.subarray(0, -LEASE_BYTES), put.lease as number)
  return equalBytes(deletion.key, second) && !equalBytes(put.key, second)
}
