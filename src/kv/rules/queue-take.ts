import { hex } from '../../base/bytes.js'
import { hasSet, NEEDED_SETS } from '../../base/command-set.js'
import { dueKey, DueKind, schedule, timeOf } from './clock.js'
import { grant } from './leases.js'
import { decodeLimits, freeSlots, withoutTake, withTake } from './queue-extras.js'
import { encodeHolder, holderOf } from './queue-holder.js'
import { decodeItem, MAX_TAKE_BYTES } from './queue-rows.js'
import { agreedTime } from './queue-timeline.js'
import type { KvResult, QueueCommand, QueueItem } from '../commands/kv-types.js'
import type { StoredLimits } from '../commands/queue-options.js'
import type { RecentTakes } from './queue-extras.js'
import type { QueueKeys } from './queue-rows.js'
import type { Found, QueueState } from './queue-state.js'

type Take = Extract<QueueCommand, { type: 'queue-take' }>

/** Runs a take. All copies of a take with a claim take items once, if they arrive while its lease lives. */
export function take (queue: QueueState, command: Take): KvResult {
  const { view, context, keys } = queue
  const { visibility, taker } = command
  if (taker === undefined) return takeReady(queue, command)
  const claim = hex(taker.claim)
  const known = view.leaseOfClaim(claim)
  if (known !== undefined) return takenBefore(queue, known, taker.repeated)
  const result = takeReady(queue, command, claim)
  if (result.ok && result.type === 'taken' && result.items.length > 0) {
    const holder = { ...taker, since: context.time ?? 0, countedAt: queue.extras.takes.at(-1)?.time ?? 0 }
    queue.write(keys.holder(context.revision), encodeHolder(holder), context.revision)
    if (queue.finished.areKept) return { ...result, keepsResults: true }
  } else if (result.ok && taker.repeated) {
    // A delayed copy must find nothing either, because nobody waits for its result. Without room for a lease, it can take nothing now.
    grant(view, visibility, context, { claim })
  }
  return result
}

/** Returns the items that an earlier copy of a take still holds, in the order in which they were taken. */
function takenBefore (queue: QueueState, lease: number, repeated: boolean): KvResult {
  const items = queue.attached(lease).flatMap(sequence => {
    const row = queue.row('taken', sequence)
    return row?.lease === lease ? [withKey(queue, { sequence, ...decodeItem(row.value) })] : []
  }).sort((a, b) => queue.notes(b.sequence).priority - queue.notes(a.sequence).priority)
  const holder = holderOf(queue, lease)
  if (repeated && holder?.repeated === false) queue.write(queue.keys.holder(lease), encodeHolder({ ...holder, repeated }), lease)
  const result = { ok: true, type: 'taken', revision: queue.context.revision, lease, items } as const
  return queue.finished.areKept ? { ...result, keepsResults: true } : result
}

/** Takes the first ready items that the limits of the queue allow: the highest priority first, and then in the order of their pushes. */
function takeReady (queue: QueueState, { limit, visibility }: Take, claim?: string): KvResult {
  const { view, context, counters } = queue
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
    const refused = items.length === 0 ? grant(view, visibility, context, { claim }) : undefined
    if (refused !== undefined) return { ok: false, reason: refused }
    const { attempts: before, id, value } = decodeItem(row.value)
    const attempts = before + 1
    const item = id === undefined ? { sequence, attempts, value } : { sequence, attempts, id, value }
    queue.remove('ready', sequence)
    queue.putTaken(sequence, item, agreedTime(row))
    // Consumers of released versions cannot read a key, and send no claim.
    items.push(claim === undefined ? item : withKey(queue, item))
  }
  if (items.length === 0) return none
  if (limits.rate > 0) countTake(queue, items.length, limits.period)
  queue.save()
  return { ok: true, type: 'taken', revision, items }
}

function withKey ({ links }: QueueState, item: QueueItem): QueueItem {
  const key = links.keyOf(item.sequence)
  return key === undefined ? item : { ...item, key }
}

/** Returns how many items the limits allow now. If the rate allows none, arranges that waiting consumers are woken when it may. */
function allowance (queue: QueueState, limits: StoredLimits): number {
  const { view, context, counters, extras } = queue
  const { rate, period } = limits
  const free = freeSlots(limits, counters.taken)
  if (free <= 0 || rate === 0) return free
  const now = timeOf(view, context)
  // Times are rounded down, so a take still counts in the last millisecond.
  extras.takes = extras.takes.filter(({ time }) => time + period >= now)
  const left = extras.takes.reduce((left, { count }) => left - count, rate)
  if (left > 0) return Math.min(free, left)
  wakeAt(queue, endOf(extras.takes[0], period))
  return 0
}

/** Returns the time from which takes no longer count towards the rate. */
const endOf = ({ time }: RecentTakes, period: number): number => time + period + 1

/** Returns whether the rate is used up, and a tick is scheduled that rewrites the counters when it allows items again. */
export function waitsForRate (
  keys: QueueKeys, takes: readonly RecentTakes[], { rate, period }: StoredLimits, exists: (key: Uint8Array) => boolean
): boolean {
  // A refused take stores nothing, so the first of `takes` may have ended already.
  let counted = 0
  return takes.toReversed().some(take => {
    counted += take.count
    return counted >= rate && exists(dueKey({ due: endOf(take, period), kind: DueKind.queue, subject: keys.counters }))
  })
}

/** The wake-ups of {@link countTake} are at least this far apart, in ms. */
const MIN_WAKE_STEP = 1_000

function countTake (queue: QueueState, count: number, period: number): void {
  const { view, context, extras } = queue
  const time = timeOf(view, context)
  extras.takes = withTake(extras.takes, { time, count }, period)
  // The leader stores the clock only while something waits. Without that, a crash of all members would forget that the period has passed.
  const step = Math.max(period, MIN_WAKE_STEP)
  if (hasSet(context, NEEDED_SETS.timedRates)) wakeAt(queue, (Math.floor(time / step) + 2) * step)
}

/** Stops counting `count` items of a take towards the rate. Only the holder of a take knows where they are counted. */
export function refundRate (queue: QueueState, lease: number, count: number): void {
  const { view, keys, extras } = queue
  const holder = extras.takes.length === 0 ? undefined : holderOf(queue, lease)
  const limits = holder === undefined ? undefined : view.row(keys.limits)
  // The row is created again when the counting changes. An older take may not be among the recent takes.
  if (holder === undefined || limits === undefined || limits.createRevision > lease) return
  extras.takes = withoutTake(extras.takes, { time: holder.countedAt, count }, decodeLimits(limits.value).period)
}

function wakeAt ({ view, context, keys }: QueueState, due: number): void {
  const wake = { due, kind: DueKind.queue, subject: keys.counters }
  if (view.rowMetadata(dueKey(wake)) === undefined) schedule(view, wake, context)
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
