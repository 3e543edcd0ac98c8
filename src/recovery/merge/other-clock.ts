import { equalBytes } from '../../base/bytes.js'
import { decodeClock, NOW_KEY } from '../../kv/rules/clock.js'
import type { RowWithTtl } from '../../requests/protocol/queries.js'

/** Reads the rows behind a key from the other group's final state. */
export type ReadRows = (after: Uint8Array | undefined) => Promise<{ readonly rows: readonly RowWithTtl[], readonly more: boolean }>

/** Returns the stored time of the other group's replicated clock, or undefined if it has never used it. */
export async function readOtherClock (read: ReadRows): Promise<number | undefined> {
  const row = (await read(NOW_KEY.subarray(0, -1))).rows.find(({ key }) => equalBytes(key, NOW_KEY))
  return row === undefined ? undefined : decodeClock(row.value).now
}
