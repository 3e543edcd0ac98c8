import { concat, isBefore, isWithin, keyAfter } from '../../base/bytes.js'
import { mayPauseAt } from '../../scheduling/steps.js'
import { DUE_ROWS, dueSpan, readTime, TIMES } from '../rules/clock.js'
import { isExpiredAt, keyOfEntry } from '../rules/expiry.js'
import { rowWithoutValue } from '../store/kv-tables.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { ExpiredRows } from '../../requests/protocol/queries.js'
import type { KvRow } from '../commands/kv-types.js'
import type { KeySpan, KvState } from '../../machine/types.js'

const PAGE = 1_000

/**
 * Returns a page of the rows of a span that have expired at `time`, and that no tick has deleted yet. A mirror asks for them, because it
 * has neither the clock nor the expiries.
 *
 * `position` is a key of the index of due times, without its prefix. It has only a time, or a key of the span too, so it shows the caller
 * no other key.
 */
export async function readExpiredRows (
  state: Pick<KvState, 'revision' | 'rowNow' | 'rows'>, span: KeySpan, position: Uint8Array, time: number, share: Share
): Promise<ExpiredRows> {
  const due = dueSpan(TIMES, readTime(state.rowNow(TIMES.head)?.value), time)
  const asked = concat(DUE_ROWS, position)
  const skips = ({ key: entry }: KvRow): boolean => {
    const key = keyOfEntry(entry)
    return key === undefined || !isWithin(key, span)
  }
  const from = isBefore(asked, due.from) ? due.from : asked
  const { rows: entries, more } = await state.rows({ from, to: due.to, limit: PAGE, keysOnly: true, skips })
  const view = { row: (key: Uint8Array) => state.rowNow(key) }
  const rows: KvRow[] = []
  for (const [i, entry] of entries.entries()) {
    if (mayPauseAt(i) && share.isOver) await share.turn()
    const row = state.rowNow(keyOfEntry(entry.key) as Uint8Array)
    if (row !== undefined && isExpiredAt(view, row, time)) rows.push(rowWithoutValue(row))
  }
  const next = (more ? keyAfter(entries[entries.length - 1].key) : due.to).slice(DUE_ROWS.length)
  return { rows, more, next, revision: state.revision }
}
