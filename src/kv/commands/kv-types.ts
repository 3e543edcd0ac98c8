import type { Work } from '../../scheduling/steps.js'
import type { ItemTable } from './queue-codec.js'
import type { DeadRules, StoredKeep, StoredLimits, StoredSettings } from './queue-options.js'

/**
 * The types of the key-value machine: its commands, results and changes. Every member must always read a command the same way, and change
 * the same things by it. So nothing here may ever change its meaning.
 */

/** A key with its present value. The revision counts the commands that have changed something, from 1. */
export interface KvRow {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** Revision of the write that created the key. */
  readonly createRevision: number
  /** Revision of the last write. */
  readonly modRevision: number
  /** Rises with each write. See rules/key-floors.ts for where it begins, and when it jumps. */
  readonly version: number
  /** The lease that the key is attached to, or 0. The key is deleted when that lease ends. */
  readonly lease: number
  /**
   * Time of the last write in milliseconds, by the clock of the leader at that time. Undefined if it is unknown: in results of
   * transactions, for values that were imported from another group, and for rows that an older version wrote. Two rows of a queue
   * have an earlier time: see queue-rows.ts.
   */
  readonly modTime?: number
}

/** The change of one key at one revision. */
export type KvEvent = { readonly type: 'put', readonly row: KvRow } | { readonly type: 'delete', readonly key: Uint8Array }

/** All changes of one revision, in the order of its command. Each key appears once, as the command left it. */
export interface KvChange { readonly revision: number, readonly events: readonly KvEvent[] }

/** An operation of a batch. */
export type KvOp =
  /** `ttl`: the key is deleted after this many milliseconds. A put cannot have both a lease and a ttl. */
  | { readonly type: 'put', readonly key: Uint8Array, readonly value: Uint8Array, readonly lease?: number, readonly ttl?: number }
  | { readonly type: 'delete', readonly key: Uint8Array }

/** An operation of a transaction. */
export type TxnOp = KvOp | QueueOp
  /** `withoutValue`: the row in the result has an empty value. */
  | { readonly type: 'get', readonly key: Uint8Array, readonly withoutValue?: boolean }
  /**
   * Deletes the first `limit` keys from `from` (inclusive) to `to` (exclusive; if missing, to the end). Without a limit it deletes all, but
   * is refused if they are more than {@link MAX_RANGE_DELETE}.
   */
  | { readonly type: 'delete-range', readonly from: Uint8Array, readonly to?: Uint8Array, readonly limit?: number }
  /** Adds `by` to the decimal integer in a key. `ttl` applies only if the key has neither a ttl nor a lease. */
  | {
    readonly type: 'increment', readonly key: Uint8Array, readonly by: number, readonly ttl?: number, readonly min?: number,
    readonly max?: number
  }
  /** Gives a key a new ttl, if it exists. It is refused for a key with a lease. */
  | { readonly type: 'touch', readonly key: Uint8Array, readonly ttl: number }
  /** A put with which the key keeps its lease or its expiry. */
  | { readonly type: 'replace', readonly key: Uint8Array, readonly value: Uint8Array }
  /** Reads the first `limit` rows of a range, as far as they fit into {@link MAX_TXN_READ}. */
  | { readonly type: 'scan', readonly from: Uint8Array, readonly to?: Uint8Array, readonly limit: number, readonly withoutValues?: boolean }
  /** Counts the keys of a range, up to `limit`. It has the same limits as `delete-range`. */
  | { readonly type: 'count', readonly from: Uint8Array, readonly to?: Uint8Array, readonly limit?: number }
  /** Puts the value under a new key that begins with `prefix`. See rules/appended-keys.ts. */
  /** Only merges set `ttl`. It excludes `lease`. */
  | { readonly type: 'append', readonly prefix: Uint8Array, readonly value: Uint8Array, readonly lease?: number, readonly ttl?: number }

