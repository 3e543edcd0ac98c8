import { dueTimeOf, setDueTime } from './expiry.js'
import { putKey } from './write-row.js'
import type { OpOf, OutcomeOf } from '../commands/kv-types.js'
import type { TxnRun } from './txn.js'

/** Writes the value of a key, which keeps its lease or its expiry. A new key is permanent. */
export function replace (txn: TxnRun, { key, value }: OpOf<'replace'>): OutcomeOf<'replace'> {
  const { view, context } = txn
  const before = view.rowMetadata(key)
  const due = before === undefined ? undefined : dueTimeOf(view, { key, modRevision: before.modRevision })
  const refusal = putKey(view, { key, value, lease: before?.lease }, context)
  if (refusal !== undefined) return refusal
  txn.hasKeptExpiry = true
  setDueTime(view, key, due, context)
  return { type: 'replace' }
}
