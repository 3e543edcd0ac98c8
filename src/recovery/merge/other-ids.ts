import { concat, equalBytes, prefixEnd } from '../../base/bytes.js'
import { QUEUE_ROWS, queueName, queueOfRow, sequenceOf } from '../../kv/rules/queue-rows.js'
import type { KvRow, QueueId } from '../../kv/commands/kv-types.js'
import type { ReadRows } from './other-clock.js'

/** Ids that the queues of the other group remember, the oldest first. The next page begins behind `last`. */
export interface IdPage { readonly ids: readonly QueueId[], readonly last: Uint8Array, readonly more: boolean }

const END = prefixEnd(QUEUE_ROWS)
const ITEM_TABLES = ['ready', 'taken', 'delayed', 'dead'] as const

/** Returns whether the other group's row with this key is in the quarantine of this group. */
type IsQuarantined = (key: Uint8Array) => Promise<boolean>

/** Reads the next ids behind a key. Leaves out those of items in quarantine, so that a program can push these items again. */
export async function readIds (read: ReadRows, after: Uint8Array, isQuarantined: IsQuarantined): Promise<IdPage> {
  const { rows, more } = await read(after)
  const last = skipOtherRows(rows.at(-1)?.key ?? after)
  const ids = await Promise.all(rows.map(async row => await idOf(row, isQuarantined)))
  return { ids: ids.filter(id => id !== undefined), last, more: more && Buffer.compare(last, END) < 0 }
}

async function idOf ({ key, value }: KvRow, isQuarantined: IsQuarantined): Promise<QueueId | undefined> {
  const [keys, sequence] = [queueOfRow(key), sequenceOf(key)]
  if (keys === undefined || sequence === undefined || !equalBytes(key, keys.order(sequence))) return undefined
  for (const table of ITEM_TABLES) if (await isQuarantined(keys.item(table, sequence))) return undefined
  return { queue: queueName(keys), id: value }
}

/** Returns the key behind which further ids may follow. A queue may have a million other rows. */
function skipOtherRows (key: Uint8Array): Uint8Array {
  const keys = queueOfRow(key)
  if (keys === undefined) return key
  if (Buffer.compare(key, keys.order(0)) < 0) return keys.order(0)
  const behindQueue = concat(keys.prefix, Uint8Array.of(0xff))
  return Buffer.compare(key, keys.order(Number.MAX_SAFE_INTEGER)) > 0 && Buffer.compare(key, behindQueue) < 0 ? behindQueue : key
}
