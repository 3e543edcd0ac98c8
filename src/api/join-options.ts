import type { BackupOptions } from './backup.js'
import type { KeyRing, KeyRingInit, Secret } from '../crypto/index.js'
import type { StateMachine } from '../machine/types.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { PeerId } from '@libp2p/interface'
import type { Duration, Size } from '../base/values.js'

/** A set of timeouts for nodes on one machine or rack (`local`), in nearby regions (`regional`) or on several continents (`global`). */
export type Preset = 'local' | 'regional' | 'global'

/** Timeouts in ms. Each one that is missing comes from the preset. */
export interface TimeoutOptions {
  /** Time between two heartbeats of the leader. Default 150. */
  heartbeat?: Duration | undefined
  /**
   * How long a member waits for a heartbeat before it starts an election. Each wait is random, between one and two times this value. Must
   * be at least three times `heartbeat`. Default 1,500.
   */
  election?: Duration | undefined
  /** How long an operation may take before it fails. Default 10,000. */
  request?: Duration | undefined
}

/** How the first members of a namespace find each other and found the group. */
export interface BootstrapOptions {
  /** How long a node that is alone looks for others before it founds a group, in ms. Default 10,000. */
  timeout?: Duration | undefined
  /** Part of `timeout` after which nodes that have found each other found the group. Nodes that come later join it. Default 0.8. */
  threshold?: number | undefined
  /**
   * Who founds the group, if there is none yet:
   *
   * - `auto` (default): the nodes that are there after `threshold × timeout`, or this node alone after `timeout`.
   * - `expect`: exactly `expect` nodes, as soon as they have found each other and no group.
   * - `founders`: exactly the nodes in `founders`.
   * - `join`: never this node. It waits for a group.
   * - `force`: this node alone, at once. Another group of this name stays separate. Use it on one node only, to start again on purpose.
   */
  mode?: 'auto' | 'expect' | 'join' | 'force' | 'founders' | undefined
  /** Number of founders, from 1 to 9. Only for the mode `expect`. */
  expect?: number | undefined
  /** Peer ids of 1 to 9 founders. Only for the mode `founders`. */
  founders?: Array<PeerId | string> | undefined
  /**
   * Whether this node must reach a majority of itself and its `bootstrap` addresses, and search the DHT, before it founds a group. It can
   * be false only in the mode `expect`. That is safe if fewer than `2 × expect` nodes ever use this mode or `auto` for the namespace.
   * Default true.
   */
  waitForAddresses?: boolean | undefined
}

/** Size limits of a namespace. An operation that exceeds one of the first four throws TooLargeError. */
export interface LimitOptions {
  /** Maximum size of a key in bytes. Default 4,096. */
  key?: Size | undefined
  /** Maximum size of a value in bytes. Default 1 MiB. */
  value?: Size | undefined
  /** Maximum size of a command in bytes, for example of a whole batch or transaction. Default 4 MiB. */
  command?: Size | undefined
  /** Maximum number of operations in a batch or transaction. Default 10,000. */
  batch?: number | undefined
  /** Maximum size of all writes that the leader has accepted but not yet committed, in bytes. More throw BusyError. Default 64 MiB. */
  uncommitted?: Size | undefined
  /**
   * Maximum size of the log entries that the leader sends to another member in one message, in bytes. One larger entry is sent alone.
   * Lower it if the network is so slow that a full message delays heartbeats. Default 1 MiB.
   */
  append?: Size | undefined
}

/**
 * When to take snapshots of the state, which allow the log before them to be deleted. The log must also have grown by the size of the last
 * snapshot (at most 1 GiB), so that a large state is not written again for a few changes. After some 256 MiB, a snapshot is taken at once.
 *
 * The built-in KV is on disk already. It only records a checkpoint then, and copies its state when a member or a backup needs it.
 */
export interface SnapshotOptions {
  /** Time in ms between two checks whether a snapshot is due. Default 120,000. */
  interval?: Duration | undefined
  /** Number of new log entries that make a snapshot due. Default 8,192. */
  threshold?: number | undefined
  /**
   * Number of log entries to keep before a snapshot, but at most 64 MiB. A member that is behind by less catches up from the log, without a
   * snapshot. Default 10,240. The built-in KV keeps fewer if the logs of all namespaces together are too long. By default, a
   * quota below 64 MiB lowers the limit in bytes. A new member gets a snapshot in any case if that is faster.
   */
  trailing?: number | undefined
  /** Maximum number of snapshots to keep. Default 3, and 2 with a quota below 64 MiB. */
  retain?: number | undefined
}

