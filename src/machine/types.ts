import type { Jump } from '../kv/commands/jumps.js'
import type { Share } from '../scheduling/scheduler.js'
import type { Entry, SnapshotMeta } from '../raft/types.js'
import type { KvChange, KvRow, QuotaRecord } from '../kv/commands/kv-types.js'
import type { StoreOp, TallyValue } from '../storage/types.js'

/** A committed command, as a state machine gets it. */
export interface Command {
  /** Position of the command in the log. */
  readonly index: number
  /** Term of the leader that appended the command. */
  readonly term: number
  /**
   * Time in milliseconds at which the leader proposed the command, by its own clock. Never less than that of the previous command. This is
   * the only clock that `apply` may use.
   */
  readonly time: number
  /** The bytes that were passed to `apply`. They are the machine's own copy. */
  readonly data: Uint8Array
  /** Version of the state machine that was in force at `index`, also in a replay. Apply its rules. raftmesh always sets it. */
  readonly version?: number | undefined
}

/** The argument of `snapshot`, if `join` has the option `machineVersion`. */
export interface SnapshotContext {
  /** The version that is in force. Write the form of this version, because a program that knows no higher one may restore it. */
  readonly version: number
}

/**
 * A program's own state machine. Every member applies the same commands in the same order, so `apply` must be deterministic: no clock but
 * `command.time`, no randomness, and no results of I/O. If `apply` throws, the group stops on this node, because a skipped command would
 * make its state differ from the others'.
 */
export interface StateMachine {
  /** True on an `ExactlyOnce`. Set it on a machine of your own only if that passes its commands and snapshots to one. */
  readonly isExactlyOnce?: boolean | undefined
  /** Applies commands. Returns one result for each, in order. A result may be empty. */
  apply: (commands: readonly Command[]) => Uint8Array[] | Promise<Uint8Array[]>
  /**
   * Returns the state after the last applied command, in pieces of any size. The engine calls it between two calls of `apply`, and awaits
   * the first piece before the next `apply`. It reads the rest while later commands are applied. So copy everything that can change before
   * the first `yield`.
   *
   * With the option `machineVersion`, it gets a {@link SnapshotContext}. The type is open, because a machine without that option may have
   * a parameter of its own.
   */
  // oxlint-disable-next-line typescript/no-explicit-any
  snapshot: (context?: any) => AsyncIterable<Uint8Array>
  /** Replaces the whole state. */
  restore: (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta) => Promise<void>
  /** Returns the index of the last command in the machine's durable state. Only for a machine that has durable state of its own. */
  appliedIndex?: (() => Promise<number>) | undefined
  /**
   * Returns to the state before the first command. This is for a node that returns as a new member, after a removal or after damage.
   * Without this method, such a node stays out until it joins again with a new machine.
   */
  reset?: (() => Promise<void>) | undefined
  /**
   * Returns a digest of the state after the last applied command, of any length. Members compare it regularly, and one that differs from a
   * majority of the voters is repaired. Equal states must have equal digests, in every version of your program. No command is applied until
   * it is returned. Without this method, the members are not compared.
   */
  digest?: (() => Uint8Array | string | Promise<Uint8Array | string>) | undefined
  close?: (() => Promise<void>) | undefined
}

/**
 * A restore that is ready but not in force. Its operations must be in the batch that installs the snapshot. After that, `commit` switches
 * to the new state.
 */
export interface PreparedRestore {
  readonly ops: readonly StoreOp[]
  commit: () => Promise<void>
  abort: () => Promise<void>
}

/** The state of a machine at one index. Call `close` when done with `source`, even if it was not read. */
export interface MachineSnapshot {
  readonly index: number
  readonly source: AsyncIterable<Uint8Array>
  readonly close: () => Promise<void>
  /** Counts the cells that `source` has returned. Only a machine in the store has it. */
  readonly tally?: TallyValue
  /** Estimates the size of the whole `source`. Only a machine in the store has it. */
  readonly estimateBytes?: () => number
}

/** `isStreamed`: whether only readers that know the group's command set get the snapshot. A stored one may go to an older client. */
export interface SnapshotOptions { readonly isStreamed?: boolean }

/** Describes a snapshot that a machine in the store reads while it arrives. */
export interface StreamedRestore {
  /** Returns the sender's tally, once the source has ended. The restore fails if its own differs. */
  readonly tally: () => TallyValue | undefined
}

