import type { ByteRange } from '../base/bytes.js'
import type { Configuration, Entry, InitialState, SnapshotMeta, StorageWrite } from '../raft/types.js'

/** One operation of an atomic batch. Keys are bytes and sort as bytes. */
export type StoreOp =
  | { readonly type: 'put', readonly key: Uint8Array, readonly value: Uint8Array }
  | { readonly type: 'del', readonly key: Uint8Array }

/** Keys to read: from `gte` (inclusive) to `lt` (exclusive). */
export interface RangeOptions {
  gte: Uint8Array
  lt: Uint8Array
  reverse?: boolean
  limit?: number
  /** Whether to leave the values out. They are then empty bytes. */
  keysOnly?: boolean
  /** Whether to pass over rows that were lost to damage, and not throw StoreCorruptError. Never use the result as an answer. */
  skipDamaged?: boolean
  signal?: AbortSignal
}

/** Converts a group's records for the store and back. With encryption at rest, it seals and opens them. */
export interface Vault {
  /**
   * Returns the operation that stores `value` under `key`. The store reads the operation's value when it accepts it, and only then is the
   * value sealed. A value that is marked with `markFreeable` may be freed then.
   */
  put: (key: Uint8Array, value: Uint8Array) => StoreOp
  /**
   * Runs `write`, which passes operations of this vault to the store's `largeBatch`. Those are sealed long before they land, so a change
   * of the key must wait for them.
   */
  duringLargeBatch: (write: () => Promise<void>) => Promise<void>
  /**
   * Returns the value that was put.
   *
   * @throws CodecError
   */
  open: (key: Uint8Array, stored: Uint8Array) => Uint8Array
}

/** State of a group's encryption at rest on this node. */
export interface AtRest {
  /** Id of the key that new records are sealed with; undefined without encryption. */
  readonly key?: string | undefined
  /**
   * Ids of all keys that are needed to read the namespace's data on this node, including data of earlier memberships. There is more than
   * one, or `plain` is true, while older data is being encrypted again.
   */
  readonly needs: readonly string[]
  /** Whether unencrypted records may be left from before encryption was turned on. */
  readonly plain: boolean
  /** Bytes that this process has encrypted again. */
  readonly rewritten: number
  /** Why encrypting older data again has stopped. The next start tries again. */
  readonly failure?: string | undefined
}

/** Some ranges of the store, which later writes don't change. Close it, or LevelDB keeps the files of that moment for ever. */
export interface StoreSnapshot {
  /** Returns the pages of one of the ranges that the snapshot was made for. Each can be read once. */
  range: (range: ByteRange) => AsyncIterable<Array<[Uint8Array, Uint8Array]>>
  close: () => Promise<void>
}

/**
 * An ordered store: LevelDB on a node, a simulated one in tests. Batches are atomic, and those of one group land in the order of the calls.
 * If a write or sync fails, `failure` is set for ever, and every later call throws StorePoisonedError. Only after the loss of the directory
 * do reads go on.
 */
export interface OrderedStore {
  /** The store may free values that are marked with `markFreeable`. */
  batch: (ops: readonly StoreOp[], options: { sync: boolean }) => Promise<void>
  /**
   * Like `batch`, for many operations. It takes them in parts and waits for `pause` in between, so that this thread can do other work. The
   * batch is as atomic as any other, and lands like one that was passed to `batch` after the last pause. Pass operations of a vault only
   * within its `duringLargeBatch`. The store owns the values from then on, and may free them.
   */
  largeBatch: (ops: Iterable<StoreOp>, options: { sync: boolean, pause: () => Promise<void> }) => Promise<void>
  /**
   * Changes values, after all earlier batches have landed. The store calls `change` with each value as those batches have left it, and
   * writes the result before any later batch. Keys without a value are skipped. If `change` returns undefined, the value stays as it is. If
   * it throws, nothing is changed, and the caller gets the error.
   */
  rewrite: (
    keys: readonly Uint8Array[], change: (key: Uint8Array, value: Uint8Array) => Uint8Array | undefined, options: { sync: boolean }
  ) => Promise<void>
  get: (key: Uint8Array) => Promise<Uint8Array | undefined>
  /**
   * Reads a value synchronously. It is for state machines, which cannot continue without the value, and values that are most likely in
   * memory.
   */
  getNow: (key: Uint8Array) => Uint8Array | undefined
  /**
   * Returns pages of [key, value] in key order, or in reverse. The size of a page is limited. All pages show the store as it was when the
   * first one was asked for.
   */
  range: (options: RangeOptions) => AsyncIterable<Array<[Uint8Array, Uint8Array]>>
  /**
   * Reads a range in advance, so that scans of its parts are cheap until the returned function is called. A large range is not kept. Writes
   * are seen as without this.
   */
  preload: (range: ByteRange) => Promise<() => void>
  snapshot: (ranges: readonly ByteRange[]) => StoreSnapshot
  /**
   * Removes from the disk every value of the range that was replaced or deleted before the call. Waits until the open ranges and snapshots
   * are closed, because they may still read such values.
   */
  compact: (range: ByteRange, options: { signal: AbortSignal }) => Promise<void>
  /** Makes a range readable again that had lost rows to damage. Call it when all other rows of the range are deleted. */
  forgetDamage?: (range: ByteRange) => Promise<void>
  /** Whether the start has found a sign of damage that may have hidden rows. Each namespace is then scrubbed whole before it serves. */
  readonly isSuspect?: boolean
  /** The error of the write or sync that failed, or undefined. */
  readonly failure: Error | undefined
  /** Calls `listener` when a write or sync fails. This happens at most once. */
  onFailure: (listener: (error: Error) => void) => void
  close: () => Promise<void>
}

