import { concat, isBefore, isWithin, keyAfter, prefixEnd } from '../../base/bytes.js'
import { mayPauseAt } from '../../scheduling/steps.js'
import { DUE_ROWS, dueSpan, readTime, TIMES } from '../rules/clock.js'
import { EXPIRY_ROWS, expiryKey, isExpiredAt, keyOfEntry } from '../rules/expiry.js'
import { rowWithoutValue } from '../store/kv-tables.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { ExpiredRows } from '../../requests/protocol/queries.js'
import type { KvRow } from '../commands/kv-types.js'
import type { KeySpan, KvState } from '../../machine/types.js'

const PAGE = 1_000
/** Up to this many due entries are read whatever their keys are. */
const FEW_DUE = 200

type Rows = Pick<KvState, 'revision' | 'rowNow' | 'rows'>

/**
 * Returns a page of the rows of a span that have expired at `time`, and that no tick has deleted yet. A mirror asks for them, because it
 * has neither the clock nor the expiries.
 *
 * `position` is a key of the index of due times, without its prefix. It has only a time, or a key of the span too, so it shows the caller
 * no other key.
 */
export async function readExpiredRows (state: Rows, span: KeySpan, position: Uint8Array, time: number, share: Share): Promise<ExpiredRows> {
  const due = dueSpan(TIMES, readTime(state.rowNow(TIMES.head)?.value), time)
  const asked = concat(DUE_ROWS, position)
  const { keys, next } = await candidates(state, span, { from: isBefore(asked, due.from) ? due.from : asked, to: due.to })
  const view = { row: (key: Uint8Array) => state.rowNow(key) }
  const rows: KvRow[] = []
  for (const [i, key] of keys.entries()) {
    if (mayPauseAt(i) && share.isOver) await share.turn()
    const row = state.rowNow(key)
    if (row !== undefined && isExpiredAt(view, row, time)) rows.push(rowWithoutValue(row))
  }
  return { rows, more: next !== undefined, next: (next ?? due.to).slice(DUE_ROWS.length), revision: state.revision }
}

/** Returns the keys of the span that a part of the index of due times may have. `next`: where that part goes on, if there are more. */
async function candidates (state: Rows, span: KeySpan, due: KeySpan): Promise<{ keys: Uint8Array[], next?: Uint8Array }> {
  const skips = ({ key: entry }: KvRow): boolean => {
    const key = keyOfEntry(entry)
    return key === undefined || !isWithin(key, span)
  }
  const keyOf = ({ key }: KvRow): Uint8Array => keyOfEntry(key) as Uint8Array
  const first = await state.rows({ ...due, limit: FEW_DUE, keysOnly: true })
  if (!first.more) return { keys: first.rows.filter(entry => !skips(entry)).map(keyOf) }
  // A span with few ttls must not pay for a mass of other keys that expire.
  const expiries = { from: expiryKey(span.from), to: span.to === undefined ? prefixEnd(EXPIRY_ROWS) : expiryKey(span.to) }
  const own = await state.rows({ ...expiries, limit: PAGE, keysOnly: true })
  if (!own.more) return { keys: own.rows.map(({ key }) => key.subarray(EXPIRY_ROWS.length)) }
  const { rows, more } = await state.rows({ ...due, limit: PAGE, keysOnly: true, skips })
  return { keys: rows.map(keyOf), ...more && { next: keyAfter(rows[rows.length - 1].key) } }
}