export type CompareTarget = 'version' | 'create' | 'mod' | 'lease' | 'counter'
export type CompareRelation = '=' | '!=' | '<' | '>'
/** A comparison with the state of a key. A missing key has 0 in all its numbers. */
export type Compare =
  | { readonly target: CompareTarget, readonly key: Uint8Array, readonly relation: CompareRelation, readonly operand: number }
  | { readonly target: 'value', readonly key: Uint8Array, readonly relation: '=', readonly operand: Uint8Array }

/** Runs `then` if all comparisons hold, and `else` otherwise. */
export interface TxnCommand {
  readonly type: 'txn', readonly compare: readonly Compare[], readonly then: readonly TxnOp[], readonly else: readonly TxnOp[]
}

/** The time at which a leader has proposed a command. */
export interface Stamp {
  /** Time of the replicated clock, in milliseconds. See rules/clock.ts. */
  readonly now: number
  /** The leader's time of day, in milliseconds since 1970. It can jump both ways, so it only serves to convert a time of day. */
  readonly wall: number
  /** The leader's term. */
  readonly term: number
}

/** A command as it is in the log. */
export type KvCommand = KvOp
  | { readonly type: 'batch', readonly ops: readonly KvOp[] }
  | TxnCommand
  /** Grants a lease for `ttl` milliseconds. Its id is the command's revision. It is refused if another lease has its claim. */
  | { readonly type: 'grant', readonly ttl: number, readonly claim?: Uint8Array }
  /**
   * Ends leases in the given order, until they have more than {@link MAX_LEASE_KEYS} keys and results together, but at least one. The rest
   * stays for another revoke. Leases that don't exist are skipped. `expired`: the leader ended them because their time was over, not their
   * holder. `noted`: they expired, and the items of queues that they held keep that as a failure.
   */
  | { readonly type: 'revoke', readonly leases: readonly number[], readonly expired: boolean, readonly noted?: true }
  /** Runs `command` at the time of `stamp`. Only the leader creates this command. */
  | { readonly type: 'stamped', readonly stamp: Stamp, readonly command: Uint8Array }
  /** Handles what is due by the replicated clock. Only the leader creates this command, and stamps it. */
  | { readonly type: 'tick' }
  /** Handles what waits for `date` (ms since 1970) or an earlier one. Only the leader creates this command. */
  | { readonly type: 'date-tick', readonly date: number }
  /**
   * Handles these entries of an index, as far as they exist and are due: by `date`, or without one by the replicated clock. They are keys
   * without the prefix of the index. Only the leader creates this command.
   */
  | { readonly type: 'shared-tick', readonly date?: number, readonly entries: readonly Uint8Array[] }
  /** Compacts the history up to `revision`. */
  | { readonly type: 'compact', readonly revision: number }
  /**
   * Raises the revision of the group to `revision`, and compacts the history up to there. It never lowers either. This is for a group that
   * takes over the state of another one, whose revisions must not be used twice. With `sequences`, all queues also skip the sequences
   * below `revision`. With `absorbed` instead, the state remembers that the other group may have used all lease ids below `revision`.
   * From set 15 on, `sequences` also makes the versions of all keys jump. Without either field, new keys begin above `revision`.
   */
  | { readonly type: 'raise', readonly revision: number, readonly sequences?: true, readonly absorbed?: true }
  /** Makes the next version of each key higher than `above`. A merge begins with it. */
  | { readonly type: 'jump-versions', readonly above: number }
  /** Gives a key its next version, if it exists. It keeps its value, time, lease and expiry. */
  | { readonly type: 'rewrite', readonly key: Uint8Array }
  /**
   * Says that the commands after it need at least this version of the command set. A member with an older one stops at it, because it would
   * refuse commands that the others carry out.
   */
  | { readonly type: 'require', readonly version: number }
  /**
   * Runs `command` once. If this `sequence` of the session (a lease) was run before, returns its result again. All results below
   * `acknowledged` have arrived, and need not be kept. `secret`: the same in all commands of a session, at most {@link MAX_SESSION_SECRET}
   * bytes.
   */
  | {
    readonly type: 'session', readonly lease: number, readonly sequence: number, readonly acknowledged: number,
    readonly secret?: Uint8Array, readonly command: Uint8Array
  }
  /**
   * Imports a part of another group's state: if the comparisons of `txn` hold, runs its operations and the pushes, either all or none. The
   * result counts the imported parts: 1 or 0. Queues remember the `ids` as if items with them had been pushed and finished, and
   * skip the `sequences`. A command has at most one of these two lists.
   */
  | {
    readonly type: 'import', readonly txn: TxnCommand, readonly pushes: readonly QueuePush[], readonly ids?: readonly QueueId[],
    readonly sequences?: readonly UsedSequences[]
  }
  /**
   * Runs `command` for a client. A lease that it grants counts for `owner`, and {@link OWNER_SHARE} limits the leases of an owner. Only the
   * leader creates this command, because a client could name any owner.
   */
  | { readonly type: 'owned', readonly owner: string, readonly command: Uint8Array }
  | WaitQueueCommand
  | QuotaCommand
  | QueueCommand

