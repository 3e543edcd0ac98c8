import type { QueueReading } from './queue-monitor.js'
import type { JobReading } from '../../recipes/cron/job-states.js'

/** The queues and cron jobs of a namespace, for its metrics. */
export interface WorkReading { readonly queues: readonly QueueReading[], readonly jobs: readonly JobReading[] }

/** Names the method of a member's handle that returns its {@link WorkReading}. That is empty unless the member leads. */
export const READ_WORK = Symbol('read work')

export interface WorkSource { readonly namespace: string, readonly [READ_WORK]?: () => Promise<WorkReading> }