/**
 * How much of the history of changes to keep, so that a watch can start in the past or resume after an interruption. The oldest changes are
 * deleted when one of these limits is reached. The leader's values apply, so set them alike on all members.
 */
export interface HistoryOptions {
  /** Number of revisions to keep. Default 100,000. */
  revisions?: number | undefined
  /** Maximum age of a change in ms. Default: no limit. */
  age?: Duration | undefined
  /** Approximate maximum size in bytes. Default: the namespace's quota of bytes, but 4 to 64 MiB. Without a quota, 64 MiB. */
  bytes?: Size | undefined
}

/** Options of `join`. The signal aborts only the call itself. To end the membership later, close the handle. */
export interface JoinOptions extends AbortOptions {
  /** How the group is founded, if there is none yet. Default: mode `auto`. */
  bootstrap?: BootstrapOptions | undefined
  /** Set of timeouts, by the distance between the nodes. Default `regional`. */
  preset?: Preset | undefined
  /** Replaces single timeouts of the preset. */
  timeouts?: TimeoutOptions | undefined
  /** When to take snapshots of the state. */
  snapshots?: SnapshotOptions | undefined
  /** Size limits for keys, values and writes. Set them alike on all members. */
  limits?: LimitOptions | undefined
  /** How much of the history of changes to keep for watches. */
  history?: HistoryOptions | undefined
  /**
   * A state machine of your own, in place of the key-value store. Use `apply` with it. `set`, `get` and all other key-value methods then
   * throw InvalidArgumentError.
   */
  machine?: StateMachine | undefined
  /**
   * Highest version of `machine` that this program knows. A group with a higher version refuses this node. A new group begins with the
   * lowest version of its founders, and only `raiseMachineVersion` changes it. Default 0.
   */
  machineVersion?: number | undefined
  /**
   * Answers the calls of `query` from the state of `machine`, which it must not change. It must be synchronous, and never runs during an
   * `apply` or a `restore`. If it throws, only that call fails.
   */
  query?: ((query: Uint8Array) => Uint8Array) | undefined
  /** `learner`: this member holds all data and serves reads, but never votes. Default `voter`. */
  role?: 'voter' | 'learner' | undefined
  /**
   * Maximum number of voters. A group chooses 1, 2, 3, 5, 7 or 9 by itself, and its other members are learners. The leader's value applies,
   * so set it alike on all members. Default 5.
   */
  maxVoters?: number | undefined
  /**
   * Number of voters down to which the group shrinks when nodes stop in order, from 1 to `maxVoters`. With 1, the last running member goes
   * on alone. Its disk is then the only copy of new writes, and the group cannot start without it. Set it alike on all members. Default 3,
   * or `maxVoters` if that is lower.
   */
  minVoters?: number | undefined
  /**
   * How long a voter may be unreachable before a learner gets its vote, in ms. The voter keeps its data, and is a learner when it returns.
   * The leader's value applies, so set it alike on all members. Default 10,000.
   */
  replaceAfter?: Duration | undefined
  /**
   * How long a member may be unreachable before it is removed, in ms. `Infinity`: never. If it returns later, it joins again as a new
   * member. The leader's value applies, so set it alike on all members. Default 86,400,000 (24 hours).
   */
  removeAfter?: Duration | undefined
  /**
   * Allows reads with `consistency: 'lease'`, which are correct only while the clocks of all members run at nearly the same rate. Set it
   * alike on all members. Default false.
   */
  leaseReads?: boolean | undefined
  /**
   * Whether a member whose data is damaged sets it aside and gets it again from the others, once they can do without it. If this is false,
   * it fails with StoreCorruptError. Default true.
   */
  repair?: boolean | undefined
  /**
   * Whether a node may be ready while too few nodes run this namespace, so that a rolling update can add it, drop it and be rolled back.
   * Set it also for a namespace that the program joins while it serves, such as a tenant's.
   * The namespace still delays the first readiness while its group could serve this node, or while only other nodes have its data. It never
   * ends the readiness. Its calls wait for the group without a limit, also after a restart. Default false.
   */
  optional?: boolean | undefined
  /**
   * Whether the namespace may get protocol names of its own, within the node's limit `advertise`. Every peer that connects can then see
   * that this node hosts it. Default: true without an `encryptionKey`, false with one.
   */
  advertise?: boolean | undefined
  /**
   * Whether this node announces the namespace in the DHT, and looks for its nodes there. That costs more CPU time than forming a group.
   * Without it, nodes and clients find each other only through the peers that they are connected to. Default true.
   */
  useDht?: boolean | undefined
  /**
   * Secret of at least 32 bytes that all members and clients of the namespace share. It encrypts everything that this node sends for the
   * namespace (AES-256-GCM), and messages without it are refused. Pass a `KeyRing` to change the key while the group runs. Default: none.
   */
  encryptionKey?: Secret | KeyRingInit | KeyRing | undefined
  /**
   * Who may become a member. Without this option and without an `encryptionKey`, the namespace serves only this machine, and `join`
   * refuses a node whose options reach further.
   *
   * - `open`: every node. Without an `encryptionKey`, everybody who can connect may also read and write.
   * - `key`: every node that has the key. Default with an `encryptionKey`.
   * - `allow-list`: only peers that were authorized with `cluster.authorize`. The list is stored in the group. Once a leader with this
   *   option has created it, it applies whatever other members have as their option.
   * - A function that decides. The leader calls it, so set it alike on all members. Without an `encryptionKey`, members also call it
   *   for each client on another machine, with `voter: false`. A client that it refuses has only the rights of its roles.
   */
  admission?: 'open' | 'key' | 'allow-list' | AdmissionFunction | undefined
  /** Encrypts the data on this node's disk as well. Needs an `encryptionKey`. Default: true with a key. */
  encryptAtRest?: boolean | undefined
  /**
   * Cluster id, 64 hex digits: joins only this group. If this node has data of another group, that data is set aside first. Use it for one
   * start, to give up a group that cannot merge by itself, for example because it has lost its majority. On a recovered node, the id
   * of the recovered group insists on it, even if the old group works. Default: the group that this node has data of, or else the one that
   * it finds or founds.
   */
  clusterId?: string | undefined
  /**
   * Lets this group merge with another group of the same name, and decides about keys that both have set. All members of both groups
   * need this option. Without it, only a group that was founded a short while ago merges, and only if no key has two values. Otherwise one
   * of the groups waits. A group never merges with a restore or recovery of its own data. See docs/operating/two-groups.md.
   */
  onSplit?: OnSplit | undefined
  /** Makes backups by itself. One of the members that have this option makes each. See docs/guide/backups.md. Default: none. */
  backups?: BackupOptions | undefined
}

