import { byteString, equalBytes } from '../../base/bytes.js'
import { MAX_TIME } from '../../kv/index.js'
import { ITEM_TABLES, MAX_QUEUE_DELAY } from '../../kv/commands/queue-codec.js'
import { dateOf, decodeNotes } from '../../kv/rules/queue-extras.js'
import { decodeLink } from '../../kv/rules/queue-link-rows.js'
import { decodeCounters, queueName, queueOfRow, sequenceOf } from '../../kv/rules/queue-rows.js'
import type { KvRow } from '../../kv/index.js'
import type { UsedSequences } from '../../kv/commands/kv-types.js'
import type { ItemNotes } from '../../kv/rules/queue-extras.js'
import type { Ties } from '../../kv/rules/queue-link-rows.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { ReadRows } from './other-clock.js'

/** The priority of an item of the other group, and the ms for which it still has to wait, or the date until which it waits. */
export interface ItemTiming { readonly priority: number, readonly delay: number, readonly at?: number }

interface Items { readonly keys: QueueKeys, readonly rows: Map<number, KvRow> }

/**
 * Returns the timing of those items in a page that have notes. The notes are rows of their own, which may be in another page.
 *
 * @param now - time of the other group's replicated clock
 */
export async function readItemTimings (read: ReadRows, rows: readonly KvRow[], now: number): Promise<Map<KvRow, ItemTiming>> {
  return await readForItems(read, rows, 'notes', value => timingOf(decodeNotes(value), now))
}

/** Returns the keys and pending ids of those items in a page that have a link. */
export async function readItemTies (read: ReadRows, rows: readonly KvRow[]): Promise<Map<KvRow, Ties>> {
  return await readForItems(read, rows, 'link', value => {
    const { key, pendingId } = decodeLink(value) ?? {}
    return { key, pendingId }
  })
}

/** Returns the sequences that the queues whose counters are in a page have given out. */
export function usedSequences (rows: readonly KvRow[]): UsedSequences[] {
  return rows.flatMap(({ key, value }) => {
    const keys = queueOfRow(key)
    if (keys === undefined || !equalBytes(key, keys.counters)) return []
    const { next } = decodeCounters(value)
    return next > 1 ? { queue: queueName(keys), next } : []
  })
}

async function readForItems<T> (
  read: ReadRows, rows: readonly KvRow[], kind: 'notes' | 'link', decode: (value: Uint8Array) => T
): Promise<Map<KvRow, T>> {
  const found = new Map<KvRow, T>()
  for (const { keys, rows: items } of itemsByQueue(rows)) {
    const last = keys[kind](Math.max(...items.keys()))
    for (let from = keys[kind](Math.max(0, Math.min(...items.keys()) - 1)), more = true; more;) {
      const page = await read(from)
      const own = page.rows.filter(({ key }) => Buffer.compare(key, last) <= 0)
      for (const { key, value } of own) {
        const item = items.get(sequenceOf(key) ?? -1)
        if (item !== undefined) found.set(item, decode(value))
        from = key
      }
      more = page.more && own.length > 0 && own.length === page.rows.length
    }
  }
  return found
}

function timingOf (notes: ItemNotes, now: number): ItemTiming {
  const at = dateOf(notes)
  if (at !== undefined) return { priority: notes.priority, delay: 0, at: Math.min(at, MAX_TIME) }
  return { priority: notes.priority, delay: Math.min(Math.max(0, notes.due - now), MAX_QUEUE_DELAY) }
}

function itemsByQueue (rows: readonly KvRow[]): Iterable<Items> {
  const queues = new Map<string, Items>()
  for (const row of rows) {
    const keys = queueOfRow(row.key)
    const sequence = keys === undefined ? undefined : sequenceOf(row.key)
    if (keys === undefined || sequence === undefined) continue
    if (!ITEM_TABLES.some(table => equalBytes(row.key, keys.item(table, sequence)))) continue
    const items = queues.get(byteString(keys.prefix)) ?? { keys, rows: new Map() }
    queues.set(byteString(keys.prefix), items)
    items.rows.set(sequence, row)
  }
  return queues.values()
}