/** Options of a restore. Only a machine in the store uses them. */
export interface RestoreChecks {
  readonly stream?: StreamedRestore
  /** Called before each write, with an upper limit of its size. The restore fails if this rejects. */
  readonly takeRoom?: ((bytes: number) => Promise<void>) | undefined
}

/** A state machine as the engine uses it: the built-in KV, or the adapter around a program's own {@link StateMachine}. */
export interface HostedMachine {
  /**
   * Loads the state. Returns the last index in it, and the engine replays the log from there. `latest` is the newest local snapshot, if
   * any, for a machine without durable state.
   */
  open: (latest?: { meta: SnapshotMeta, source: () => AsyncIterable<Uint8Array> }) => Promise<number>
  /**
   * Called after `open` with the group's command set at the last index in the state. The machine learns later ones from the entries and
   * snapshots that it gets. Missing for a machine whose rules do not depend on the set.
   */
  setCommandSet?: (commandSet: number) => void
  /** Like `setCommandSet`, for the version of a program's own machine. */
  setVersion?: (version: number) => void
  /**
   * Applies entries of all kinds, so that the machine knows the last index. Returns a result for each. It is empty for noop and config
   * entries.
   */
  apply: (entries: readonly Entry[]) => Uint8Array[] | Promise<Uint8Array[]>
  /** Maximum number of entries for the next `apply`, if the machine cannot pause by itself. */
  readonly pageEntries?: number
  /** Last index that is applied in memory. */
  readonly appliedIndex: number
  /** Last index that the state has after a restart. The log is never compacted beyond it. */
  readonly durableIndex: number
  /** Whether the state is in the node's store, and so never needs a local snapshot. A checkpoint is then enough to compact the log. */
  readonly isInStore?: boolean
  /** Called when the group has been quiet for a while. Drops what can be read from the store again. */
  dropCache?: () => void
  /** Writes everything that is applied to the disk. A sync is not necessary, because the store keeps the order of writes. */
  flush: () => Promise<void>
  /**
   * Called before the log up to `index` is deleted, after `flush`. Returns the last index that the machine does not need any more. Missing
   * for a machine that reads nothing from the log.
   */
  releaseLog?: (index: number) => Promise<number>
  /** Returns whether a new snapshot brings a member up to date faster than these entries. Missing for a machine that cannot tell. */
  isLogMoreWork?: (tail: LogTail) => boolean
  /** Returns the state at exactly the present `appliedIndex`. */
  snapshot: (options?: SnapshotOptions) => Promise<MachineSnapshot>
  /** Prepares to replace the whole state with a snapshot's. */
  prepareRestore: (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta, checks?: RestoreChecks) => Promise<PreparedRestore>
  close: () => Promise<void>
}

/** The entries after an index, with their size. `baseBytes`: size of the snapshot that a member needs before them, or 0. */
export interface LogTail { readonly after: number, readonly bytes: number, readonly baseBytes: number }

/** The keys from `from` (inclusive) to `to` (exclusive). Without `to`: to the end. */
export interface KeySpan { readonly from: Uint8Array, readonly to?: Uint8Array }

export interface RowsOptions extends KeySpan {
  readonly limit: number
  /** Maximum bytes of keys and values in a page. It has at least one row, however large. */
  readonly maxBytes?: number
  readonly reverse?: boolean
  /** Whether to leave the values out. All other fields of the rows are as always. A page also ends after many bytes of values were read. */
  readonly keysOnly?: boolean
  /** Leaves out rows. They count for no limit. */
  readonly skips?: ((row: KvRow) => boolean) | undefined
}

/** A page of rows. `more`: whether more rows follow. */
export interface RowsPage { readonly rows: KvRow[], readonly more: boolean, readonly revision: number }

export interface RowsViewOptions {
  readonly span: KeySpan
  readonly keysOnly?: boolean
  /** The view also has the rows whose keys are this prefix and a key of the span. */
  readonly companions?: Uint8Array | undefined
  readonly onClose?: () => void
}

