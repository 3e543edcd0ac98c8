import { utf8Bytes } from '../../base/bytes.js'
import { dueIn } from './clock.js'
import { dueTimeOf, setDueTime } from './expiry.js'
import { putKey } from './write-row.js'
import type { OpOf, OutcomeOf } from '../commands/kv-types.js'
import type { TxnRun } from './txn.js'

/** An integer as `String` and JSON write it. */
const INTEGER = /^(?:0|-?[1-9]\d*)$/
/** A longer value is not read at all. */
const MAX_DIGITS = 64

/** Adds to the decimal integer in a key. A missing key counts as 0. The key keeps its lease or its expiry. */
export function increment (txn: TxnRun, { key, by, ttl }: OpOf<'increment'>): OutcomeOf<'increment'> {
  const { view, context } = txn
  txn.hasKeptExpiry = true
  if (ttl !== undefined && context.stamp === undefined) return 'malformed'
  const row = view.row(key)
  const text = row === undefined ? '0' : row.value.length > MAX_DIGITS ? '' : String.fromCharCode(...row.value)
  if (!INTEGER.test(text)) return 'not-a-number'
  const value = Number(text) + by
  if (!Number.isSafeInteger(Number(text)) || !Number.isSafeInteger(value)) return 'overflow'
  const lease = row?.lease ?? 0
  const kept = row === undefined ? undefined : dueTimeOf(view, row)
  const refusal = putKey(view, { key, value: utf8Bytes(String(value)), lease }, context)
  if (refusal !== undefined) return refusal
  setDueTime(view, key, kept ?? (ttl === undefined || lease !== 0 ? undefined : dueIn(view, context, ttl)), context)
  return { type: 'increment', value }
}
