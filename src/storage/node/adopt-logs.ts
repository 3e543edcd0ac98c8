import { encodeOps } from './journal/record.js'
import { GROUPS, isOfLog } from '../keys.js'
import type { Journal } from './journal/journal.js'
import type { OrderedStore } from '../types.js'

/**
 * Moves the logs of all groups from LevelDB, where format 2 had them, into the journal. After a crash, call it again: what was moved is in
 * the journal only, or the same in both.
 */
export async function adoptLogs (level: OrderedStore, journal: Journal): Promise<void> {
  for await (const page of level.range(GROUPS)) {
    const logs = page.filter(([key]) => isOfLog(key))
    if (logs.length === 0) continue
    await journal.write([encodeOps(logs.map(([key, value]) => ({ type: 'put', key, value })))])
    await level.batch(logs.map(([key]) => ({ type: 'del', key })), { sync: true })
  }
}
