import type { BootstrapDialer } from '../../mesh/bootstrap/bootstrap-dialer.js'
import type { KeyValue } from '../../recipes/key-value.js'
import type { WhenReadyOptions } from '../../api/ready-options.js'
import type { ActiveNamespaces } from './active-namespaces.js'
import type { Openings } from './openings.js'
import type { AddressBook } from '../../mesh/peers/address-book.js'
import type { AddressKeeper } from '../../mesh/peers/address-keeper.js'
import type { ClientOptions } from '../../api/api.js'
import type { Deadlines } from '../../base/async/signals.js'
import type { OutageNotice } from '../../base/outage-notice.js'
import type { FormingNotice } from '../../mesh/peers/forming-notice.js'
import type { Introductions } from '../../mesh/peers/introductions.js'
import type { JoinLimit } from '../../mesh/peers/join-limit.js'
import type { NodeNames } from '../../mesh/peers/node-names.js'
import type { DialFailure, PeerDialer } from '../../mesh/peers/peer-dialer.js'
import type { PeerExchange } from '../../mesh/peers/peer-exchange.js'
import type { PollLimit } from '../../mesh/peers/poll-limit.js'
import type { RaftComponents } from '../../mesh/peers/raft-components.js'
import type { Silences } from '../../mesh/peers/silences.js'
import type { ProcessPauses } from '../../health/process-pauses.js'
import type { ReturnedWrites } from '../../requests/protocol/returned-writes.js'
import type { WriteMemory } from '../../requests/protocol/write-memory.js'
import type { Scrubs } from './scrubs.js'
import type { StopWindow } from './stop-window.js'
import type { Answer, Query, QueryType } from '../../requests/protocol/queries.js'
import type { RequestOptions } from '../../requests/protocol/leader-call.js'
import type { Proposed } from '../../requests/protocol/proposed.js'
import type { CommandPort } from '../../requests/protocol/requests.js'
import type { BackupTargets } from '../../backup/schedule/backup-targets.js'
import type { NodeHealth } from '../../health/node-health.js'
import type { NodeSpace } from '../../health/space/node-space.js'
import type { Clock } from '../../base/async/clock.js'
import type { PeriodicSweep, Visited } from '../../scheduling/periodic-sweep.js'
import type { Pacer } from '../../scheduling/pacer.js'
import type { TaskLimit } from '../../scheduling/task-limit.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { Engine, GroupHandle } from '../../engine/index.js'
import type { EntryPoint, FormingSlots, Rendezvous, Routing } from '../../formation/index.js'
import type { KvBudgets } from '../../kv/index.js'
import type { Deletions, OrderedStore } from '../../storage/index.js'
import type { BackupPiece, GroupKeyRings, LeaderLoad, Outstanding } from '../../wire/index.js'
import type { ComponentLogger, PeerId } from '@libp2p/interface'
import type { RunningWork } from '../../recipes/shared/running-work.js'

type GuestOptions =
  Pick<Partial<RequestOptions>, 'signal' | 'timeoutMs' | 'attemptMs' | 'clusterId' | 'claims' | 'absorbed' | 'needsVersion' | 'outgoing'>

/** A client for a namespace that this node hosts while it is not a member. It uses only other nodes. */
export interface GuestClient {
  readonly clusterId: string | undefined
  send: (what: string, command: Uint8Array, kv: boolean, options?: GuestOptions) => Promise<Proposed>
  ask: <K extends QueryType>(query: Query<K>, options?: GuestOptions) => Promise<Answer<K>>
  /** Removes all incarnations of this node from the group. Resolves with the index of the resulting configuration. */
  withdraw: (options: GuestOptions) => Promise<number>
  close: () => Promise<void>
}

/** The peers that a {@link GuestClient} uses. */
export interface GuestPeers {
  readonly trusts: (peer: string) => boolean
  /** Returns the peers that this node has heard of in the namespace. */
  readonly known: () => readonly string[]
}