/** Identity of a group on this node. It never changes while the node is a member. */
export interface GroupIdentity {
  /** 32 bytes, chosen when the group was formed. */
  readonly clusterId: Uint8Array
  /** 16 hex digits, made when this node's storage for the group was created. A wiped disk gets a new one. */
  readonly incarnation: string
}

/** Data of a membership that has ended. This node keeps it for people to look at. */
export interface SetAside {
  /** Cluster id in hex digits. */
  readonly clusterId: string
  readonly incarnation: string
  /** When the membership ended, by this node's clock, in milliseconds since 1970. */
  readonly at: number
  /** Why the membership ended, for people. Never encrypted, even with encryption at rest. */
  readonly reason: string
}

/** Describes a snapshot: what it contains, and the number, size and digest of its chunks. */
export interface SnapshotManifest {
  readonly meta: SnapshotMeta
  /** 16 random hex digits. A transfer resumes only within the same snapshot. */
  readonly id: string
  readonly chunks: number
  /** Size of all chunks as they are stored, compressed. */
  readonly storedBytes: number
  /** Size of the snapshot before compression. */
  readonly bytes: number
  /** SHA-256 over the chunk hashes, in order. */
  readonly digest: Uint8Array
}

/** Number of cells in a key-value state, and the sum of their hashes. */
export interface TallyValue { readonly count: number, readonly sum: number }

/** A chunk of a snapshot as it is stored and sent: compressed, with the SHA-256 hash of `data`. */
export interface SnapshotChunk {
  readonly seq: number
  readonly hash: Uint8Array
  readonly data: Uint8Array
  /** In a streamed snapshot: the estimated number of all chunks. */
  readonly total?: number | undefined
  /** Ends a streamed snapshot, with the tally of its cells. This chunk has no data, and its hash is the digest of the others. */
  readonly end?: TallyValue | undefined
}

/** Receives a snapshot from a peer. After a broken connection, it resumes at chunk `next`. A stored one also survives a restart. */
export interface SnapshotStaging {
  readonly next: number
  /** Verifies and stores a chunk. Throws MalformedFrameError if the chunk is bad or out of order, and keeps the earlier chunks. */
  write: (chunk: SnapshotChunk) => Promise<void>
  /** Verifies the number of chunks and the digest. After that, `openStaged` can read the snapshot. */
  finish: () => Promise<void>
}

/**
 * Durable state of one group on this node. Methods that take `ops` add operations to a batch that the engine writes. They do no I/O
 * themselves.
 */
export interface GroupStorage {
  readonly namespace: string
  /** Number of this membership, counted from 0. It is part of the keys of a state machine's rows; see `KeyLayout`. */
  readonly slot: number
  readonly identity: GroupIdentity | undefined
  /** The last configuration that could be read at open, if any. Use it before the first append. */
  readonly storedConfiguration: Configuration | undefined
  /** Returns the state that was found and checked at open. `applied`: the last index that the state machine has. */
  initial: (applied: number) => Promise<InitialState>
  /**
   * Creates the group's identity in one synced batch: with the genesis entry for a founder, or with an empty log for a member that joins.
   */
  create: (identity: GroupIdentity, genesis?: Entry) => Promise<void>
  /**
   * Adds the operations that make this node the founder of another group, which continues this log or begins with a snapshot. For an
   * operator who recovers a group or restores a backup. `write` must contain the hard state.
   */
  refound: (ops: StoreOp[], identity: GroupIdentity, write: Pick<StorageWrite, 'snapshot' | 'entries' | 'hardState'>) => void
  /** Adds the operations for a write of the Raft core: installed snapshot, truncation, one log record of entries, hard state. */
  append: (ops: StoreOp[], write: Partial<StorageWrite> & Pick<StorageWrite, 'entries'>) => void
  /** Returns entries from `from` on: up to `maxBytes`, and at least one. Returns none if they are compacted. */
  read: (from: number, maxBytes: number) => Promise<Entry[]>
  /** Adds the operations that delete whole log records at or below `prevIndex`. */
  compact: (ops: StoreOp[], prevIndex: number, prevTerm: number) => void
  /** Size of the log on disk, in bytes. */
  readonly logBytes: number
  /** Returns the size on disk of the entries after `index`. */
  logBytesAfter: (index: number) => number
  /** Returns the first index from which the entries up to `latest` take at most `maxBytes` on disk, and at most `latest`. */
  logTailStart: (latest: number, maxBytes: number) => number
  /** Encrypts and decrypts records. Whoever keeps own records under the group's keys must use it, too. */
  readonly vault: Vault
  /** State of encryption at rest. */
  readonly atRest: AtRest
  /** Returns a small value that the group keeps under a name (formation promise, address book …), under `<namespace>/stable/`. */
  getStable: (name: string) => Promise<Uint8Array | undefined>
  /** Adds the operation that stores a named value, or deletes it if `value` is undefined. */
  putStable: (ops: StoreOp[], name: string, value: Uint8Array | undefined) => void