/** The limits of a quota. One that is missing does not apply. */
export interface QuotaLimits { readonly bytes?: number | undefined, readonly keys?: number | undefined }

/** The quota of a namespace and its usage, as they are stored. */
export interface QuotaRecord {
  readonly limits: QuotaLimits
  /** Size of the keys and values of the rows that are counted. */
  readonly bytes: number
  /** Number of these rows, without the timelines of items below `timelinesFrom`. */
  readonly keys: number
  /** Size of the results that sessions keep, for sessions that were opened after `since`. */
  readonly results: number
  /** The revision at which the quota was first set. Rows that were written later are counted at once. */
  readonly since: number
  /** Older rows from this key on are not counted yet. Undefined when all are. */
  readonly cursor: Uint8Array | undefined
  /** Timelines from this key on count as keys. It is empty before command set 11, and undefined when no timeline counts. */
  readonly timelinesFrom: Uint8Array | undefined
}

/** The limit that a command would have exceeded. `needed`: what it would have added to `used`. */
export interface QuotaExcess { readonly unit: 'bytes' | 'keys', readonly limit: number, readonly used: number, readonly needed: number }

/** A command of the quota. It takes no revision. See rules/quota.ts. */
export type QuotaCommand =
  /** Replaces the limits. Without any, it removes the quota. */
  | { readonly type: 'quota-set', readonly limits: QuotaLimits }
  /** Counts up to `limit` of the rows that are older than the quota. Only the leader creates this command. */
  | { readonly type: 'quota-count', readonly limit: number }

/** A command of a wait queue ("line" in types and errors). `claim`: 16 random bytes that name one ticket. See rules/wait-queue.ts. */
export type WaitQueueCommand =
  /**
   * Grants a lease for `ttl` milliseconds, and attaches a ticket to it: the key `prefix` and the lease's id, with `value`. If a lease has
   * this claim already, it changes nothing. The result is that of a transaction with gets: the ticket, then those ahead of it. `succeeded`
   * says that these are all. Values are empty, except for those ahead with `withValues`. `peer` is what the sender calls itself, or empty.
   *
   * A `uniform` join changes nothing if one of the first tickets has another value. The first get then has no row, and the second
   * has that ticket. If it is also `brief`, it looks at only a few tickets.
   */
  | {
    readonly type: 'line-join', readonly claim: Uint8Array, readonly ttl: number, readonly withValues: boolean, readonly peer: string,
    readonly prefix: Uint8Array, readonly value: Uint8Array, readonly uniform?: true, readonly brief?: true
  }
  /** Ends the lease with this claim, if there is one. A new lease without keys keeps the claim for `ttl`, so a delayed join is refused. */
  | { readonly type: 'line-cancel', readonly claim: Uint8Array, readonly ttl: number }

export type CommandOf<T extends KvCommand['type']> = Extract<KvCommand, { type: T }>
export type QueuePush = CommandOf<'queue-push'>

