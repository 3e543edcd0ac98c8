import './polyfill.js'

export { createNode } from './service/node/create-node.js'
export { raft } from './service/node/raft-service.js'
export { presets } from './service/api/presets.js'
export type * from './service/api/api.js'
export { ExactlyOnce } from './machine/exactly-once.js'
export type { ExactlyOnceOptions } from './machine/exactly-once.js'
export type { Command, StateMachine } from './machine/types.js'
export { importEntries } from './recipes/import-entries.js'
export { parseEntries } from './recipes/parse-entries.js'
export type { EntryFormat, ParseEntriesOptions } from './recipes/parse-entries.js'
export type { ImportedEntry, ImportOptions } from './recipes/import-entries.js'
export { openCommandSession } from './recipes/command-session.js'
export type { NamedBarrier } from './recipes/barrier.js'
// These get longer names, because other exported types are also called HistoryOptions and UpdateOptions.
export type {
  AddOptions as CronAddOptions, CronApi, Delivery, HistoryOptions as CronHistoryOptions, Job, JobOptions, Missed, NewJob, Overlap, Retries,
  Run, RunContext, RunHandler, RunOptions, RunState, Schedule, Skip, SkipReason, Subscription, UpdateOptions as CronUpdateOptions
} from './recipes/cron/types.js'
export type { DoubleBarrier } from './recipes/double-barrier.js'
export type * from './recipes/json-types.js'
export { InvalidValueError } from './errors.js'
export type { Election, Leader, Leadership } from './recipes/election.js'
export type { Lock, LockOptions } from './recipes/lock.js'
export type { Held } from './recipes/place.js'
export type {
  Config, ConfigChange, ConfigDeleteOptions, ConfigEntry, ConfigEvent, ConfigList, ConfigOptions, ConfigVersion, ConfigWatchOptions,
  ConfigWriteOptions, ConfigWritten, UpdateOptions as ConfigUpdateOptions
} from './recipes/config.js'
export type { ConfigMetadata } from './recipes/config-rows.js'
export type { EventLog, EventLogOptions, EventReadOptions, FollowOptions, LogEvent } from './recipes/event-log.js'
export type { Listening, LogMessage } from './recipes/event-log-listening.js'
export type { Permit, Semaphore } from './recipes/semaphore.js'
export type {
  ConsumeOptions, DeadLetters, PeekOptions, PopOptions, Pushed, PushOptions, Queue, QueueEntry, QueueItem, QueueLength, QueueSettings,
  ReleaseOptions, TakenItems
} from './recipes/queue.js'
export type { CommandSession, CommandTarget, SessionCommandOptions } from './recipes/command-session.js'
export type { Recipes } from './recipes/recipes.js'
export type { TurnOptions } from './recipes/turns.js'
export type { LatencyStats } from './engine/apply-latency.js'
export type { Clock, Timer } from './async/clock.js'
export type { AbortOptions } from './async/signals.js'
export type { Configuration, MemberId, SnapshotMeta } from './raft/types.js'
export { openNodeStore } from './storage/index.js'
export type { AtRest, NodeStore, NodeStoreOptions, SetAside } from './storage/index.js'
export type { EntryPoint } from './formation/index.js'
export type { RaftComponents } from './service/peers/node-context.js'
export type { CommandServerStats, LinkStats } from './wire/index.js'
export type { LinkCounters } from './wire/link/link-stats.js'
export { migrateNode, migrationReport } from './offline/migrate.js'
export type {
  MachineKind, Migrated, MigrateOptions, MigrationProgress, MigrationReport, MigrationReportOptions, NamespaceMigration, OldGroup
} from './offline/migrate.js'
export { restoreGroup } from './offline/restore.js'
export type { Restored, RestoreOptions } from './offline/restore.js'
export type { BackupHeader } from './backup/backup-file.js'
export {
  BackupError, BootstrapError, BusyError, ClosedError, ForeignClusterError, FormationError, GroupFailedError, InvalidArgumentError,
  InvalidNamespaceError, MalformedFrameError, MembershipError, NoLeaderError, NotAuthorizedError, NotLeaderError, ProtocolVersionError,
  RaftMeshError, RemovedError, StoreCorruptError, StoreIdentityError, StoreInUseError, StorePoisonedError, TooLargeError, UnavailableError,
  UnknownNamespaceError, UnknownOutcomeError
} from './errors.js'
export {
  CompactedError, ConflictError, EncryptionKeyError, LeaseLostError, LeaseNotFoundError, LockLostError, NotFoundError, SessionExpiredError
} from './errors.js'
export { generateEncryptionKey, KeyRing } from './keys/index.js'
export type { EncryptionKey, KeyRingInit, Secret } from './keys/index.js'
export { DiskFullError, StoreIOError, StorePermissionError, TooManyOpenFilesError } from './errors.js'
export type { Outcome } from './errors.js'
export * from './deprecated.js'
