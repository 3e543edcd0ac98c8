import { decodeCount, decodeExtras, decodeLimits } from '../rules/queue-extras.js'
import { decodeCounters, queueKeys } from '../rules/queue-rows.js'
import { agreedTime } from '../rules/queue-timeline.js'
import type { KvRow } from '../commands/kv-types.js'
import type { PriorityLevel } from '../rules/queue-extras.js'
import type { QueueCounters, QueueKeys } from '../rules/queue-rows.js'
import type { KvState } from '../../machine/types.js'

/** Callers are told only of waits that are longer than this many ms, so that the restart of a consumer goes unnoticed. */
const NOTABLE_MS = 10_000
/** Number of items of each priority whose age is read. The first ones may have just returned from an attempt. */
const FRONT_ITEMS = 32

type Rows = Pick<KvState, 'rowNow' | 'rows'>

/** The stored facts about the work that waits in a queue. Times are times of day by the clock of a leader. */
export interface Backlog {
  readonly items: Readonly<Record<'ready' | 'delayed' | 'taken' | 'dead', number>>
  readonly isPaused: boolean
  /** Number of dead letters that hold their keys. */
  readonly heldKeys: number
  /** When the oldest item at the front of the queue became ready. Undefined if none is ready. */
  readonly readyAt: number | undefined
  /** Time of the last take. Before command set 10, it is that of the last change of the counters. */
  readonly takenAt: number
  readonly limits: KvRow | undefined
  /** Longest time in ms after the last take for which the rate allows no other. */
  readonly heldBackMs: number
}

/** Reads a few rows, however long the queue is. Rows from a merge or an old version have no time, and get `unknownTime`. */
export async function readBacklog (state: Rows, name: string, unknownTime: number): Promise<Backlog> {
  const keys = queueKeys(name)
  const [counted, extras, limits] = [keys.counters, keys.extras, keys.limits].map(key => state.rowNow(key))
  const counters = decodeCounters(counted?.value)
  const { ready, taken, dead } = counters
  const { delayed, levels, takes } = decodeExtras(extras?.value)
  const { paused, rate, period } = decodeLimits(limits?.value)
  const front = await readFront(state, keys, counters, levels)
  return {
    items: { ready, delayed, taken, dead },
    isPaused: paused === 1,
    heldKeys: dead === 0 ? 0 : decodeCount(state.rowNow(keys.heldKeys)?.value),
    readyAt: front.length === 0 ? undefined : Math.min(...front.map(row => row.modTime ?? unknownTime)),
    takenAt: counted?.modTime ?? Infinity,
    limits,
    heldBackMs: rate > 0 && total(takes) >= rate ? period : 0
  }
}

/**
 * Returns for how many ms a consumer could have taken an item while none held one. Returns 0 if the queue is not unattended.
 *
 * @param activeAt - a time after which no consumer has held an item
 * @param limitedAt - when the limits last changed, which includes the end of a pause
 */
export function unattendedFor (backlog: Backlog, activeAt: number, limitedAt: number, now: number): number {
  const { items, isPaused, readyAt, takenAt, heldBackMs } = backlog
  if (readyAt === undefined || items.taken > 0 || isPaused) return 0
  return ifNotable(now - Math.max(readyAt, limitedAt, activeAt, Math.min(activeAt, takenAt) + heldBackMs))
}

/** Returns a wait in whole ms, or 0 if it is short. */
export const ifNotable = (ms: number): number => ms > NOTABLE_MS ? Math.round(ms) : 0

/** Returns the first ready items of each priority. Like a take, it starts at the heads, and so avoids the tombstones before them. */
async function readFront (state: Rows, keys: QueueKeys, counters: QueueCounters, levels: readonly PriorityLevel[]): Promise<KvRow[]> {
  const first = async (keyOf: (sequence: number) => Uint8Array, head: number, count: number): Promise<KvRow[]> =>
    (await state.rows({ from: keyOf(head), to: keyOf(counters.next), limit: Math.min(FRONT_ITEMS, count), keysOnly: true })).rows
  const plain = counters.ready - total(levels)
  const front = plain <= 0 ? [] : unmovedHead(state, keys, counters) ?? await first(at => keys.item('ready', at), counters.head, plain)
  for (const { priority, head, count } of levels) front.push(...await first(at => keys.priority(priority, at), head, count))
  return front
}

/** Returns the item at the head if it has been ready since its push. No later item can be older then, which saves a scan. */
function unmovedHead (state: Rows, keys: QueueKeys, { head }: QueueCounters): KvRow[] | undefined {
  const row = state.rowNow(keys.item('ready', head))
  return row === undefined || agreedTime(row) === undefined || state.rowNow(keys.timeline(head)) !== undefined ? undefined : [row]
}

const total = (parts: ReadonlyArray<{ readonly count: number }>): number => parts.reduce((sum, { count }) => sum + count, 0)
