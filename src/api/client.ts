import type { BackupOperations } from './backup.js'
import type { ApplyOptions } from './cluster.js'
import type { DeletionOperations } from './deletion.js'
import type { Preset } from './join-options.js'
import type { LeaveOptions, MemberOperations, ReadyOptions, VoteResult } from './membership.js'
import type { GroupPolicy, PolicyOperations } from './policy.js'
import type { QuotaOperations } from './quota.js'
import type { ClusterStats } from './stats.js'
import type { KeyRing, KeyRingInit, Secret } from '../crypto/index.js'
import type { VerifyOperations } from './verification.js'
import type { Recipes } from '../recipes/recipes.js'
import type { KeyValue, ReadOptions } from '../recipes/key-value.js'
import type { Session, SessionOptions } from '../recipes/session.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Duration } from '../base/values.js'

/** Options of `client`. */
export interface ClientOptions {
  /** The secret of the namespace, if its members have one: see `encryptionKey` of `join`. */
  encryptionKey?: Secret | KeyRingInit | KeyRing | undefined
  /**
   * Members to use first, as peer ids or as addresses that end in `/p2p/<peer id>`, such as `node1:4001/p2p/12D3KooW…`. Name several,
   * because one of them must run when the client starts. Default: finds members through the mesh.
   */
  peers?: Array<PeerId | Multiaddr | string> | undefined
  /**
   * Returns the present members, in the form of `peers`. The client calls it, with back-off, while none of its peers serves the namespace.
   * It believes the last result as it believes `peers`. If it throws NamespaceDeletedError, so do all later calls of the client.
   */
  findPeers?: ((options: { signal: AbortSignal }) => Promise<Array<PeerId | Multiaddr | string>>) | undefined
  /** Cluster id, 64 hex digits: uses only this group. Default: the first group that the client meets. */
  clusterId?: string | undefined
  /**
   * Which peers the client believes. With `named`, it uses only `peers` and the members that they name. With `any`, it also uses every
   * other peer of the mesh that says it serves the namespace. Then anybody who has the namespace's key, or anybody at all if there is no
   * key, can respond in the group's place. Default: `named` with `peers` or `findPeers`, otherwise `any`.
   */
  trust?: 'named' | 'any' | undefined
  /** Distance to the members and between them. It sets the default of `timeouts.request`: 5, 10 or 30 seconds. Default `regional`. */
  preset?: Preset | undefined
  /**
   * `request`: how long an operation may take before it fails, in ms. Default: from the preset. `attempt`: how long the client waits for
   * one peer before it tries another one, in ms. Default: a third of `request`.
   */
  timeouts?: { request?: Duration | undefined, attempt?: Duration | undefined } | undefined
  /**
   * The `operatorToken` of the node that is the first one in `peers`. Changes of members, rights and the quota then go only to that node,
   * and have its rights. Default: none. The client then has the rights of its own peer id.
   */
  operatorToken?: string | undefined
  /**
   * An access token of the HTTP API. Requests then have the rights of that token, and not those of this node. The members accept it only if
   * this node may write all keys itself. Default: none.
   */
  accessToken?: string | undefined
}

/**
 * A handle on a namespace for a process that is not a member. It finds the members and the leader, and tries again when one of them fails.
 *
 * Calls wait for as long as a member responds that the group is still forming, unless the option `timeouts.request` is set.
 *
 * When a write fails, `error.outcome` tells whether it certainly did not happen (`refused`) or may have happened (`unknown`).
 */
export interface Client
  extends KeyValue, Recipes, PolicyOperations, MemberOperations, BackupOperations, VerifyOperations, AsyncDisposable,
  DeletionOperations, QuotaOperations {
  /** Name of the namespace, such as `/raft/orders`. */
  readonly namespace: string
  /**
   * Identifies the group that this client belongs to, as 64 hex digits: the first group that it meets. Undefined until a peer has
   * responded. It changes only if another group takes over the state of this one. Members of another group under the same name refuse the
   * client's requests.
   */
  readonly clusterId: string | undefined
  /** Whether the client is closed. */
  readonly closed: boolean
  /** Whether the client has learned that its group was deleted. All its calls then fail with NamespaceDeletedError. */
  readonly deleted: boolean
  /** Reads from the group's own state machine: see `Cluster.query`. Needs the right to read the whole namespace. */
  query: (query: Uint8Array, options?: ReadOptions) => Promise<Uint8Array>
  /** Sends a command to the group's own state machine: see `Cluster.apply`. */
  apply: (command: Uint8Array, options?: Pick<ReadOptions, 'peer'> & ApplyOptions) => Promise<{ index: number, result: Uint8Array }>
  /** Opens a session, whose writes are done exactly once: see `Cluster.session`. */
  session: (options?: SessionOptions) => Promise<Session>
  /**
   * Resolves with a log index that includes everything that was committed before the call. Later `stale` reads include it too, and so do
   * the loaded mirrors of this client.
   */
  barrier: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<number>
  /** Asks a member for the list of members. */
  members: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<RemoteMembers>
  /** Asks a member how it sees the group. The result is about that member. Default: any member. */
  stats: (options?: AbortOptions & { member?: PeerId | string | undefined }) => Promise<ClusterStats>
  /** Asks a member who may join, read and write. */
  policy: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<GroupPolicy>
  /** Makes a member leave the group: see `Cluster.leave`. The client must know the member's address, and have the role `admin`. */
  leave: (member: PeerId | string, options?: LeaveOptions) => Promise<void>
  /** Waits until a member is ready: see `Cluster.ready`. Default: any member. */
  ready: (options?: ReadyOptions & { member?: PeerId | string | undefined }) => Promise<void>
  /**
   * Asks the group to make the node that this client runs on a voter, even if an operator removed it. The node must also have joined the
   * namespace, or it cannot take part. The result says whether it got its vote: see `Cluster.joinVoter`.
   */
  joinVoter: (options?: Pick<ReadOptions, 'signal' | 'peer'> & { incarnation?: string | undefined }) => Promise<VoteResult>
  /** Asks a member which peers serve the namespace, and for their addresses. The addresses are signed by each peer itself. */
  exchangePeers: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<Array<{ peer: PeerId, addresses: Multiaddr[] }>>
  /** Returns the peers that serve the namespace, as far as this client knows. */
  peers: () => PeerId[]
  /** Closes the client. Its watches end, and its leases and sessions are no longer renewed. */
  close: () => Promise<void>
}

/** The members of a group, as one member reported them to a client. */
export interface RemoteMembers {
  /** Identifies the group: 64 hex digits. */
  readonly clusterId: string
  /** Absent if the member knows no leader. */
  readonly leader?: PeerId | undefined
  /** Number of the current term. It rises with every election. */
  readonly term: number
  /** Log entry that set the members. Pass it as `expectedIndex` to change them only if nobody else has. */
  readonly configurationIndex: number
  /** Whether the group gives way to another one of the same name: see {@link ClusterStats.provisional}. */
  readonly provisional: boolean
  /** All members, voters and learners. `name`: the name of the node, if the member that responds knows it. */
  readonly members: ReadonlyArray<{ peer: PeerId, name?: string | undefined, incarnation: string, voter: boolean, addresses: Multiaddr[] }>
}
