import { dueKey, DueKind, schedule, timeOf } from './clock.js'
import { grant } from './leases.js'
import { decodeLimits, withTake } from './queue-extras.js'
import { decodeItem, MAX_TAKE_BYTES } from './queue-rows.js'
import type { KvResult, QueueItem } from '../commands/kv-types.js'
import type { StoredLimits } from './queue-extras.js'
import type { Found, QueueState } from './queue-state.js'

/** Takes the first ready items that the limits of the queue allow: the highest priority first, and then in the order of their pushes. */
export function take (queue: QueueState, limit: number, visibility: number): KvResult {
  const { view, context, counters, extras } = queue
  const { revision } = context
  const none: KvResult = { ok: true, type: 'taken', revision, items: [] }
  if (counters.ready === 0) return none
  const limits = decodeLimits(view.row(queue.keys.limits)?.value)
  const allowed = Math.min(limit, allowance(queue, limits))
  if (allowed <= 0) return none
  const items: QueueItem[] = []
  let bytes = 0
  for (const { sequence, row } of readyItems(queue, allowed)) {
    bytes += row.value.length
    if (items.length > 0 && bytes > MAX_TAKE_BYTES) break
    const refused = items.length === 0 ? grant(view, visibility, context) : undefined
    if (refused !== undefined) return { ok: false, reason: refused }
    const { attempts, ...item } = decodeItem(row.value)
    queue.remove('ready', sequence)
    queue.put('taken', sequence, { ...item, attempts: attempts + 1 }, revision)
    items.push({ sequence, attempts: attempts + 1, ...item })
  }
  if (items.length === 0) return none
  if (limits.rate > 0) extras.takes = withTake(extras.takes, { time: timeOf(view, context), count: items.length }, limits.period)
  queue.save()
  return { ok: true, type: 'taken', revision, items }
}

/** Returns how many items the limits allow now. If the rate allows none, arranges that waiting consumers are woken when it may. */
function allowance ({ view, context, keys, counters, extras }: QueueState, { paused, concurrency, rate, period }: StoredLimits): number {
  const free = paused ? 0 : concurrency === 0 ? Infinity : concurrency - counters.taken
  if (free <= 0 || rate === 0) return free
  const now = timeOf(view, context)
  // Times are rounded down, so a take still counts in the last millisecond.
  extras.takes = extras.takes.filter(({ time }) => time + period >= now)
  const left = extras.takes.reduce((left, { count }) => left - count, rate)
  if (left > 0) return Math.min(free, left)
  const wake = { due: extras.takes[0].time + period + 1, kind: DueKind.queue, subject: keys.counters }
  if (view.rowMetadata(dueKey(wake)) === undefined) schedule(view, wake, context)
  return 0
}

/**
 * Returns up to `limit` ready items in the order in which they are taken. The caller removes each one before it asks for the next, and only
 * then does a head move past it.
 */
function * readyItems (queue: QueueState, limit: number): Generator<Found> {
  const { keys, counters } = queue
  let left = limit
  for (const level of queue.extras.levels) {
    const { priority, head, count } = level
    for (const { sequence } of queue.first(at => keys.priority(priority, at), head, counters.next, Math.min(left, count))) {
      const row = queue.row('ready', sequence)
      if (row !== undefined) {
        yield { sequence, row }
        left--
      }
      // Only needed if a program has written the rows directly.
      queue.unindex(priority, sequence)
      level.head = sequence + 1
    }
    if (left === 0) return
    queue.dropLevel(priority)
  }
  // A scan for items that do not exist would step over the tombstones of all items that had a priority.
  if (left < limit && counters.ready === 0) return
  for (const found of queue.first(at => keys.item('ready', at), counters.head, counters.next, left)) {
    yield found
    counters.head = found.sequence + 1
  }
}
