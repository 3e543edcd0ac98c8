import { u64 } from '../../../base/codec.js'
import { DATES, DueKind, dueOf, dueSpan, readTime, TIMES } from './clock.js'
import { expireKey } from './expiry.js'
import { queueDated, queueDue } from './queue.js'
import { runSteps } from './steps.js'
import { dropRow, putKey } from './write-row.js'
import type { DueHandler, DueIndex } from './clock.js'
import type { CommandContext, KvResult, Steps, View } from '../commands/kv-types.js'

/** Maximum number of entries that one tick handles. */
export const MAX_TICK_ENTRIES = 1_000
/** A tick ends when its entries, and what their handlers have written, have this many bytes. */
const MAX_TICK_BYTES = 1024 * 1024
/** A tick pauses after this many entries, so that heartbeats and renewals are served. */
const STEP_ENTRIES = 100

/** An entry of another kind is deleted without any effect. */
type Handlers = Readonly<Partial<Record<number, DueHandler>>>

const timeHandlers: Handlers = { [DueKind.key]: expireKey, [DueKind.queue]: queueDue }
const dateHandlers: Handlers = { [DueKind.queue]: queueDated }

/** Handles the entries that are due by the replicated clock. The result counts them. It always stores the time. */
export function runTick (view: View, context: CommandContext): KvResult {
  if (context.stamp === undefined) return { ok: false, reason: 'malformed' }
  return runSteps(view, handleDue(view, { index: TIMES, handlers: timeHandlers, now: context.stamp.now }, context))
}

/** Handles the entries whose date is `date` or earlier. The result counts them. */
export function runDateTick (view: View, date: number, context: CommandContext): KvResult {
  return runSteps(view, handleDue(view, { index: DATES, handlers: dateHandlers, now: date }, context))
}

/** Handles the entries of an index that are due at `now`, the earliest first. */
function * handleDue (
  view: View, { index, handlers, now }: { index: DueIndex, handlers: Handlers, now: number }, context: CommandContext
): Steps<KvResult> {
  const head = (): number => readTime(view.row(index.head)?.value)
  // A scan from the very start would have to skip every entry that was deleted and is still in LevelDB's files.
  const rows = view.rows({ ...dueSpan(index, head(), now), limit: MAX_TICK_ENTRIES + 1, withoutValues: true })
  const moveHead = (to: number): void => { putKey(view, { key: index.head, value: u64(to) }, context) }
  // Before the handlers run, because they may schedule entries that move it back.
  moveHead(now)
  let [count, bytes] = [0, 0]
  for (const { key, lease } of rows) {
    const due = dueOf(key, index)
    if (count === MAX_TICK_ENTRIES || bytes >= MAX_TICK_BYTES) {
      moveHead(Math.min(due, head()))
      break
    }
    if (count > 0 && count % STEP_ENTRIES === 0) yield
    count++
    // An earlier handler may have removed it.
    if (view.rowMetadata(key) === undefined) continue
    dropRow(view, key, lease)
    const kind = key[index.rows.length + 8] as DueKind
    bytes += key.length + (handlers[kind]?.(view, { due, kind, subject: key.slice(index.rows.length + 9) }, context) ?? 0)
  }
  return { ok: true, type: 'counted', revision: context.revision, count }
}