/** Makes a take safe to repeat. If a lease has this `claim` already, the take returns the items of that lease, and takes no others. */
export interface TakeClaim {
  readonly claim: Uint8Array
  /** An earlier copy of the take was sent, and its outcome is unknown. */
  readonly repeated: boolean
  /** The name that the consumer has given itself, or empty. */
  readonly worker: string
}

/** A command of the queue with the name `queue`. See rules/queue.ts. */
export type QueueCommand =
  | { readonly type: 'queue-push', readonly queue: string, readonly id?: Uint8Array, readonly value: Uint8Array }
  /** Takes up to `limit` items. They are attached to a new lease of `visibility` milliseconds, whose id is the revision. */
  | { readonly type: 'queue-take', readonly queue: string, readonly limit: number, readonly visibility: number, readonly taker?: TakeClaim }
  /** Ends items that are done: those of `items` that `lease` still holds, or all if `items` is empty. `result`: only for a single item. */
  | {
    readonly type: 'queue-ack', readonly queue: string, readonly lease: number, readonly items: readonly number[],
    readonly result?: ItemResult
  }
  /** Changes which finished items are kept. Missing options stay as they are. */
  | { readonly type: 'queue-keep', readonly queue: string } & Partial<StoredKeep>
  /** Changes the limit of expiries, and which dead letters are kept. Missing options stay as they are. */
  | { readonly type: 'queue-dead-rules', readonly queue: string } & Partial<DeadRules>
  /** Changes options of the setting `keep` or `keepDead`, if it has the `expected` ones. The result counts 1 if so, and 0 otherwise. */
  | {
    readonly type: 'queue-swap-keep', readonly queue: string, readonly setting: 'keep' | 'keepDead',
    readonly expected: Partial<StoredKeep>, readonly changes: Partial<StoredKeep>
  }
  /** Ends the delays of the first items whose sequences are from `from` (inclusive) to `to` (exclusive). */
  | { readonly type: 'queue-promote', readonly queue: string, readonly from: number, readonly to: number }
  /** Replaces the progress of an item that `lease` holds. */
  | {
    readonly type: 'queue-progress', readonly queue: string, readonly lease: number, readonly sequence: number, readonly value: Uint8Array
  }
  /** Deletes the first finished items whose positions in the order of finishing are below `to`, and counts them. */
  | { readonly type: 'queue-prune', readonly queue: string, readonly to: number }
  /** Deletes one finished item with its result. */
  | { readonly type: 'queue-erase', readonly queue: string, readonly sequence: number }
  /**
   * Returns items to their old positions, for the next consumer. `untried`: nobody has received them, so this attempt does not count.
   */
  | {
    readonly type: 'queue-release', readonly queue: string, readonly lease: number, readonly items: readonly number[],
    readonly untried?: boolean
    /** Time in ms for which the items wait. Undefined: none. */
    readonly delay?: number | undefined
  }
  /** Returns up to `limit` dead items to their positions in the queue, the first ones first. Returns at least one if there is any. */
  | { readonly type: 'queue-redrive', readonly queue: string, readonly limit: number }
  /** Deletes dead items. */
  | { readonly type: 'queue-discard', readonly queue: string, readonly items: readonly number[] }
  /** Changes settings. Missing ones stay as they are. */
  | { readonly type: 'queue-configure', readonly queue: string } & Partial<StoredSettings>
  /**
   * Like a release of one item, and keeps the error. `final`: the item is dead at once. Otherwise it is ready after `delay` milliseconds.
   * `age`: the milliseconds since the error was thrown. `interrupted`: the consumer had aborted the handler. In a queue with `maxExpiries`,
   * that counts as an expiry.
   */
  | {
    readonly type: 'queue-fail', readonly queue: string, readonly lease: number, readonly sequence: number, readonly final: boolean,
    readonly delay: number, readonly worker: string, readonly message: string, readonly stack?: string, readonly age?: number,
    readonly interrupted?: true
  }
  /** Changes the limits for all consumers. Missing ones stay as they are. `paused` is 0 or 1. */
  | { readonly type: 'queue-limit', readonly queue: string } & Partial<StoredLimits>
  /** Deletes the first items of a table whose sequences are from `from` (inclusive) to `to` (exclusive). */
  | { readonly type: 'queue-purge', readonly queue: string, readonly table: ItemTable, readonly from: number, readonly to: number }
  /**
   * Forgets the first ids of items below the sequence `to`, and counts them. If there are none, deletes the settings and limits, and the
   * counters of an empty queue. From set 9 on, its next sequence then raises the floor.
   */
  | { readonly type: 'queue-delete', readonly queue: string, readonly to: number }
  /** Deletes items that are ready or delayed, and forgets their ids. */
  | { readonly type: 'queue-remove', readonly queue: string, readonly items: readonly number[] }
  /** Returns dead items to their positions. */
  | { readonly type: 'queue-retry', readonly queue: string, readonly items: readonly number[] }

