import type { LogTail } from '../../machine/types.js'

/** The sizes that a key-value state knows without a read. */
export interface StateSize {
  readonly applied: number
  readonly revision: number
  readonly rows: number
  readonly history: { readonly changes: number, readonly bytes: number }
}

// Work is counted in bytes that take as long to send and store. These are estimates: see `npm run bench -- --only growth`.
const COMMAND_WORK = 1_500
/** To apply a row of a batch, beyond what it costs in a snapshot. */
const ROW_WORK = 1_000
const CHANGE_WORK = 300
/** The syncs and round trips of a snapshot, however small it is. */
const SNAPSHOT_WORK = 3_000_000
const SMALL_COMMAND_BYTES = 32

/** Returns whether a member needs longer to apply the end of the log than a new snapshot takes to build, send and install. */
export function isLogMoreWork ({ after, bytes, baseBytes }: LogTail, { applied, revision, rows, history }: StateSize): boolean {
  if (applied <= after) return false
  // An entry may have any number of commands, and each has a revision. But a recovery or restore makes the revision jump.
  const commands = Math.max(applied - after, Math.min(revision * (applied - after) / applied, bytes / SMALL_COMMAND_BYTES))
  // The size of the rows is not known. They cannot have more than the log has written, and each has at most a command's bytes on average.
  const rowBytes = baseBytes + bytes * Math.min(1, rows / commands)
  // A command may write many rows. Only the whole log is known to have written all of them.
  const applying = Math.max(commands * COMMAND_WORK, baseBytes === 0 ? rows * ROW_WORK : 0)
  return applying + bytes + baseBytes > SNAPSHOT_WORK + rowBytes + history.changes * CHANGE_WORK + history.bytes
}
