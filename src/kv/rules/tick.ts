import { mayPauseAt } from '../../scheduling/steps.js'
import { concat } from '../../base/bytes.js'
import { u64 } from '../../base/codec.js'
import { DATES, DueKind, dueOf, dueSpan, readTime, TIMES } from './clock.js'
import { expireKey } from './expiry.js'
import { queueDated, queueDue } from './queue.js'
import { queuePrefixLength } from './queue-rows.js'
import { deleteKey, putKey } from './write-row.js'
import type { Steps } from '../../scheduling/steps.js'
import type { DueHandler, DueIndex } from './clock.js'
import type { CommandContext, CommandOf, KvResult, View } from '../commands/kv-types.js'

/** Maximum number of entries that one tick handles. */
export const MAX_TICK_ENTRIES = 1_000
/** A tick ends when its entries, and what their handlers have written, have this many bytes. */
const MAX_TICK_BYTES = 1024 * 1024

/** An entry of another kind is deleted without any effect. */
type Handlers = Readonly<Partial<Record<number, DueHandler>>>

/** An index with its handlers, and the time up to which its entries are due. */
interface Due { readonly index: DueIndex, readonly handlers: Handlers, readonly now: number }

const byTime = (now: number): Due => ({ index: TIMES, handlers: { [DueKind.key]: expireKey, [DueKind.queue]: queueDue }, now })
const byDate = (now: number): Due => ({ index: DATES, handlers: { [DueKind.queue]: queueDated }, now })

/** Handles the entries that are due by the replicated clock. The result counts them. It always stores the time. */
export function * runTick (view: View, context: CommandContext): Steps<KvResult> {
  if (context.stamp === undefined) return { ok: false, reason: 'malformed' }
  return yield * handleEarliest(view, byTime(context.stamp.now), context)
}

/** Handles the entries whose date is `date` or earlier. The result counts them. */
export function * runDateTick (view: View, date: number, context: CommandContext): Steps<KvResult> {
  return yield * handleEarliest(view, byDate(date), context)
}

/** Handles the entries that the leader has chosen from a backlog. The result counts those that it has looked at. */
export function * runSharedTick (view: View, { date, entries }: CommandOf<'shared-tick'>, context: CommandContext): Steps<KvResult> {
  const now = date ?? context.stamp?.now
  if (now === undefined) return { ok: false, reason: 'malformed' }
  return yield * handleNamed(view, date === undefined ? byTime(now) : byDate(now), entries, context)
}

/** Returns the prefix of an entry's key that has its due time and its owner. The owner is one queue, or all keys with a ttl together. */
export function ownerPrefix (key: Uint8Array, { rows }: DueIndex): Uint8Array {
  const subject = rows.length + 9
  return key.subarray(0, subject + (key[subject - 1] === DueKind.queue ? queuePrefixLength(key.subarray(subject)) ?? 0 : 0))
}

function * handleEarliest (view: View, due: Due, context: CommandContext): Steps<KvResult> {
  const { index, now } = due
  const keys = firstDue(view, due, MAX_TICK_ENTRIES + 1)
  // Before the handlers run, because they may schedule entries that move it back.
  moveHead(view, index, now, context)
  const count = yield * handle(view, due, keys, context)
  if (count < keys.length) moveHead(view, index, Math.min(dueOf(keys[count], index), headOf(view, index)), context)
  return { ok: true, type: 'counted', revision: context.revision, count }
}

function * handleNamed (view: View, due: Due, entries: readonly Uint8Array[], context: CommandContext): Steps<KvResult> {
  const { index, now } = due
  // The head follows one tick behind, because a range that is read after the handlers would make them run again.
  const first = firstDue(view, due, 1).at(0)
  moveHead(view, index, first === undefined ? now : dueOf(first, index), context)
  const keys = entries.map(entry => concat(index.rows, entry)).filter(key => dueOf(key, index) <= now)
  return { ok: true, type: 'counted', revision: context.revision, count: yield * handle(view, due, keys, context) }
}

/** Handles entries in this order, until the tick is full. Returns how many it has looked at. */
function * handle (view: View, { index, handlers }: Due, keys: readonly Uint8Array[], context: CommandContext): Steps<number> {
  let [count, bytes] = [0, 0]
  for (const key of keys) {
    if (count === MAX_TICK_ENTRIES || bytes >= MAX_TICK_BYTES) break
    if (mayPauseAt(count)) yield
    count++
    // An earlier handler may have removed it.
    if (!deleteKey(view, key)) continue
    const kind = key[index.rows.length + 8] as DueKind
    const entry = { due: dueOf(key, index), kind, subject: key.slice(index.rows.length + 9) }
    bytes += key.length + (handlers[kind]?.(view, entry, context) ?? 0)
  }
  return count
}

/** A scan from the very start would have to skip every entry that was deleted and is still in LevelDB's files. */
function firstDue (view: View, { index, now }: Due, limit: number): Uint8Array[] {
  return view.rows({ ...dueSpan(index, headOf(view, index), now), limit, withoutValues: true }).map(({ key }) => key)
}

const headOf = (view: View, index: DueIndex): number => readTime(view.row(index.head)?.value)

function moveHead (view: View, index: DueIndex, to: number, context: CommandContext): void {
  putKey(view, { key: index.head, value: u64(to) }, context)
}