/** Why a result was not stored: its size, the quota, a short disk, or a value that cannot be encoded. */
export type DropReason = 'too-large' | 'quota' | 'disk' | 'invalid'
/** The result of a finished item, or the reason why it was dropped. */
export type ItemResult = Uint8Array | DropReason

/** An operation of a transaction on a queue. */
export type QueueOp =
  /**
   * A push. Items with a higher `priority` are taken first. The item is ready after `delay` milliseconds, or at the date `at`, in ms since
   * 1970. With a date, the delay is 0. Items with the same `key` are handled one at a time, in order. The push adds nothing while an item
   * with the same `pendingId` waits for its first take.
   */
  | {
    readonly type: 'push', readonly queue: string, readonly id?: Uint8Array, readonly value: Uint8Array, readonly priority: number,
    readonly delay: number, readonly at?: number, readonly key?: Uint8Array, readonly pendingId?: Uint8Array
  }
  /** Deletes an item that is done. The transaction is refused unless `lease` holds the item. */
  | { readonly type: 'ack', readonly queue: string, readonly lease: number, readonly sequence: number, readonly result?: ItemResult }

export type TxnOpResult =
  | { readonly type: 'push', readonly sequence: number, readonly fresh: boolean }
  | { readonly type: 'ack' }
  | { readonly type: 'put' }
  | { readonly type: 'replace' }
  | { readonly type: 'delete', readonly deleted: number }
  /** `ttl`: the ms that the key has left. Only a stamped command has it, from command set 16 on. */
  | { readonly type: 'increment', readonly value: number, readonly ttl?: number }
  | { readonly type: 'touch', readonly touched: boolean }
  | { readonly type: 'scan', readonly rows: readonly KvRow[], readonly more: boolean }
  | { readonly type: 'count', readonly count: number }
  | { readonly type: 'get', readonly row: KvRow | undefined }
  | { readonly type: 'append', readonly key: Uint8Array }

export type OpOf<T extends TxnOp['type']> = Extract<TxnOp, { type: T }>
export type OutcomeOf<T extends TxnOpResult['type']> = Extract<TxnOpResult, { type: T }> | RefusalReason

/** The id of an item that was pushed to a queue. */
export interface QueueId { readonly queue: string, readonly id: Uint8Array }

/** The sequences that a queue of another group has given out: all below `next`. */
export interface UsedSequences { readonly queue: string, readonly next: number }

/** An item that was taken. `attempts`: how often it was taken, including this time. Only a take with a claim returns the `key`. */
export interface QueueItem {
  readonly sequence: number, readonly attempts: number, readonly id?: Uint8Array, readonly key?: Uint8Array, readonly value: Uint8Array
}

/**
 * Why a command was refused. A refused command has changed nothing. The reasons are stored in results of sessions and sent to peers, as
 * numbers.
 */
export type RefusalReason =
  | 'unknown-command' | 'malformed'
  | 'no-such-lease' | 'no-such-session' | 'too-many-leases' | 'lease-full' | 'too-many-keys' | 'session-full' | 'answer-forgotten'
  | 'future-revision' | 'queue-full' | 'not-held' | 'too-large' | 'too-many-ranges' | 'too-many-own-leases'
  | 'not-a-number' | 'overflow' | 'quota-exceeded' | 'out-of-bounds' | 'held' | 'has-lease'

