import type { NamedBarrier } from './lock/barrier.js'
import type { Config, ConfigOptions } from './config/config.js'
import type { CronApi } from './cron/types.js'
import type { DoubleBarrier } from './lock/double-barrier.js'
import type { Election } from './lock/election.js'
import type { EventLog, EventLogOptions } from './event-log/event-log.js'
import type { JsonView, StandardSchema } from './json-types.js'
import type { Lock, LockOptions } from './lock/lock.js'
import type { Queue } from './queue/queue.js'
import type { Semaphore } from './lock/semaphore.js'
import type { LeaseOptions } from './key-value.js'

/** Recipes for coordination between processes, on members and clients alike. */
export interface Recipes {
  /**
   * Waits for its turn and acquires the lock. It is held until it is released or disposed of, or until its lease is lost. Watch its
   * `signal`, and send its `token` with every write to another system.
   */
  lock: (name: string, options?: LockOptions) => Promise<Lock>
  /** Acquires the lock if nobody holds it or waits for it. Otherwise resolves with undefined. */
  tryLock: (name: string, options?: LeaseOptions) => Promise<Lock | undefined>
  /** A lock for up to `permits` holders at a time. All concurrent users must pass the same number. */
  semaphore: (name: string, permits: number) => Semaphore
  /** Elects a leader among your processes, independent of the group's Raft leader. */
  election: (name: string) => Election
  /**
   * A gate that one process closes and opens, and others wait at. Unrelated to `barrier()`, which waits until local state is up to date.
   */
  namedBarrier: (name: string) => NamedBarrier
  /** Makes `count` participants start together and finish together. */
  doubleBarrier: (name: string, count: number) => DoubleBarrier
  /** A first-in, first-out queue. Each item is handed to one consumer at a time, until one acknowledges it. */
  queue: (name: string) => Queue
  /** Versioned configuration: a change must name the version that it replaces. */
  config: (project: string, options?: ConfigOptions) => Config
  /** A log of events that all readers see in the same order, and of messages that only current listeners get. */
  eventLog: (name: string, options?: EventLogOptions) => EventLog
  /**
   * Returns a view of this handle in which values are JSON. With a schema, every value that is written or read is checked, and the types
   * come from the schema. Without one, `T` is not checked at run time.
   */
  json: <T = unknown, Input = T>(schema?: StandardSchema<Input, T>) => JsonView<T, Input>
  /** Scheduled jobs. */
  readonly cron: CronApi
}