  /**
   * Stores `source` as a new snapshot: compressed chunks with hashes, then the manifest. Every write is synced. Deletes the oldest
   * snapshots beyond `retain`.
   */
  saveSnapshot: (
    meta: SnapshotMeta, source: AsyncIterable<Uint8Array>, options: { retain: number, signal?: AbortSignal }
  ) => Promise<SnapshotManifest>
  /**
   * Stores a checkpoint, synced: the index, term and configuration of a snapshot, without the state. This is enough to compact the log of a
   * state machine that is in the store itself. Deletes older snapshots, unless they are held or have at least index `keepFrom`.
   */
  saveCheckpoint: (meta: SnapshotMeta, options: { keepFrom: number }) => Promise<void>
  /**
   * Adds the operation that stores the checkpoint of a streamed snapshot. It must be in the batch that installs the snapshot. Call the
   * returned function when that batch is durable.
   */
  putCheckpoint: (ops: StoreOp[], meta: SnapshotMeta) => () => void
  /** The newest snapshot or checkpoint. The log may be compacted up to its index. */
  readonly base: SnapshotMeta | undefined
  /** Returns the complete snapshots, newest first. */
  snapshots: () => SnapshotManifest[]
  /** Keeps a snapshot although newer ones arrive, until the returned function is called. */
  holdSnapshot: (manifest: SnapshotManifest) => () => void
  /** Returns chunks as they are stored, from `from` on, for a transfer. Throws UnavailableError if the snapshot is removed meanwhile. */
  chunks: (manifest: SnapshotManifest, from: number) => AsyncIterable<SnapshotChunk>
  /** Returns the original bytes, decompressed and verified, for a restore. */
  openSnapshot: (manifest: SnapshotManifest) => AsyncIterable<Uint8Array>
  /** Begins to receive the snapshot of this manifest, or resumes. Discards any other that was being received. */
  stage: (manifest: SnapshotManifest) => Promise<SnapshotStaging>
  /** Like `openSnapshot`, for a snapshot that was received completely and is not promoted yet. */
  openStaged: (manifest: SnapshotManifest) => AsyncIterable<Uint8Array>
  /**
   * Adds the operations that make the staged snapshot one of `snapshots()`. They must be in the batch that installs it. Call the returned
   * function when that batch is durable.
   */
  promoteStaged: (ops: StoreOp[], manifest: SnapshotManifest) => () => void
  /** Index of the snapshot that is being received, also if its transfer broke off before a restart. */
  readonly stagedIndex: number | undefined
  /** Deletes the snapshot that is being received, if any. */
  discardStaged: () => Promise<void>
  /**
   * Ends this node's membership, and keeps its data under other keys. It takes one synced batch of a few small records. The data of the
   * newest two memberships that have any is kept.
   *
   * This object must not be used afterwards: close it and open the storage again. The new storage is empty. With `rejoin`, it has a new
   * incarnation in the group of that cluster id.
   */
  setAside: (options: { reason: string, at: number, rejoin?: Uint8Array }) => Promise<void>
  /** Whether this membership has got neither a log entry nor a snapshot. */
  readonly isEmpty: boolean
  /**
   * Ends a membership that is empty, and keeps nothing of it, so that it takes no slot from data that was set aside. If the membership
   * before it was in the group `rejoin`, and its data is kept, that one goes on. Otherwise a new one begins in that group.
   *
   * This closes the storage: open it again.
   */
  abandon: (rejoin: Uint8Array) => Promise<void>
  /**
   * Ends the encryption of a storage that has nothing but the value `name`, so that any key opens it next. `value` replaces that one, and
   * undefined deletes it. Any other storage stays as it is.
   *
   * This closes the storage: open it again.
   */
  unseal: (name: string, value: Uint8Array | undefined) => Promise<void>
  /** Data of earlier memberships, newest first. */
  readonly setAsideData: readonly SetAside[]
  /** Deletes the data of one earlier membership, or of all. */
  dropSetAside: (incarnation?: string) => Promise<void>
  /** Stops all background work, and resolves when it has ended. */
  close: () => Promise<void>
}

/** The part of a group's storage that reads its snapshots as they are stored. */
export type SnapshotStorage = Pick<GroupStorage, 'chunks' | 'holdSnapshot' | 'snapshots'>
