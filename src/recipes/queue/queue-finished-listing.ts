import { checkBoolean, checkInteger, checkOptions } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { decodeFinished, decodeFinishedCounters } from '../../kv/rules/queue-finished-rows.js'
import { decodeSequence, sequenceOf } from '../../kv/rules/queue-rows.js'
import { decodeTimeline, NO_TIMELINE } from '../../kv/rules/queue-timeline.js'
import { checkPageLimit, idText, readPage, timelineDetails, toEntry } from './queue-listing.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { PeekOptions, QueueItemStatus } from './queue-listing.js'
import type { Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

export interface ListFinishedOptions extends PeekOptions {
  /** Begins with the item that has finished last. Each item then has a `place`. */
  newest?: boolean | undefined
  /** With `newest`, instead of `after`: returns only items that have finished before the one with this `place`. */
  before?: number | undefined
}

/** A page ends at this size, like that of a scan. */
const PAGE_BYTES = 1024 * 1024
/** Items to read at once. Not more, because values may be large. */
const READS = 10

export async function listFinished (
  context: RecipeContext, keys: QueueKeys, options: ListFinishedOptions = {}
): Promise<QueueItemStatus[]> {
  checkOptions(options, ['limit', 'after', 'newest', 'before', 'signal'], 'the options of a list of items')
  const { newest, before, after, limit, signal } = options
  const isNewest = checkBoolean(newest, false, 'newest')
  if ((isNewest ? after : before) !== undefined) {
    throw new InvalidArgumentError('Cannot continue this list of finished items: use "before" with "newest", and "after" without it')
  }
  if (isNewest) return await listNewest(context, keys, options)
  const rows = await readPage(context, keys.finished, { after, limit, signal })
  return await Promise.all(rows.map(async row => await readFinished(context, keys, row, signal)))
}

async function listNewest (context: RecipeContext, keys: QueueKeys, options: ListFinishedOptions): Promise<QueueItemStatus[]> {
  const [{ kv }, { signal }, limit] = [context, options, checkPageLimit(options.limit)]
  const before = checkInteger(options.before ?? Number.MAX_SAFE_INTEGER, 0, Number.MAX_SAFE_INTEGER, 'before')
  // A scan below the first position would step over the tombstones of all pruned items.
  const { first } = decodeFinishedCounters(await kv.get(keys.finishedCounters, { signal }))
  if (before <= first) return []
  const span = { from: keys.position(first), to: keys.position(before), reverse: true, signal }
  const items: QueueItemStatus[] = []
  let after: Uint8Array | undefined
  let bytes = 0
  do {
    const page = await kv.scan({ ...span, after, limit: Math.min(READS, limit - items.length) })
    const found = await Promise.all(page.rows.map(async ({ key, value }) => {
      const { row } = await kv.read(keys.finished(decodeSequence(value) ?? 0), { signal })
      // An erased item leaves its position behind.
      if (row === undefined) return []
      bytes += row.value.length
      return [{ ...await readFinished(context, keys, row, signal), place: sequenceOf(key) }]
    }))
    items.push(...found.flat())
    after = page.next
  } while (after !== undefined && items.length < limit && bytes < PAGE_BYTES)
  return items
}

/** Returns the finished item of a row, with its times and errors. */
export async function readFinished (
  { kv }: RecipeContext, keys: QueueKeys, { key, value }: Row, signal: AbortSignal | undefined
): Promise<QueueItemStatus> {
  const { time, worker, result, item, itemKey } = decodeFinished(value)
  const entry = toEntry({ key, value: item })
  const timeline = decodeTimeline(await kv.get(keys.finishedTimeline(entry.sequence), { signal })) ?? NO_TIMELINE
  return {
    ...entry, state: 'done', priority: 0, ...timelineDetails(timeline), dueIn: undefined, holder: worker === '' ? undefined : worker,
    finishedAt: time === 0 ? undefined : time, ...typeof result === 'string' ? { dropped: result } : { result },
    ...itemKey === undefined ? {} : { key: idText(itemKey) }
  }
}
