import { u64 } from '../../../storage/index.js'
import { DUE_ROWS, DueKind, dueOf, dueSpan, HEAD_KEY, readTime } from './clock.js'
import { expireKey } from './expiry.js'
import { queueDue } from './queue.js'
import { dropRow, putKey } from './write-row.js'
import type { DueHandler } from './clock.js'
import type { CommandContext, KvResult, View } from '../commands/kv-types.js'

/** Maximum number of entries that one tick handles. */
export const MAX_TICK_ENTRIES = 1_000
/** A tick ends when its entries, and what their handlers have written, have this many bytes. */
const MAX_TICK_BYTES = 1024 * 1024

/** An entry of another kind is deleted without any effect. */
const handlers: Readonly<Partial<Record<number, DueHandler>>> = {
  [DueKind.key]: expireKey,
  [DueKind.queue]: queueDue
}

/** Handles the entries of the index that are due, the earliest first. The result counts them. It always stores the time. */
export function runTick (view: View, context: CommandContext): KvResult {
  if (context.stamp === undefined) return { ok: false, reason: 'malformed' }
  const { now } = context.stamp
  // A scan from the very start would have to skip every entry that was deleted and is still in LevelDB's files.
  const rows = view.rows({ ...dueSpan(readTime(view.row(HEAD_KEY)?.value), now), limit: MAX_TICK_ENTRIES + 1, withoutValues: true })
  const moveHead = (to: number): void => { putKey(view, { key: HEAD_KEY, value: u64(to) }, context) }
  // Before the handlers run, because they may schedule entries that move it back.
  moveHead(now)
  let [count, bytes] = [0, 0]
  for (const { key, lease } of rows) {
    const due = dueOf(key)
    if (count === MAX_TICK_ENTRIES || bytes >= MAX_TICK_BYTES) {
      moveHead(Math.min(due, readTime(view.row(HEAD_KEY)?.value)))
      break
    }
    count++
    // An earlier handler may have removed it.
    if (view.rowMetadata(key) === undefined) continue
    dropRow(view, key, lease)
    const kind = key[DUE_ROWS.length + 8] as DueKind
    bytes += key.length + (handlers[kind]?.(view, { due, kind, subject: key.slice(DUE_ROWS.length + 9) }, context) ?? 0)
  }
  return { ok: true, type: 'counted', revision: context.revision, count }
}
