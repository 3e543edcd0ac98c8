import './base/polyfill.js'

export { createNode } from './node/service/create-node.js'
export { raft } from './node/service/raft-service.js'
export { presets } from './api/presets.js'
export type * from './api/api.js'
export { ExactlyOnce } from './machine/exactly-once.js'
export type { ExactlyOnceOptions } from './machine/exactly-once.js'
export type { Command, StateMachine } from './machine/types.js'
export { importEntries } from './recipes/import/import-entries.js'
export { parseEntries } from './recipes/import/parse-entries.js'
export type { EntryFormat, ParseEntriesOptions } from './recipes/import/parse-entries.js'
export type { EntryToImport, ImportedEntry, ImportOptions } from './recipes/import/import-entries.js'
export { openCommandSession } from './recipes/command-session.js'
export type { NamedBarrier } from './recipes/lock/barrier.js'
// These get longer names, because other exported types are also called HistoryOptions and UpdateOptions.
export type {
  AddOptions as CronAddOptions, CronApi, Delivery, HistoryOptions as CronHistoryOptions, Job, JobOptions, Missed, NewJob, Overlap, Retries,
  RemovableOptions, Run, RunContext, RunHandler, RunOptions, RunState, Schedule, Skip, SkipReason, Subscription,
  UpdateOptions as CronUpdateOptions
} from './recipes/cron/types.js'
export type { DoubleBarrier } from './recipes/lock/double-barrier.js'
export type * from './recipes/json-types.js'
export { InvalidValueError } from './errors.js'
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
  ConsumeOptions, DeadLetters, PeekOptions, PopOptions, Pushed, PushOptions, Queue, QueueEntry, QueueItem, QueueLength, QueueSettings,
  ReleaseOptions, TakenItems, FailOptions, ItemOptions, NewItem, PurgeOptions, QueueCounts, QueueEntryDetails, QueueFailure, QueueLimits,
  QueueState, RetryOptions
} from './recipes/queue/queue.js'
export type {
  AckOptions, FinishedItems, GetItemOptions, ItemName, KeepSetting, ListFinishedOptions, QueueItemStatus
} from './recipes/queue/queue.js'
export type { DropReason } from './machine/kv/commands/kv-types.js'
export { FinalError } from './recipes/queue/queue.js'
export type { QueueOperation } from './recipes/key-value.js'
export type { CommandSession, CommandTarget, SessionCommandOptions } from './recipes/command-session.js'
export type { Recipes } from './recipes/recipes.js'
export type { TurnOptions } from './recipes/lock/turns.js'
export type { LatencyStats } from './engine/loop/apply-latency.js'
export type { Clock, Timer } from './base/async/clock.js'
export type { AbortOptions } from './base/async/signals.js'
export type { Configuration, MemberId, SnapshotMeta } from './raft/types.js'
export { openNodeStore } from './storage/index.js'
export type { AtRest, NodeStore, NodeStoreOptions, SetAside } from './storage/index.js'
export type { EntryPoint } from './formation/index.js'
export type { RaftComponents } from './net/peers/raft-components.js'
export type { CommandServerStats, LinkStats } from './wire/index.js'
export type { LinkCounters } from './wire/link/link-stats.js'
export { migrateNode, migrationReport } from './offline/migrate.js'
export type {
  MachineKind, Migrated, MigrateOptions, MigrationProgress, MigrationReport, MigrationReportOptions, NamespaceMigration, OldGroup
} from './offline/migrate.js'
export { restoreGroup } from './offline/restore.js'
export type { Restored, RestoreOptions } from './offline/restore.js'
export { openBackups } from './offline/stored-backups.js'
export type { Backups, OpenBackupsOptions } from './offline/stored-backups.js'
export type {
  BackupChoice, BackupKeep, BackupProgress, BackupProgressOptions, BackupSelection,
  BackupStanding, BackupStoreOptions, ListedBackup, StoredBackup
} from './backup/store/index.js'
export type { BackupName } from './backup/store/layout.js'
export type { BackupHeader } from './backup/backup-file.js'
export {
  BackupError, BootstrapError, BusyError, ClosedError, ForeignClusterError, FormationError, GroupFailedError, InvalidArgumentError,
  InvalidNamespaceError, MalformedFrameError, MembershipError, NoLeaderError, NotAuthorizedError, NotLeaderError, ProtocolVersionError,
  RaftMeshError, RemovedError, StoreCorruptError, StoreIdentityError, StoreInUseError, StorePoisonedError, TooLargeError, UnavailableError,
  UnknownNamespaceError, UnknownOutcomeError
} from './errors.js'
export { NamespaceDeletedError } from './errors.js'
export {
  CompactedError, ConflictError, EncryptionKeyError, LeaseLostError, LeaseNotFoundError, LockLostError, NoResultError, NotFoundError,
  SessionExpiredError
} from './errors.js'
export { generateEncryptionKey, KeyRing } from './crypto/index.js'
export type { EncryptionKey, KeyRingInit, Secret } from './crypto/index.js'
export { DiskFullError, StoreIOError, StorePermissionError, TooManyOpenFilesError } from './errors.js'
export { BackupStoreError, QuotaExceededError } from './errors.js'
export type { Outcome } from './errors.js'
export * from './deprecated.js'
