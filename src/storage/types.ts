import type { EntryStore, StoreOp, Vault } from './entry-store.js'
import type { SegmentStore } from './segments/segment-store.js'
import type { SlotParts } from './segments/shelf.js'
import type { Configuration, Entry, InitialState, SnapshotMeta, StorageWrite } from '../raft/types.js'

export type { RangeOptions, StoreOp, StoreSnapshot, Vault } from './entry-store.js'

/** All that a node stores: its entries, and the segments with the rows of its key-value machines. They fail and close together. */
export interface OrderedStore extends EntryStore { readonly segments: SegmentStore }

/** One membership of a node in a namespace. */
export interface SlotStorage extends SlotParts { readonly store: OrderedStore }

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
