import { byteString, equalBytes } from '../../base/bytes.js'
import { decodeClock, NOW_KEY } from '../../kv/rules/clock.js'
import { decodeExpiry, EXPIRY_ROWS, expiryKey, ttlAt } from '../../kv/rules/expiry.js'
import type { KvRow } from '../../kv/index.js'

/** Reads the rows behind a key from the other group's final state. */
export type ReadRows = (after: Uint8Array | undefined) => Promise<{ readonly rows: readonly KvRow[], readonly more: boolean }>

/** Returns the stored time of the other group's replicated clock, or undefined if it has never used it. */
export async function readOtherClock (read: ReadRows): Promise<number | undefined> {
  const row = (await read(NOW_KEY.subarray(0, -1))).rows.find(({ key }) => equalBytes(key, NOW_KEY))
  return row === undefined ? undefined : decodeClock(row.value).now
}

/**
 * Returns the ms that are left at `now` for those rows of a page that have a ttl, and 0 for one that has expired. The due times
 * themselves mean nothing in this group.
 *
 * @param after - the key before the page
 */
export async function readRemainingTtls (
  read: ReadRows, rows: readonly KvRow[], after: Uint8Array | undefined, now: number
): Promise<Map<KvRow, number>> {
  const ttls = new Map<KvRow, number>()
  const byKey = new Map(rows.map(row => [byteString(row.key), row]))
  const last = expiryKey(rows.at(-1)?.key ?? new Uint8Array(0))
  for (let from = after === undefined ? EXPIRY_ROWS : expiryKey(after), more = true; more;) {
    const page = await read(from)
    for (const { key, value } of page.rows) {
      if (Buffer.compare(key, last) > 0) return ttls
      const row = byKey.get(byteString(key.subarray(EXPIRY_ROWS.length)))
      const { due, modRevision } = decodeExpiry(value)
      if (row?.modRevision === modRevision) ttls.set(row, due <= now ? 0 : ttlAt(due, now))
      from = key
    }
    more = page.more && page.rows.length > 0
  }
  return ttls
}
