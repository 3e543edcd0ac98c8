import type { MeasureOptions } from './measure.js'
import type { RaftmeshTarget } from '../systems/driver.js'

export interface LockLoad extends MeasureOptions {
  /** True: each worker has its own client, and all want one lock. False: they share a client, and each has its own lock. */
  readonly contended: boolean
}

export interface JobLoad extends Omit<MeasureOptions, 'warmupMs'> {
  readonly valueBytes: number
  /** Whether each job is pushed only after the worker has become idle. */
  readonly idle?: boolean
}

/** Methods that the benchmark calls in the process that loads locks and queues. The measurements return operations per second. */
export interface RecipeMethods {
  locks: (options: LockLoad & { target: RaftmeshTarget }) => Promise<number>
  jobs: (options: JobLoad & { target: RaftmeshTarget | { system: 'bullmq', port: number } }) => Promise<number>
}
