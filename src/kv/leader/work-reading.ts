import type { LockReading } from './lock-monitor.js'
import type { QueueReading } from './queue-monitor.js'
import type { JobReading } from '../../recipes/cron/job-states.js'

/** The queues, cron jobs and locks of a namespace, for its metrics. */
export interface WorkReading {
  readonly queues: readonly QueueReading[], readonly jobs: readonly JobReading[], readonly locks?: readonly LockReading[] | undefined
}
