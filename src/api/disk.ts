import type { AbortOptions } from '../base/async/signals.js'

/** The disk of a node's data directory. Sizes are in bytes. */
export interface DiskStats {
  /**
   * - `ok`: the free space is at least the reserve, or it is not known.
   * - `short`: it is less. Groups that need this node for a majority refuse writes that take more space.
   * - `full`: it is less than a quarter of the reserve, or than the next compaction needs. This node takes no more log entries from other
   *   nodes.
   */
  readonly state: 'ok' | 'short' | 'full'
  /** Space that this user may still fill. Absent if the file system does not report it. */
  readonly freeBytes?: number | undefined
  /** Size of the file system. Absent like `freeBytes`. */
  readonly totalBytes?: number | undefined
  /** The option `diskReserve`, or its default for this disk. */
  readonly reserveBytes: number
  /** Size of the node's database, with all namespaces. It is measured about twice a minute. */
  readonly directoryBytes: number
}

/** How far a compaction is. */
export interface CompactProgress {
  /** The present phase. A compaction shrinks the `logs`, then the `journal`, and then the `tables`. The last phase runs up to 3 times. */
  readonly phase: 'logs' | 'journal' | 'tables'
  /** Number of steps of this phase that are done. */
  readonly done: number
  /** Number of all its steps. */
  readonly total: number
}

/** Options of `compact`. */
export interface CompactOptions extends AbortOptions {
  /** Called before each step, and at the end of each phase. */
  onProgress?: ((progress: CompactProgress) => void) | undefined
}

/** Result of `compact`. */
export interface Compacted {
  /** Size of the node's database before the compaction, in bytes. */
  readonly bytesBefore: number
  /** Its size afterwards. */
  readonly bytesAfter: number
  /**
   * The part of `bytesAfter` that long reads still keep on the disk, such as a backup or a snapshot for a slow member. The node frees it
   * by itself when they have ended. Absent if there is none.
   */
  readonly held?: {
    /** Size of the old files. */
    readonly bytes: number
    /** The namespaces that are being read. A read keeps the old files of all namespaces. */
    readonly namespaces: string[]
  } | undefined
}
