import { byteString, keyAfter } from '../../base/bytes.js'
import { mayPauseAt } from '../../scheduling/steps.js'
import { MAX_SKIPPED_KEYS } from '../commands/kv-types.js'
import { expiryKey, meetsExpired } from './expiry.js'
import { deleteFound } from './write-row.js'
import type { Steps } from '../../scheduling/steps.js'
import type { CommandContext, KvRow, View } from '../commands/kv-types.js'

/** Fewest rows to read again from a range that has expired keys. Each read makes the command start again. */
const LEAST_REREAD = 1_000
/** The expiries of more rows than these are read as a range, which is several times as quick as a lookup for each. */
const FEW_ROWS = 256

/** Steps over the expired keys in the ranges of one command, and deletes them at its end, so that the next command need not do it again. */
export class ExpiredInRanges {
  readonly #met: KvRow[] = []

  constructor (private readonly view: View, private readonly context: CommandContext) {}

  /** Returns the first `limit` rows that have not expired, or undefined if too many have. `read` returns the first rows of the range. */
  * presentRows (read: (limit: number) => KvRow[], limit: number): Steps<KvRow[] | undefined> {
    if (this.context.expired === undefined) return read(limit)
    const present: KvRow[] = []
    for (let wanted = limit, seen = 0; ; wanted = Math.min(Math.max(4 * wanted, LEAST_REREAD), limit + MAX_SKIPPED_KEYS)) {
      const rows = read(wanted)
      const expiries = this.#expiriesOf(rows.slice(seen))
      for (; seen < rows.length && present.length < limit; seen++) {
        if (mayPauseAt(seen)) yield
        if (!meetsExpired(expiries, rows[seen], this.context)) present.push(rows[seen])
        else if (this.#met.push(rows[seen]) > MAX_SKIPPED_KEYS) return undefined
      }
      if (present.length === limit || rows.length < wanted) return present
    }
  }

  /** Deletes up to `most` of the expired keys. Those that the command has written or deleted meanwhile are left. */
  * delete (most: number): Steps<void> {
    for (const [i, { key, modRevision }] of this.#met.slice(0, most).entries()) {
      if (mayPauseAt(i)) yield
      const row = this.view.rowMetadata(key)
      if (row?.modRevision === modRevision) deleteFound(this.view, key, row, this.context)
    }
  }

  /** Returns a view with the expiries of these sorted rows. */
  #expiriesOf (rows: readonly KvRow[]): Pick<View, 'row'> {
    const { view } = this
    if (rows.length <= FEW_ROWS) return view
    const span = { from: expiryKey(rows[0].key), to: keyAfter(expiryKey(rows[rows.length - 1].key)) }
    // The expiries of deleted keys stay until they are due, so the span may have more than there are rows.
    const found = view.rows({ ...span, limit: rows.length })
    const byKey = new Map(found.map(row => [byteString(row.key), row]))
    const last = found.length < rows.length ? undefined : byteString(found[found.length - 1].key)
    return {
      row: key => {
        const name = byteString(key)
        return last === undefined || name <= last ? byKey.get(name) : view.row(key)
      }
    }
  }
}
