import { BackupError } from '../../errors.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** A file in a {@link Target}. */
export interface TargetFile {
  /** Relative to the target, with "/" between folders. */
  readonly path: string
  readonly bytes: number
  /** Time of the last change in ms since 1970, by the target's clock. */
  readonly modifiedAt: number
}

export interface TargetOptions extends AbortOptions {
  /** Called whenever the server or the disk shows that it still works. A slow call can then be told from one that hangs. */
  readonly onActivity?: (() => void) | undefined
}

export interface WriteOptions extends TargetOptions {
  /** The size that the file will roughly have. */
  readonly expectedBytes?: number
  /** Called before `bytes` more are written into a `folder` of this machine. If it throws, the file is removed. */
  readonly checkRoom?: ((folder: string, bytes: number) => Promise<void>) | undefined
  /** Reads the written file. If it throws, the file is not listed, and is removed at once or as a leftover. */
  readonly check?: (written: AsyncIterable<Uint8Array>) => Promise<void>
}

/** A directory or bucket that holds files. It knows nothing of backups. Its own failures are BackupStoreErrors. */
export interface Target {
  /** Returns the full path or URL of a file, or of the target for an empty path. It never contains credentials. */
  locate: (path: string) => string
  /** Returns the complete files whose path begins with `prefix`, in any order. */
  list: (prefix: string, options: TargetOptions) => Promise<TargetFile[]>
  /** @throws BackupError if the file does not exist */
  read: (path: string, options: TargetOptions) => AsyncIterable<Uint8Array>
  /** Writes a file, which is listed only when it is complete, durable and checked. A bucket keeps a file that it has already. */
  write: (path: string, pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, options: WriteOptions) => Promise<void>
  /** Removes a file. A missing one is no error. */
  remove: (path: string, options: TargetOptions) => Promise<void>
  /** Removes the leftovers of writes under `prefix` that have shown no progress for a day. */
  removeLeftovers: (prefix: string, options: TargetOptions) => Promise<void>
}

/** A write without progress for this long has no writer any more. */
const ABANDONED_MS = 24 * 60 * 60 * 1_000

/** Returns the files that are unchanged for too long, both by this clock and by the target's, which its newest file shows. */
export function unchangedForLong (files: readonly TargetFile[]): TargetFile[] {
  const now = Math.min(Date.now(), files.reduce((latest, { modifiedAt }) => Math.max(latest, modifiedAt), 0))
  return files.filter(({ modifiedAt }) => now - modifiedAt > ABANDONED_MS)
}

/** The error for a file that is not in its target. */
export const missingFile = (location: string): BackupError => new BackupError(`${location} does not exist: list the backups again`)