/** A key that two groups have set to different values. `own` is the value of the group that stays, `other` that of the group that ends. */
export interface SplitConflict { readonly key: Uint8Array, readonly own: Uint8Array, readonly other: Uint8Array }

/**
 * Decides which value a key gets if both groups have set it when they merge:
 *
 * - `keep-both`: uses the value of the group that stays, and keeps the other one under a prefix.
 * - `winner`: uses the value of the group that stays, and drops the other one.
 * - `last-writer`: uses the value that was written last, by the clocks of the two leaders. If the times are equal or unknown, it does the
 *   same as `keep-both`.
 * - A function: uses the value that it returns.
 */
export type OnSplit = 'keep-both' | 'winner' | 'last-writer' | SplitFunction
/**
 * Returns the value for a key that both groups have set, or undefined for that of the group that stays. It runs on the leader, and may be
 * called more than once for the same key. If the key has a ttl in both groups, it keeps that of the group that stays. For the row of a
 * recipe, whose key begins with a zero byte, any other result than one of the two values counts as `keep-both`.
 */
export type SplitFunction = (conflict: SplitConflict) => Uint8Array | undefined | Promise<Uint8Array | undefined>

/**
 * Returns whether a node may become a member. If it throws, or does not return before the signal aborts, the node is refused.
 *
 * `claim.peer` is the peer id of the node, proven by its signature. `claim.voter` says whether the node wants a vote.
 */
export type AdmissionFunction = (
  claim: { readonly peer: string, readonly voter: boolean, readonly addresses: readonly string[] }, options: { signal: AbortSignal }
) => boolean | Promise<boolean>
