/** The types of nodes, their handles and the recipes. `raftmesh` and `raftmesh/spawn` both export them. */
export type * from './api/api.js'
export type { EntryFormat, ParseEntriesOptions } from './recipes/import/parse-entries.js'
export type { EntryToImport, ImportedEntry, ImportOptions } from './recipes/import/import-entries.js'
export type { NamedBarrier } from './recipes/lock/barrier.js'
// These get longer names, because other exported types are also called HistoryOptions and UpdateOptions.
export type {
  TriggerOptions as CronTriggerOptions,
  AddOptions as CronAddOptions, CronApi, Delivery, HistoryOptions as CronHistoryOptions, Job, JobOptions, Missed, NewJob, Overlap, Retries,
  RemovableOptions, Run, RunContext, RunHandler, RunOptions, RunState, Schedule, Skip, SkipReason, Subscription,
  UpdateOptions as CronUpdateOptions
} from './recipes/cron/types.js'
export type { DoubleBarrier } from './recipes/lock/double-barrier.js'
export type * from './recipes/json-types.js'
export type { Election, Leader, Leadership } from './recipes/lock/election.js'
export type { Lock, LockOptions } from './recipes/lock/lock.js'
export type { Held } from './recipes/lock/ticket.js'
export type {
  Config, ConfigChange, ConfigDeleteOptions, ConfigEntry, ConfigEvent, ConfigList, ConfigOptions, ConfigVersion, ConfigWatchOptions,
  ConfigWriteOptions, ConfigWritten, UpdateOptions as ConfigUpdateOptions
} from './recipes/config/config.js'
export type { ConfigMetadata } from './recipes/config/config-rows.js'
export type { EventLog, EventLogOptions, EventReadOptions, FollowOptions } from './recipes/event-log/event-log.js'
export type { Listening, LogEvent, LogMessage } from './recipes/event-log/event-log-listening.js'
export type { Permit, Semaphore } from './recipes/lock/semaphore.js'
export type {
  ConsumeOptions, DeadLetters, PeekOptions, PopOptions, Pushed, PushOptions, Queue, QueueEntry, QueueItem, QueueSettings,
  ReleaseOptions, TakenItems, FailOptions, ItemOptions, NewItem, PurgeOptions, QueueCounts, QueueEntryDetails, QueueFailure, QueueLimits,
  QueueState, RetryOptions
} from './recipes/queue/queue.js'
export type {
  AckOptions, ChangeItemOptions, FinishedItems, GetItemOptions, ItemName, KeepSetting, ListFinishedOptions, QueueItemStatus
} from './recipes/queue/queue.js'
export type { DropReason } from './kv/commands/kv-types.js'
export type { QueueOperation } from './recipes/key-value.js'
export type { CommandSession, CommandTarget, SessionCommandOptions } from './recipes/command-session.js'
export type { Recipes } from './recipes/recipes.js'
export type { TurnOptions } from './recipes/lock/turns.js'
export type { LatencyStats } from './engine/loop/apply-latency.js'
export type { AbortOptions } from './base/async/signals.js'
export type { Configuration, MemberId, SnapshotMeta } from './raft/types.js'
export type { CommandServerStats, LinkStats } from './wire/index.js'
export type { LinkCounters } from './wire/link/link-stats.js'
export type { EncryptionKey, KeyRingInit, Secret } from './crypto/index.js'
export type { Outcome } from './errors.js'
export type { AtRest, SetAside } from './storage/index.js'