/** The result of a command. */
export type KvResult =
  /**
   * `revision` of the command. For a grant, it is the lease's id. A command that has changed nothing has no revision of its own, and
   * returns the last one.
   */
  | { readonly ok: true, readonly type: 'written', readonly revision: number }
  /** `count`: how many of the requested leases or items existed. */
  | { readonly ok: true, readonly type: 'counted', readonly revision: number, readonly count: number }
  | {
    readonly ok: true, readonly type: 'txn', readonly revision: number, readonly succeeded: boolean,
    readonly results: readonly TxnOpResult[]
  }
  /** `fresh` is false if the id was known. `sequence` is then that of the earlier item. */
  | { readonly ok: true, readonly type: 'pushed', readonly revision: number, readonly sequence: number, readonly fresh: boolean }
  /** `count` items were deleted or promoted. The next command goes on at the sequence `next`. */
  | { readonly ok: true, readonly type: 'purged', readonly revision: number, readonly count: number, readonly next: number }
  /** Only a take with a claim has `lease`, if an earlier copy has granted it, and `keepsResults`, if the queue has the setting `keep`. */
  | {
    readonly ok: true, readonly type: 'taken', readonly revision: number, readonly items: readonly QueueItem[], readonly lease?: number,
    readonly keepsResults?: true
  }
  /** `excess`: only for `quota-exceeded`. */
  | { readonly ok: false, readonly reason: RefusalReason, readonly excess?: QuotaExcess }

/** The result of a command that was not refused. */
export type KvAnswer = Extract<KvResult, { readonly ok: true }>

/** Constants of the machine. They must be the same on all members, or their states would differ. */
export const MAX_LEASES = 100_000
/** Number of leases that only members can get. */
export const RESERVED_LEASES = 10_000
/**
 * Limits the leases of one owner. An owner gets another lease while this many times its leases are fewer than the free leases beyond the
 * reserve. So it can have a quarter of what others have left: 22,500 if there are no others.
 */
export const OWNER_SHARE = 3
export const CLAIM_BYTES = 16
export const MAX_OWNER_BYTES = 128
export const MAX_LEASE_KEYS = 10_000
/** Maximum number of leases in one revoke command. */
export const MAX_REVOKED_LEASES = 100
/** Maximum number and bytes of the results that a session keeps. */
export const MAX_SESSION_ANSWERS = 1_024
export const MAX_SESSION_BYTES = 8 * 1024 * 1024
export const MAX_SESSION_SECRET = 32
/** Maximum number of keys that ranges can delete, read and count in one command, and of ranges in it. */
export const MAX_RANGE_DELETE = 10_000
/** Prefix of the row that reserves a key for one update. The key follows it. */
export const RESERVATION_ROWS = new TextEncoder().encode('\0reserved/')
/** Prefix of the rows of cron jobs. Transactions on them have a priority under overload. */
export const CRON_ROOT = '\0cron/'
/** {@link CRON_ROOT} as bytes. */
export const CRON_ROWS = new TextEncoder().encode(CRON_ROOT)
export const MAX_TXN_RANGES = 32
/** Maximum number of expired keys, not yet deleted, that the ranges of one command step over. */
export const MAX_SKIPPED_KEYS = 100_000
/** Maximum bytes of keys and values that one transaction can read. The first key is always read. */
export const MAX_TXN_READ = 4 * 1024 * 1024
/** Limits of a lease's time to live, in milliseconds. */
export const MIN_LEASE_TTL = 100
export const MAX_LEASE_TTL = 24 * 60 * 60 * 1_000
/** The replicated clock never gets here, and all due times are capped here. So sums of times are safe integers. */
export const MAX_TIME = 2 ** 50
export { MAX_KEY_TTL } from '../../base/size-limits.js'