/** Spreads the leaders of all groups over the nodes. */
export interface LeaderBalancing {
  /** Call this when the leader or the members of a group have changed. */
  changed: () => void
  /** A person has made this node hand over the leadership of `group`. The new leader keeps it for a while. */
  chosen: (group: GroupHandle) => void
  /**
   * Answers a peer that tells how many groups it leads, and which of them this node should lead.
   *
   * @throws ClosedError if this node is stopping, NotAuthorizedError if the peer shares no group with it
   */
  answer: (from: string, load: LeaderLoad) => LeaderLoad
}

/** The pools of a node, as its namespaces use them. */
export interface MemberPools {
  /** Returns whether the program has opened a pool of this name, even if that is closed by now. */
  has: (name: string) => boolean
  /** Returns whether a pool of this name is open, or is being opened. */
  runs: (name: string) => boolean
  /** Returns whether a namespace is the directory of a pool that the node {@link has}, or one of its namespaces. */
  contains: (namespace: string) => boolean
  /** Returns whether a namespace is the directory of an optional pool that is open or being opened, or one of its namespaces. */
  hasOptional: (namespace: string) => boolean
  /**
   * Prepares the removal of a member from a group, if that belongs to a pool. Resolves with true if the member has left meanwhile.
   *
   * @param isLeaving - the member leaves by its own decision
   * @throws MembershipError if the pool needs the member
   */
  beforeRemoval: (namespace: string, peer: string, isLeaving: boolean, options: WhenReadyOptions) => Promise<boolean>
  /** @throws MembershipError if the namespace is the directory of a pool that still has namespaces */
  beforeDestroy: (kv: KeyValue, options: { signal?: AbortSignal | undefined, consistency: 'linearizable' | 'stale' }) => Promise<void>
  /** Resolves with what is left of a node's leaving or drain, or else with why the pool is not ready. Undefined unless it is open. */
  outstanding: (name: string, of: { leave?: string | undefined, drain?: string | undefined }) => Promise<Partial<Outstanding> | undefined>
}

