import { concat } from '../../base/bytes.js'
import { Reader, u64 } from '../../base/codec.js'
import { decodeCounters, MAX_COUNT } from './queue-rows.js'
import type { View } from '../commands/kv-types.js'
import type { QueueCounters, QueueKeys } from './queue-rows.js'

/** The floor of a namespace. Lower sequences may have named items of which the state has no trace. It exists only from command set 9 on. */
interface Floor {
  /** The first sequence of a new queue. */
  readonly sequence: number
  /** Counters that were last written up to this revision are from before a restore or recovery. Their queues skip to the floor too. */
  readonly staleUpTo: number
}

/** The key of the record in the table `answer`, beside the quota. A row would not do: programs could delete it, and quotas count rows. */
const FLOOR_KEY = concat(u64(0), Uint8Array.of(0x73))

/** A higher number comes from counters that a program wrote directly. As the floor, it would make the counters of other queues overflow. */
const MAX_FLOOR = MAX_COUNT - 2 ** 48

function floorAt (view: View): Floor {
  const value = view.record('answer', FLOOR_KEY)
  if (value === undefined) return { sequence: 1, staleUpTo: 0 }
  const input = new Reader(value)
  return { sequence: input.u64(), staleUpTo: input.u64() }
}

/** Raises the floor, and never lowers it. The caller compacts the history up to `staleUpTo`. */
export function raiseFloor (view: View, sequence: number, staleUpTo = 0): void {
  const old = floorAt(view)
  if (sequence > MAX_FLOOR || (sequence <= old.sequence && staleUpTo <= old.staleUpTo)) return
  view.putRecord('answer', FLOOR_KEY, concat(u64(Math.max(old.sequence, sequence)), u64(Math.max(old.staleUpTo, staleUpTo))))
}

/** Returns the counters of a queue, raised to the floor if they are new or stale. */
export function countersAt (view: View, keys: QueueKeys): QueueCounters {
  const row = view.row(keys.counters)
  const counters = decodeCounters(row?.value)
  // Only compacted revisions are stale. So a busy queue does not read the floor.
  if (row !== undefined && row.modRevision > view.compacted) return counters
  const { sequence, staleUpTo } = floorAt(view)
  if (row === undefined) return { ...counters, next: sequence, head: sequence, firstId: sequence }
  return row.modRevision > staleUpTo ? counters : { ...counters, next: Math.max(counters.next, sequence) }
}