/**
 * Tables other than the rows. Their keys are: the id of a lease; lease and key of an attached row; lease and sequence of a session's
 * result. They sort as bytes. The table `answer` also has the records of the quota and the floors, under the lease 0.
 */
export type RecordTable = 'lease' | 'attached' | 'answer'

/** The numbers that keep the versions and the appended keys of programs from repeating. All are 0 before command set 15. */
export interface KeyFloors {
  /** The highest version that a deleted key has had. A new key begins above it. */
  readonly deleted: number
  /** Another group may have used the versions up to here, before a restore, a recovery or a merge. Each write goes above it. */
  readonly jumped: number
  /** The highest number in an appended key that was ahead of the revision. */
  readonly appended: number
}

/**
 * The state as one command sees and changes it. Nothing waits here: if a range is not in memory, the view throws. The machine then loads
 * the range, discards the command's changes, and runs it again. So the function of a command must be pure. A long one
 * returns steps (see {@link Work}). No other command runs during its pauses, and nobody else sees its changes.
 */
export interface View {
  row: (key: Uint8Array) => KvRow | undefined
  /** Like `row`, but the key and value may be missing. That often saves a read from the store. */
  rowMetadata: (key: Uint8Array) => KvRow | undefined
  /** Returns the size of a row's value, without keeping the value in memory. Undefined if there is no such row. */
  valueBytes: (key: Uint8Array) => number | undefined
  /**
   * Returns rows in key order, from `from` (inclusive) to `to` (exclusive; if missing, to the end). With `withoutValues`, the values may be
   * missing.
   */
  rows: (range: { from: Uint8Array, to?: Uint8Array, limit: number, withoutValues?: boolean }) => KvRow[]
  putRow: (row: KvRow) => void
  deleteRow: (key: Uint8Array) => void
  record: (table: RecordTable, key: Uint8Array) => Uint8Array | undefined
  records: (
    table: RecordTable, range: { from: Uint8Array, to?: Uint8Array, limit: number }
  ) => Array<{ key: Uint8Array, value: Uint8Array }>
  putRecord: (table: RecordTable, key: Uint8Array, value: Uint8Array) => void
  deleteRecord: (table: RecordTable, key: Uint8Array) => void
  /**
   * Runs a part of a command, and undoes its changes if it is refused. So that part need not check everything before it changes anything.
   */
  attempt: (run: () => Work<KvResult>) => Work<KvResult>
  /** Whether the namespace had a quota before this command. It needs no read. */
  readonly hasQuota: boolean
  /** The floors, with the changes of this command. They need no read. */
  readonly floors: KeyFloors
  /** Growth that counts as usage, but for which the quota does not refuse this command. Rules add to it. Undefined without a quota. */
  readonly excused?: { bytes: number, keys: number }
  /** Number of all leases. */
  readonly leases: number
  /** Returns the number of leases that `owner` had before this command. */
  leasesOf: (owner: string) => number
  /** Returns the lease that had this claim before this command. */
  leaseOfClaim: (claim: string) => number | undefined
  /** The last compacted revision. */
  compacted: number
  /** The revision before this command. */
  revision: number
  /** Number of times that this command has written or deleted a row or a lease. If it is 0 in the end, the command gets no revision. */
  readonly writes: number
}

/** The fields of a command's log entry that the command may use. */
export interface CommandContext {
  /** The command's revision, if it changes something. */
  readonly revision: number
  /**
   * Time of the entry by the leader's clock, in milliseconds. Rows record it, but no command may decide anything by it. Undefined if the
   * values were written earlier, at an unknown time.
   */
  readonly time: number | undefined
  /** The client that a granted lease counts for. Undefined for members. */
  readonly owner?: string
  /** Undefined unless the leader has stamped the command: see `needsTime`. */
  readonly stamp?: Stamp
  /** Counts the expired keys that the command has met. Undefined without a stamp, and before command set 16: see rules/expiry.ts. */
  readonly expired?: { count: number }
  /** The group's command set at this position in the log. Default: the newest. */
  readonly commandSet?: number
}