/** Everything that all namespaces of a node share. */
export interface NodeContext {
  /** By the name of a pool: takes the pieces of a backup for one of its namespaces. */
  readonly backupReceivers: Map<string, (piece: BackupPiece) => Promise<void>>
  readonly self: PeerId
  readonly components: RaftComponents
  readonly logger: ComponentLogger
  /** The work that a shutdown of the node ends. */
  readonly work: RunningWork
  readonly clock: Clock
  readonly random: () => number
  readonly deadlines: Deadlines
  /** Shares the time of this node among its namespaces. */
  readonly scheduler: Scheduler
  readonly port: CommandPort
  /** Undefined on a node without a data directory, like `store`. */
  readonly engine: Engine | undefined
  readonly store: OrderedStore | undefined
  readonly deletions: Deletions | undefined
  /**
   * Encryption keys of the groups for Raft messages. A group must be added before it is opened. Undefined in simulations, which do not
   * encrypt.
   */
  readonly keyRings: GroupKeyRings | undefined
  /** Returns 16 random hex digits, which nobody can guess. Used for incarnations, snapshots and the secrets of sessions. */
  readonly newId: () => string
  /** The command set that this node says it knows. Simulations lower it, to have members of older versions. */
  readonly commandSet: number
  /** Returns the addresses by which this node enters the mesh. Undefined if it has none. */
  readonly entryPoints: (() => readonly EntryPoint[]) | undefined
  /** Returns the dialer of those addresses. A program's own libp2p node has none. */
  readonly bootstrap?: (() => Pick<BootstrapDialer, 'identify' | 'ownAddresses' | 'status' | 'stop'> | undefined) | undefined
  /** Resolves when a namespace may open. Rejects if this node has stopped for another process with its key. */
  readonly checkTwins?: (() => Promise<void>) | undefined
  /** Returns whether the node has begun to close its clients and namespaces. */
  readonly isStopping: () => boolean
  /** Returns whether no other node can know this one. Undefined if the node's options allow that already. */
  readonly isUnknown: (() => Promise<boolean>) | undefined
  /** Reports a long wait for a group. */
  readonly formingNotice: FormingNotice
  readonly outages: OutageNotice
  /** Limits the memory of the key-value machines of all namespaces together. */
  readonly kvBudgets: KvBudgets
  readonly writeMemory: WriteMemory
  readonly returnedWrites: ReturnedWrites
  readonly active: ActiveNamespaces
  readonly openings: Openings
  /** Lets the namespaces of this node form a few at a time. */
  readonly forming: FormingSlots
  /** Limits how many groups without a leader ask at the same time whether this node was removed. */
  readonly inquiries: TaskLimit
  /** Limits how many groups this node joins at the same time. */
  readonly joinings: TaskLimit
  /** Limits how many namespaces this node leaves, destroys or hands over at the same time. */
  readonly procedures: TaskLimit
  /** Limits how many namespaces seal a page of their records again at the same time. */
  readonly reseals: TaskLimit
  readonly stopWindow: StopWindow
  /** Has each membership check now and then whether this node was removed. */
  readonly memberChecks: PeriodicSweep<Visited>
  /** Decides when and how fast the namespaces look for damage. */
  readonly scrubs: Scrubs
  /** The disk space of this node, and of those that are short of it. Undefined without a data directory. */
  readonly space: NodeSpace | undefined
  /** The targets of scheduled backups. Undefined without a data directory. */
  readonly backups: BackupTargets | undefined
  /** Knows the stalled disks, and the nodes that do not reach each other. Undefined without a data directory. */
  readonly health: NodeHealth | undefined
  /** Undefined without a data directory. */
  readonly pauses: Pick<ProcessPauses, 'list'> | undefined
  /** Reports trouble that an operator must know of, also if no logging is turned on. */
  readonly warn: (
    message: string,
    kind?: 'chosenGroup' | 'damage' | 'dht' | 'founders' | 'machine' | 'migration' | 'repair' | 'skipped' | 'split' | 'waiting'
  ) => void
  /** The names of this node and of the other members. */
  readonly names: NodeNames
  /** Announces the namespaces of this node in the DHT, and finds others there. */
  readonly rendezvous: Pick<Rendezvous, 'enter'>
  /** Makes single queries of the DHT. */
  readonly routing: Pick<Routing, 'search'>
  /** Decides which addresses of peers the peer store has. */
  readonly addresses: AddressKeeper
  /** Keeps the addresses of members on disk. Undefined without a data directory. */
  readonly addressBook: AddressBook | undefined
  /** Connects to peers. Undefined in simulations. */
  readonly dialer: PeerDialer | undefined
  /** Returns why the last dial of a peer failed. Undefined if none has failed since the peer was last connected. */
  readonly lastDialFailure: (peer: string) => DialFailure | undefined
  /** Remembers which peers and bootstrap addresses do not answer, for all foundings. */
  readonly silences: Silences
  /** Connects peers that cannot dial each other at their signed addresses. Undefined in simulations. */
  readonly introductions: Introductions | undefined
  /** Exchanges with other nodes who hosts which namespace. */
  readonly exchange: PeerExchange
  readonly joins: JoinLimit
  /** Undefined if this node hosts no groups, or if the program has turned it off. */
  readonly balancer: LeaderBalancing | undefined
  /** Returns whether this is the node's operator token, which gives a client the node's own rights. */
  readonly isOperator: (token: string) => boolean
  readonly pools: MemberPools
  /** Returns the reasons why this node should not stop now. */
  readonly objectionsToStop: () => Promise<ReadonlyArray<{ readonly namespace?: string, readonly why: string }>>
  /** Limits the polls of peers that wait on this node. */
  readonly polls: PollLimit
  /** Limits the waits that peers keep in sets on this node. */
  readonly sharedWaits: PollLimit
  /** Limits the pages of rows and leases that this node reads for peers at the same time. */
  readonly scans: PollLimit
  /** Limits the consumers of peers that wait on this node until the leader calls them. */
  readonly idleConsumers: PollLimit
  /** Spreads the changes of policy that this node's groups make by themselves. */
  readonly policyPacer: Pacer
  /** Creates a client for the group with this cluster id. It uses only other nodes, and only those that it trusts. */
  readonly makeGuest: (namespace: string, clusterId: Uint8Array, options: ClientOptions, peers: GuestPeers) => GuestClient
}