/** A span of rows as it was at one revision. The result of a read is valid only if the view is still open afterwards. */
export interface RowsView {
  readonly revision: number
  readonly isOpen: boolean
  page: (options: RowsOptions) => Promise<RowsPage>
  /** See `KvState.rowNow`. */
  row: (key: Uint8Array) => KvRow | undefined
  /** Forgets the rows outside of a span. Returns false, and changes nothing, if the view does not have all of that span. */
  narrow: (span: KeySpan) => boolean
  close: () => void
}

/**
 * Gets every change in order, synchronously, whenever `apply` pauses or ends. So no read shows a change that it does not know. It must not
 * throw, because that would stop the group.
 */
export interface KvObserver {
  changed?: (changes: readonly KvChange[]) => void
  leases?: (
    change: { readonly granted: ReadonlyArray<{ readonly id: number, readonly ttl: number }>, readonly ended: readonly number[] }
  ) => void
  /** Called after `changed`, when the history up to this revision was deleted. */
  compacted?: (revision: number) => void
  /** Called when a namespace has got a quota, or a command set that counts its usage in another way. */
  quotaSet?: () => void
  /** Called in a namespace with a quota, when the quota or its usage has changed, and when more history is in the store. */
  resized?: () => void
  /** Called when a snapshot has replaced the whole state. Everything that the observer knew must be read again. */
  replaced?: () => void
}

/** All reads of the KV state on this member, as of everything that is applied at the call. */
export interface KvState {
  /** The last applied revision. */
  readonly revision: number
  /** The last applied log index. */
  readonly appliedIndex: number
  /** The group's command set at that index. */
  readonly commandSet: number
  /** The highest revision of the groups that this one has absorbed in merges, or 0. */
  readonly absorbedRevision: number
  /** The restores, recoveries and merges of this group, oldest first. Each use reads the store. */
  readonly jumps: readonly Jump[]
  /** The quota and its usage. Undefined if there is none. */
  readonly quota: QuotaRecord | undefined
  /** Whether the leader must propose `quota-count`. */
  readonly needsQuotaCount: boolean
  /** The last compacted revision. */
  readonly compacted: number
  row: (key: Uint8Array) => Promise<KvRow | undefined>
  /**
   * Like `row`, but at once. It costs a tenth, and blocks this thread while the store reads from the disk. A caller with many keys must let
   * other work run in between.
   */
  rowNow: (key: Uint8Array) => KvRow | undefined
  /** Returns a page of rows, all of them as of one revision. */
  rows: (options: RowsOptions) => Promise<RowsPage>
  /** Keeps a span as it is now. Close the view. It also closes if the state is replaced, or if all views need too much memory. */
  openView: (options: RowsViewOptions) => Promise<RowsView>
  /**
   * Returns the changes in a span from revision `from` on. It returns whole revisions, up to `maxBytes` and at least one. `next` is the
   * revision to continue from. If there are no changes, `next` is after the last applied revision, or after the changes that one call looks
   * through.
   *
   * @throws CompactedError if `from` is not after `compacted`
   */
  changes: (options: { span: KeySpan, from: number, maxBytes: number }) => Promise<{ changes: KvChange[], next: number }>
  /** Returns the time to live in milliseconds of all leases, by id, in the order of their ids. */
  leases: () => ReadonlyMap<number, number>
  /** Returns the client that a lease counts for. Undefined for a lease of a member, and for one that does not exist. */
  leaseOwner: (lease: number) => string | undefined
  /** Returns the peer id that the holder of a ticket's lease has named. Undefined for other leases. */
  leasePeer: (lease: number) => string | undefined
  /** Returns the number of keys that are attached to a lease. */
  leaseKeyCount: (lease: number) => number
  /** Returns the claim of the ticket or the take that a lease was granted for, in hex. */
  leaseClaim: (lease: number) => string | undefined
  /** Number of leases. */
  readonly leaseCount: number
  /** Returns the number of leases that count for a client. */
  leasesOf: (owner: string) => number
  /** Returns keys that are attached to the lease, at most `limit`. Without `share`, it waits for no turn. */
  leaseKeys: (lease: number, limit: number, share?: Share) => Promise<Uint8Array[]>
  /** Registers an observer. Returns a function that removes it. */
  observe: (observer: KvObserver) => () => void
  /**
   * `bytes`: size of the history in the store. `compactionRevision`: returns the revision up to which history must be compacted, so that
   * the rest takes at most `most` bytes.
   */
  readonly history: { readonly bytes: number, readonly compactionRevision: (most: number) => number }
}
