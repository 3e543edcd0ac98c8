import { utf8Bytes } from '../../base/bytes.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { dueIn } from './clock.js'
import { dueTimeOf, setDueTime, ttlAt } from './expiry.js'
import { putKey } from './write-row.js'
import type { KvRow, OpOf, OutcomeOf } from '../commands/kv-types.js'
import type { TxnRun } from './txn.js'

/** An integer as `String` and JSON write it. */
const INTEGER = /^(?:0|-?[1-9]\d*)$/
/** A longer value is not read at all. */
const MAX_DIGITS = 64

export const hasBounds = ({ min, max }: OpOf<'increment'>): boolean => min !== undefined || max !== undefined

/** Returns the decimal integer in a row, or undefined if it has another value. A missing key counts as 0. */
export function counterOf (row: KvRow | undefined): number | undefined {
  const text = row === undefined ? '0' : row.value.length > MAX_DIGITS ? '' : String.fromCharCode(...row.value)
  return INTEGER.test(text) ? Number(text) : undefined
}

/**
 * Adds to the counter in a key. The key keeps its lease or its expiry. `min` limits only decreases and `max` only increases, so that a
 * counter outside its bounds can move towards them.
 */
export function increment (txn: TxnRun, { key, by, ttl, min = -Infinity, max = Infinity }: OpOf<'increment'>): OutcomeOf<'increment'> {
  const { view, context } = txn
  txn.hasKeptExpiry = true
  if (ttl !== undefined && context.stamp === undefined) return 'malformed'
  const row = view.row(key)
  const counter = counterOf(row)
  if (counter === undefined) return 'not-a-number'
  const value = counter + by
  if ((by < 0 && value < min) || (by > 0 && value > max)) return 'out-of-bounds'
  if (!Number.isSafeInteger(counter) || !Number.isSafeInteger(value)) return 'overflow'
  const lease = row?.lease ?? 0
  const kept = row === undefined ? undefined : dueTimeOf(view, row)
  const refusal = putKey(view, { key, value: utf8Bytes(String(value)), lease }, context)
  if (refusal !== undefined) return refusal
  const due = kept ?? (ttl === undefined || lease !== 0 ? undefined : dueIn(view, context, ttl))
  setDueTime(view, key, due, context)
  if (due === undefined || context.stamp === undefined || !hasSet(context, NEEDED_SETS.timeLeft)) return { type: 'increment', value }
  // The due time is a millisecond late, and the result must not exceed the ttl that was given.
  return { type: 'increment', value, ttl: ttlAt(due - 1, context.stamp.now) }
}
