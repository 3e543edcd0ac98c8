import { keyAfter, prefixEnd } from '../base/bytes.js'
import type { KvState, RowsPage } from './types.js'

/** Number of rows in one read of the store. */
const PAGE = 1_000

/** Reads all rows with a prefix, without their values. Each page is read at its own revision. */
export async function visitKeyPages (
  state: Pick<KvState, 'rows'>, prefix: Uint8Array, visit: (page: RowsPage, isFirst: boolean) => void
): Promise<void> {
  for (let from: Uint8Array | undefined = prefix; from !== undefined;) {
    const page: RowsPage = await state.rows({ from, to: prefixEnd(prefix), limit: PAGE, keysOnly: true })
    visit(page, from === prefix)
    from = page.more && page.rows.length > 0 ? keyAfter(page.rows[page.rows.length - 1].key) : undefined
  }
}
