import { WrittenRow } from '../commands/applied-change.js'
import { dueIn } from './clock.js'
import { setDueTime } from './expiry.js'
import type { OpOf, OutcomeOf } from '../commands/kv-types.js'
import type { TxnRun } from './txn.js'

/** Gives a key that exists a new ttl. Its row gets only a new mod revision, because the expiry names that. */
export function touch (txn: TxnRun, { key, ttl }: OpOf<'touch'>): OutcomeOf<'touch'> {
  const { view, context } = txn
  if (context.stamp === undefined) return 'malformed'
  const row = view.row(key)
  if (row === undefined) return { type: 'touch', touched: false }
  if (row.lease !== 0) return 'has-lease'
  // The event has the value, so a small command could otherwise make a change of gigabytes.
  if (!txn.mayRead(row)) return 'too-large'
  view.putRow(new WrittenRow(key, row.value, row.createRevision, context.revision, row.version, 0, row.modTime))
  setDueTime(view, key, dueIn(view, context, ttl), context)
  return { type: 'touch', touched: true }
}
