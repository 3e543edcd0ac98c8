import { LockLostError } from '../../errors.js'
import { noteEnd } from './queue-item.js'
import type { Txn, TxnOperation, TxnResult } from '../key-value.js'

const itemsOf = (ops: readonly TxnOperation[] = []): Array<{ sequence: number }> => ops.filter(op => op.type === 'ack').map(op => op.item)

/** Returns the result of a transaction, and tells the items that it acknowledges, so that their consumer sends nothing more for them. */
export async function noteAcknowledgements (txn: Txn, running: Promise<TxnResult>): Promise<TxnResult> {
  const [then, otherwise] = [itemsOf(txn.then), itemsOf(txn.else)]
  try {
    const result = await running
    for (const item of result.succeeded ? then : otherwise) noteEnd(item, 'acked')
    return result
  } catch (error) {
    // The refusal does not say which item is lost. A transaction that names an item twice is refused although it is held.
    const items = [...new Set([...then, ...otherwise])]
    if (error instanceof LockLostError && items.length === 1 && Math.max(then.length, otherwise.length) === 1) noteEnd(items[0], 'lost')
    throw error
  }
}
