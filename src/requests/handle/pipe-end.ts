import type { SendBarrier, SendRead } from './gathered-reads.js'
import type { SendWrite } from './gathered-writes.js'
import type { LoadCounters } from '../../scheduling/work-queue.js'

/** Key of an internal getter of members and clients, whose value is a {@link PipeEnd}. */
export const PIPE_END = Symbol('pipe end')

/** Calls wait for a group that is `forming`, or for its first leader, and their timeouts do not run. */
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
  /** These three send a request at once, because the application's handle has checked it and held it in its backlog. */
  readonly write: SendWrite
  readonly ask: SendRead
  readonly barrier: SendBarrier
}
