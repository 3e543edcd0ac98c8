/**
 * A restored or recovered group counts the time since its state was taken as a downtime. The founder relates the stored clock to the time
 * of day, as a member does in its note: see kv/leader/downtime.ts. A tick in the log has the time until the founding, and the note adds
 * the time until the first start.
 */
import { encodeKvCommand, MAX_TIME } from '../../kv/index.js'
import { lookAgainIn } from '../../kv/leader/due-watcher.js'
import { decodeClock } from '../../kv/rules/clock.js'
import { putClockOrigin } from './clock-origin.js'
import type { Founding } from './restored-group.js'
import type { OpenedBackup } from '../../backup/backup-file.js'
import type { Stamp } from '../../kv/commands/kv-types.js'
import type { KvRow } from '../../kv/index.js'
import type { Entry } from '../../raft/types.js'
import type { GroupStorage, StoreOp } from '../../storage/index.js'

/** The last known time of the replicated clock, and the leader's time of day at that moment. Rows of early releases lack the latter. */
export type LastTime = Pick<Stamp, 'now'> & { readonly wall?: number | undefined }

/** Reads the row of the stored time. */
export const lastTimeIn = (row: KvRow): LastTime => ({ now: decodeClock(row.value).now, wall: row.modTime })

/** Returns when the state of a backup was taken, in ms since 1970. Data may have been set aside long after its last entry. */
export function takenAtOf ({ header, manifest }: Pick<OpenedBackup, 'header' | 'manifest'>): number {
  return header.setAside === undefined ? Date.parse(header.createdAt) : manifest.time
}

/** Entries of early releases have the time 0. */
const counts = ({ countTime }: Pick<Founding, 'countTime'>, takenAt: number): boolean => countTime !== false && takenAt > 0

/** Returns the time that a founding counts for a state from `takenAt`, in ms. A clock that is behind counts none. */
export function countedMs (founding: Pick<Founding, 'countTime' | 'now'>, takenAt: number): number {
  return counts(founding, takenAt) ? Math.max(0, Math.floor(founding.now - takenAt)) : 0
}

/** The tick that counts the time, and the write of the founder's note. Call `putNote` after `refound`. */
export interface TimeCount { readonly entry: Entry, readonly putNote: (ops: StoreOp[], storage: GroupStorage) => void }

/** Returns undefined if no time is counted, also because the namespace has never used its clock. */
export function countTime (
  founding: Founding, last: LastTime | undefined, takenAt: number, at: Pick<Entry, 'index' | 'term' | 'time'>
): TimeCount | undefined {
  if (last === undefined || !counts(founding, takenAt)) return undefined
  // The clock had run on since it was stored. While anything is due, that is a minute at most, whatever the leader's time of day says.
  const storedAt = Math.min(Math.max(last.wall ?? takenAt, takenAt - lookAgainIn(Infinity)), takenAt)
  const wall = Math.max(0, Math.floor(founding.now))
  const stamp = { now: Math.min(last.now + Math.max(0, wall - storedAt), MAX_TIME - 1), wall, term: at.term }
  return {
    entry: { ...at, kind: 'command', data: encodeKvCommand({ type: 'stamped', stamp, command: encodeKvCommand({ type: 'tick' }) }) },
    putNote: (ops, storage) => { putClockOrigin(ops, storage, { term: at.term, date: Math.max(0, storedAt - last.now) }) }
  }
}
