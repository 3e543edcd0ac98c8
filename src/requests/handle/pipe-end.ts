import type { ProposeOptions } from './handle.js'
import type { LoadCounters } from '../../scheduling/work-queue.js'
import type { Proposed } from '../protocol/proposed.js'
import type { Load } from '../protocol/write-load.js'

/** Key of an internal getter of members and clients, whose value is a {@link PipeEnd}. */
export const PIPE_END = Symbol('pipe end')

/** Calls wait for a group that is `forming`, or for the first leader after a restart, and their timeouts do not run. */
export type Starting = 'forming' | 'resuming'

/** The internal parts of a handle that `spawnNode` uses to serve the application's handle. */
export interface PipeEnd {
  /** Aborts when the handle is closed. */
  readonly signal: AbortSignal
  readonly requestMs: number
  readonly counters: LoadCounters
  readonly starting: Starting | undefined
  /** See `HandleContext.clusterId`. */
  readonly servingGroup: string | undefined
  readonly whyUnserved: () => string
  /** Sends a command or a bundle that the other handle has checked and gathered. */
  readonly passOn: (what: string, command: Uint8Array, load: Load, options: ProposeOptions) => Promise<Proposed>
}
