/** All types of the public API. */
export type * from './backup.js'
export type * from './client.js'
export type * from './cluster.js'
export type * from './deletion.js'
export type * from './disk.js'
export type * from './http.js'
export type * from './join-options.js'
export type * from './logger.js'
export type * from './membership.js'
export type * from './node.js'
export type * from './policy.js'
export type * from './pool.js'
export type * from './pool-restore.js'
export type * from './quota.js'
export type * from './stats.js'
export type * from './verification.js'
export type { BackupKeep } from '../backup/store/index.js'
export type { Duration, Size } from '../base/values.js'
// All of its types except those that only recipes need.
export type {
  BatchOperation, Changes, Comparison, Complete, Condition, Consistency, Deleted, DeleteOptions, DeleteRangeOptions, Incremented,
  IncrementOptions, Key, KeyRange, Removable,
  KeysOptions, KeyValue, Lease, LeaseOperations, LeaseOptions, LeaseStatus, LiveEvent, LiveSubscription, Page, ReadOptions, ReadResult,
  ReadRowOptions, Row, ScanOptions, SetOptions, Touched, Txn, TxnOperation, TxnOperationResult, TxnResult, Value, Watch, WatchEvent,
  WatchOptions, WriteOptions, Written
} from '../recipes/key-value.js'
export type { BytesMirror, Mirror, MirrorOptions } from '../recipes/mirror-types.js'
export type { Session, SessionOptions } from '../recipes/session.js'
