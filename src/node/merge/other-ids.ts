import { concat, equalBytes, prefixEnd } from '../../storage/index.js'
import { QUEUE_ROWS, queueOfRow, sequenceOf } from '../../machine/kv/rules/queue-rows.js'
import type { KvRow, QueueId } from '../../machine/kv/commands/kv-types.js'
import type { ReadRows } from './other-expiries.js'

/** Ids that the queues of the other group remember, in the order of their pushes. The next page begins behind `last`. */
export interface IdPage { readonly ids: readonly QueueId[], readonly last: Uint8Array, readonly more: boolean }

const END = prefixEnd(QUEUE_ROWS)

/** Reads the next ids behind a key. */
export async function readIds (read: ReadRows, after: Uint8Array): Promise<IdPage> {
  const { rows, more } = await read(after)
  const last = skipOtherRows(rows.at(-1)?.key ?? after)
  return { ids: rows.flatMap(row => idOf(row) ?? []), last, more: more && Buffer.compare(last, END) < 0 }
}

function idOf ({ key, value }: KvRow): QueueId | undefined {
  const [keys, sequence] = [queueOfRow(key), sequenceOf(key)]
  if (keys === undefined || sequence === undefined || !equalBytes(key, keys.order(sequence))) return undefined
  return { queue: Buffer.from(keys.prefix.subarray(QUEUE_ROWS.length, -2)).toString(), id: value }
}

/** Returns the key behind which further ids may follow. A queue may have a million other rows. */
function skipOtherRows (key: Uint8Array): Uint8Array {
  const keys = queueOfRow(key)
  if (keys === undefined) return key
  if (Buffer.compare(key, keys.order(0)) < 0) return keys.order(0)
  const behindQueue = concat(keys.prefix, Uint8Array.of(0xff))
  return Buffer.compare(key, keys.order(Number.MAX_SAFE_INTEGER)) > 0 && Buffer.compare(key, behindQueue) < 0 ? behindQueue : key
}
