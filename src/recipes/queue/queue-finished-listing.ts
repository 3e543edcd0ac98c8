import { checkBoolean, checkInteger, checkOptions } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { decodeFinished, decodeFinishedCounters } from '../../kv/rules/queue-finished-rows.js'
import { decodeSequence, sequenceOf } from '../../kv/rules/queue-rows.js'
import { decodeTimeline, NO_TIMELINE } from '../../kv/rules/queue-timeline.js'
import { idText, timelineDetails, toEntry } from './queue-listing.js'
import { bySequence, checkPaging, collect, inPortions, scanPages, SINGLE_READS } from './queue-pages.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { QueueItemStatus } from './queue-listing.js'
import type { Pages, PeekOptions } from './queue-pages.js'
import type { Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

export interface ListFinishedOptions extends PeekOptions {
  /** Begins with the item that has finished last. Each item then has a `place`. */
  newest?: boolean | undefined
  /** With `newest`, instead of `after`: returns only items that have finished before the one with this `place`. */
  before?: number | undefined
}

export async function listFinished (
  context: RecipeContext, keys: QueueKeys, options: ListFinishedOptions = {}
): Promise<QueueItemStatus[]> {
  checkOptions(options, ['limit', 'after', 'newest', 'before', 'signal'], 'the options of a list of items')
  const { newest, before, after, limit, signal } = options
  const isNewest = checkBoolean(newest, false, 'newest')
  if ((isNewest ? after : before) !== undefined) {
    throw new InvalidArgumentError('Cannot continue this list of finished items: use "before" with "newest", and "after" without it')
  }
  const rows: Array<Row & { place?: number | undefined }> = isNewest
    ? await collect(newestFirst(context, keys, options), options, 'before')
    : await collect(bySequence(context, keys.finished, { after, limit, signal }), options)
  return await inPortions(rows, async portion => await Promise.all(portion.map(async row =>
    ({ ...await readFinished(context, keys, row, signal), ...isNewest ? { place: row.place } : {} }))))
}

async function * newestFirst (
  context: RecipeContext, keys: QueueKeys, { before = Number.MAX_SAFE_INTEGER, limit, signal }: ListFinishedOptions
): Pages<Row & { place: number | undefined }> {
  const reads = Math.min(SINGLE_READS, checkPaging({ limit }).limit)
  checkInteger(before, 0, Number.MAX_SAFE_INTEGER, 'before')
  // A scan below the first position would step over the tombstones of all pruned items.
  const { first } = decodeFinishedCounters(await context.kv.get(keys.finishedCounters, { signal }))
  if (before <= first) return
  const span = { from: keys.position(first), to: keys.position(before), reverse: true }
  for await (const places of scanPages(context, { ...span, limit: reads, signal })) {
    const found = await Promise.all(places.map(async ({ key, value }) => {
      const { row } = await context.kv.read(keys.finished(decodeSequence(value) ?? 0), { signal })
      // An erased item leaves its position behind.
      return row === undefined ? [] : { ...row, place: sequenceOf(key) }
    }))
    yield found.flat()
  }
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
