import type { Client, ClientOptions } from './client.js'
import type { Cluster } from './cluster.js'
import type { Compacted, CompactOptions } from './disk.js'
import type { HttpServer, HttpServerOptions } from './http.js'
import type { JoinOptions } from './join-options.js'
import type { LeaveOptions } from './membership.js'
import type { Pool, PoolOptions } from './pool.js'
import type { Logger } from './logger.js'
import type { NodeStats } from './stats.js'
import type { KeyRing, KeyRingInit, Secret } from '../crypto/index.js'
import type { EntryPoint } from '../formation/index.js'
import type { NodeStore } from '../storage/index.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Duration, Size } from '../base/values.js'
import type { Libp2p, PeerId, PrivateKey, ServiceMap, TypedEventTarget } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Libp2pOptions } from 'libp2p'

/**
 * Limits on what other peers can make this node store or do. If a request would exceed one of them, the node refuses it and continues to
 * serve the others.
 */
export interface NodeLimitOptions {
  /**
   * Maximum size of a frame that this node sends or receives, in bytes. Set it alike on all nodes. Default 8 MiB, which is also the
   * minimum.
   */
  frameBytes?: Size | undefined
  /**
   * Maximum size of the incomplete frames of all streams, in bytes. Beyond it, the stream that has waited longest is closed. Default 256
   * MiB.
   */
  partialBytes?: Size | undefined
  /** Maximum number of command streams that one peer may open to this node. Default 16. */
  streams?: number | undefined
  /** Maximum number of unanswered requests from one peer, and also to one peer. Default 8,192. */
  requests?: number | undefined
  /** Maximum size of one peer's unanswered requests, and of the responses that it does not read, in bytes. Default 64 MiB. */
  requestBytes?: Size | undefined
  /** Maximum size of the votes, heartbeats and other short Raft messages queued for one peer, in bytes. More are dropped. Default 4 MiB. */
  controlQueueBytes?: Size | undefined
  /** Maximum size of the log entries queued for one peer, in bytes. More are dropped, and Raft sends them again. Default 64 MiB. */
  logQueueBytes?: Size | undefined
  /** Maximum number of snapshots that one peer may send to this node at the same time. Default 4. */
  snapshots?: number | undefined
  /**
   * Maximum number of requests per minute that one peer may make to join one namespace. It may make 200 times as many for all namespaces
   * together. Default 30.
   */
  joins?: number | undefined
  /**
   * Maximum number of requests from one peer that wait for a change or a message. All peers may have eight times as many. Default 1,024.
   */
  watches?: number | undefined
  /**
   * Maximum number of pages of rows or leases, up to 1 MiB each, that this node reads for one peer at the same time. All peers may have
   * eight times as many. Default 16.
   */
  scans?: number | undefined
  /**
   * Number of connections at which this node accepts only the members of its groups. They have 1,024 more. Default 4,096. With `raft()`,
   * or if you set `maxConnections` of libp2p's connection manager, the default is libp2p's own limit, which also refuses members.
   * A process with few file descriptors accepts fewer.
   */
  connections?: number | undefined
}

/** Options of `raft()`, the service for a libp2p node of your own. */
export interface RaftInit {
  /**
   * Name of this node for people, in `members()`, the logs and the dashboard: 1 to 64 printable characters. It need not be unique, and only
   * those who may list the members see it. Default: the host name.
   */
  name?: string | undefined
  /** Receives the log, for example `console` or a logger of pino. Default: only failures are printed, as warnings on standard error. */
  logger?: Logger | undefined
  /** Limits on what other peers can make this node store or do. */
  limits?: NodeLimitOptions | undefined
  /**
   * Directory for everything that the node stores. Without it (and without `store`), the node can only create clients, and `join` throws
   * InvalidArgumentError.
   */
  dataDir?: string | undefined
  /**
   * A store from `openNodeStore`, in place of `dataDir`, so that libp2p can use the same one as its datastore. The service does not close
   * it: close it after the libp2p node has stopped.
   */
  store?: NodeStore | undefined
  /**
   * Free disk space below which this node is short of space, in bytes. A group refuses writes that take more space unless a majority of its
   * voters has room. Below a quarter of it, the node takes no more log entries. 0 turns both off. Default 512 MiB, but at most a twentieth
   * of the disk.
   */
  diskReserve?: Size | undefined
  /**
   * Maximum number of namespaces that get protocol names of their own, by which other peers see that this node serves them. Namespaces
   * with an `encryptionKey` get them only if `join` has `advertise: true`. Default 8.
   */
  advertise?: number | undefined
  /**
   * Spread the leaders of all groups evenly over the nodes. After leaders have changed, a node hands some groups over to nodes that lead
   * fewer. A group whose leader you chose with `transferLeadership` keeps it for ten minutes. If this is false, the node neither hands over
   * leadership nor takes any for this purpose. Default true.
   */
  balanceLeaders?: boolean | undefined
  /**
   * Changes internals of libp2p, to make it faster and to avoid some of its faults. Set it to false if you suspect these changes, or if
   * they do not fit your version of libp2p. Default: the environment variable `RAFTMESH_PATCH_LIBP2P`, otherwise true.
   */
  patchLibp2p?: boolean | undefined
  /**
   * Returns the addresses by which this node enters the mesh, and whether they were reached. The node founds a group only after it has
   * reached a majority of these addresses and itself. Default: none, as for the first node of a mesh, which may found a group alone.
   */
  entryPoints?: (() => readonly EntryPoint[]) | undefined
  /**
   * Secret of at least 32 characters. A client that sends it to this node has the node's own rights in all its namespaces, so it can change
   * their members. `raftmesh start` creates one and keeps it in the data directory, for the other commands. Default: none.
   */
  operatorToken?: string | undefined
}

/** Options of `createNode`. */
export interface CreateNodeOptions extends AbortOptions {
  /** Name of this node for people: see {@link RaftInit.name}. Default: the host name. */
  name?: string | undefined
  /** Receives the log, for example `console` or a logger of pino. Default: only failures are printed, as warnings on standard error. */
  logger?: Logger | undefined
  /**
   * Directory for everything that the node stores, including its identity. Only one process can use it at a time. Without it, the node gets
   * a new identity at each start and can only create clients. A leading `~` stands for the home directory.
   */
  dataDir?: string | undefined
  /**
   * Time in ms to wait while another node uses `dataDir`. Set it if your supervisor starts the new process before it stops the old one, as
   * `pm2 reload` does. A node that already shuts down is always waited for. Default 0.
   */
  waitForDataDir?: Duration | undefined
  /** Free disk space below which this node is short of space: see {@link RaftInit.diskReserve}. Default 512 MiB at most. */
  diskReserve?: Size | undefined
  /**
   * Multiaddrs to listen on, such as `/ip4/0.0.0.0/tcp/4001` for all networks of this machine. Default `/ip4/127.0.0.1/tcp/0`: only
   * programs on this machine can connect, at a free port that is chosen at each start. A node without `dataDir` does not listen by default.
   * If it does, it can be the bootstrap node of others.
   * `[::]:4001` accepts only IPv6. List `0.0.0.0:4001` too for IPv4.
   * Required if a `bootstrap` address is on another machine. Every multiaddr may also be written as `host:port`, such as `0.0.0.0:4001`.
   */
  listen?: Array<string | Multiaddr> | undefined
  /** Multiaddrs under which other nodes reach this one, for example behind NAT. Default: the addresses that it listens on. */
  announce?: Array<string | Multiaddr> | undefined
  /**
   * Multiaddrs of other nodes of the mesh. The node dials them again, with back-off, for as long as it runs. Only the first node of a mesh
   * has none. The node's own address may be among them. A DNS name stands for all of its addresses, and is resolved again.
   */
  bootstrap?: Array<string | Multiaddr> | undefined
  /** Identity of the node. Default: created at the first start and stored in `dataDir`. */
  privateKey?: PrivateKey | undefined
  /**
   * Carries connections between nodes that cannot dial each other, such as those behind home routers. All of them must be able to dial this
   * node, which need not join a namespace. They need no setting. The relay cannot read or change what it carries. Default false.
   */
  relay?: boolean | RelayOptions | undefined
  /** Also finds nodes on the local network. A node with a `dataDir` then needs `listen`. Default false. */
  mdns?: boolean | undefined
  /** Maximum number of namespaces with protocol names of their own: see {@link RaftInit.advertise}. Default 8. */
  advertise?: number | undefined
  /** Spread the leaders of all groups evenly over the nodes: see {@link RaftInit.balanceLeaders}. Default true. */
  balanceLeaders?: boolean | undefined
  /** Changes internals of libp2p: see {@link RaftInit.patchLibp2p}. Default: the variable `RAFTMESH_PATCH_LIBP2P`, otherwise true. */
  patchLibp2p?: boolean | undefined
  /** Secret that gives a client this node's rights: see {@link RaftInit.operatorToken}. Default: none. */
  operatorToken?: string | undefined
  /** Limits on what other peers can make this node store or do. */
  limits?: NodeLimitOptions | undefined
  /**
   * Options for `createLibp2p`. `addresses`, `connectionManager`, `connectionMonitor` and `services` are merged with those of `createNode`.
   * All others replace them.
   */
  libp2p?: Libp2pOptions | undefined
}

/** Connection to one bootstrap address. */
export interface BootstrapStatus {
  /** The multiaddr. */
  readonly address: string
  /** Whether there is a connection now. */
  readonly connected: boolean
  /** Number of failed dials since the last successful one. */
  readonly failures: number
  /** Error of the last dial, if it failed. */
  readonly error?: Error | undefined
}

/** Events of the {@link Raft} service, by name. The data is in `event.detail`. */
export interface RaftEvents {
  /**
   * A write to the data directory has failed, with a StorePoisonedError. All namespaces of the node have stopped, and it can join no other.
   * Stop the node and end the process, so that a supervisor restarts it. If a listener throws or rejects, the process ends. Without a
   * listener, a node of `createNode` or `spawnNode` throws the error as an uncaught exception.
   *
   * With a StoreIdentityError, the node has stopped because an earlier process has the same key, as after a copy of a data directory.
   *
   * If the error has the `code` `RAFTMESH_DATA_DIRECTORY`, the directory is gone, and nothing is thrown. Take backups first: this may
   * be the last copy.
   */
  'failed': CustomEvent<Error>
  /** This node has learned the name of a node that shares a group with it, or that name has changed. `members()` has it from now on. */
  'name': CustomEvent<{ peer: PeerId, name: string, addresses: Multiaddr[] }>
}

/** Events of a {@link RaftNode}, by name. The data is in `event.detail`. */
export interface RaftNodeEvents extends RaftEvents {
  /** The node reached a bootstrap address, lost the connection to it, or could not dial it. */
  'bootstrap': CustomEvent<BootstrapStatus>
}

/** Options of {@link Raft.drain}. */
export interface DrainOptions {
  /** Time in ms that running handlers and holders of locks get to end, before their signals abort. Default 10,000. */
  grace?: Duration | undefined
}

/** Options of {@link RaftNode.stop}. */
export interface StopOptions {
  /** Also leaves all groups and pools for good: see {@link RaftNode.stop}. Default false. */
  leave?: boolean | undefined
  /** With `leave`: called with what is still missing, while the node hands its copies to other nodes of a pool. The text is for people. */
  onProgress?: ((missing: string) => void) | undefined
}

/** Options of {@link RaftNode.shutdown}. */
export interface ShutdownOptions extends DrainOptions, StopOptions {}

/** The result of {@link RaftNode.safeToStop}. */
export interface StopCheck {
  /** Whether the node may stop now. */
  readonly ok: boolean
  /** Why not, for people: by namespace, or under `node` for the whole node. Of a pool's namespaces, only the first few are named. */
  readonly reasons: Readonly<Record<string, string>>
}

/** How the work of a node has ended. */
export interface Drained {
  /** Whether all handlers ended, and all locks and permits were released, within the grace time. A leader counts only with `lead`. */
  readonly finished: boolean
  /** Number of handlers that still run, because they ignore their signals. If there are any, locks are left to their ttl. */
  readonly abandoned: number
}

/** A running node, from `createNode`: a libp2p node with the raft service. */
export interface RaftNode extends AsyncDisposable, TypedEventTarget<RaftNodeEvents> {
  /** The libp2p node, for everything else that it can do. Stop it only through `stop`. */
  readonly libp2p: Libp2p<ServiceMap & { raft: Raft }>
  /** The raft service: `libp2p.services.raft`. */
  readonly raft: Raft
  /** Identity of the node. Other nodes name it by this id. */
  readonly peerId: PeerId
  /** Returns the multiaddrs under which other nodes reach this one, each with `/p2p/<peer id>`. */
  addresses: () => Multiaddr[]
  /** Returns the state of the connection to each bootstrap address. */
  bootstrap: () => BootstrapStatus[]
  /**
   * Makes this node a member of a namespace such as `/raft/orders`, and returns the handle. Finds the group or founds it with other nodes,
   * and after a restart continues with the data on disk.
   *
   * Resolves as soon as the data is loaded and the first peers have responded, usually within a second. The group may still be forming
   * then. Operations on the handle wait for it.
   *
   * @throws InvalidNamespaceError if the name is not `/raft/<segment>[/<segment>…]`; InvalidArgumentError for a wrong option, on a node
   * without `dataDir`, or if the node has joined the namespace already; EncryptionKeyError if the key does not fit the data on disk or the
   * other members; FormationError if the other nodes have a `bootstrap` that contradicts this one; StoreCorruptError if the data on disk is
   * damaged
   *
   * @example
   *
   * ```ts
   * const cluster = await node.join('/raft/orders')
   * await cluster.set('key', 'value')
   * ```
   */
  join: Raft['join']
  /**
   * Creates a client of a namespace, for a node that is not a member. It connects with its first request.
   *
   * @throws InvalidNamespaceError, InvalidArgumentError or EncryptionKeyError for a wrong argument
   *
   * @example
   *
   * ```ts
   * const client = node.client('/raft/orders', { peers: [multiaddr('/dns4/node1/tcp/4001/p2p/12D3KooW…')] })
   * await client.get('key')
   * ```
   */
  client: Raft['client']
  /** Frees the disk space of deleted data now: see {@link Raft.compact}. To delete history, use `cluster.compact`. */
  compact: Raft['compact']
  /**
   * Makes this node a part of a pool such as `/raft/tenants`: a set of nodes that place, repair and balance namespaces by themselves. After
   * a restart, the node serves its namespaces again. It does not wait for other nodes. Calls on the pool do.
   *
   * @throws InvalidNamespaceError; InvalidArgumentError for a wrong option, or if the pool is open on this node already; the errors of
   * `join` for the pool's directory
   *
   * @example
   *
   * ```ts
   * const pool = await node.pool('/raft/tenants', { replicas: 3, zone: 'a' })
   * const anna = await pool.open('anna')
   * ```
   */
  pool: (name: string, options?: PoolOptions) => Promise<Pool>
  /** Returns the pools that are open on this node. */
  pools: () => Pool[]
  /**
   * Starts an HTTP server with the API, the probes, the metrics and the dashboard of this node. The server ends when the node stops.
   *
   * @throws InvalidArgumentError for a wrong option, if the port is taken, or if other machines could reach the server without a secret
   * and TLS; UnavailableError if the node has stopped
   */
  serveHttp: (options?: HttpServerOptions) => Promise<HttpServer>
  /**
   * Stops the node: closes every namespace, after handing over its leadership, then libp2p and the store. The node remains a member of its
   * groups and continues with its data at the next start.
   *
   * With `leave`, the node first leaves its groups for good, and you may delete its disk afterwards. Use it for machines that do not come
   * back. A node of a pool is drained first. The stop waits for as long as the drain makes progress, but only ten seconds for a node that
   * can take the copies.
   *
   * @throws MembershipError if the node could not leave a group. It has stopped all the same. Keep the disk, because the group needs it
   */
  stop: (options?: StopOptions) => Promise<void>
  /**
   * Checks whether every group of this node keeps its majority if the node stops now, as `/safe-to-stop` of the HTTP API does. On a node
   * that hosts for a pool, every group of the pool must be able to lose a node, and each is asked. It also fails while
   * the members of a group differ.
   */
  safeToStop: (options?: AbortOptions) => Promise<StopCheck>
  /**
   * Ends the node's consumers, cron workers, locks and leaderships with {@link Raft.drain}, and then stops it. Call it on SIGTERM.
   *
   * @throws InvalidArgumentError for a wrong option; the errors of {@link RaftNode.stop}
   */
  shutdown: (options?: ShutdownOptions) => Promise<Drained>
  /**
   * Returns whether the node serves all namespaces that it has joined, as `/ready` of the HTTP API does. It sends no request. It is false
   * before the first `join` of a node with a `dataDir`, during a `join`, until a member has caught up after its start, and from the
   * beginning of a shutdown. A namespace of a pool counts only while this node's copy has lost touch with a group that goes on.
   */
  isReady: () => boolean
}

/** The raft service of a libp2p node: `node.services.raft`. */
export interface Raft extends TypedEventTarget<RaftEvents> {
  /** The error of the event `failed`. Undefined while the node works. */
  readonly failure: Error | undefined
  /**
   * Makes this node a member of a namespace such as `/raft/orders`, and returns the handle: see {@link RaftNode.join}.
   *
   * @throws UnavailableError if the libp2p node is not started; the errors of {@link RaftNode.join}
   */
  join: (namespace: string, options?: JoinOptions) => Promise<Cluster>
  /**
   * Creates a client of a namespace, for a node that is not a member: see {@link RaftNode.client}.
   *
   * @throws UnavailableError if the libp2p node is not started; the errors of {@link RaftNode.client}
   */
  client: (namespace: string, options?: ClientOptions) => Client
  /**
   * Ends the work of this node for good, before a stop. Consumers and cron workers take nothing new, give back what they have not tried,
   * and resolve. Running handlers and holders of locks and permits get `grace` to end. Then their signals abort, and those of leaderships,
   * and they get two more seconds. At last everything that is held is released, unless a handler still runs. While other members
   * drain too and need this node's vote, it then waits for them, until `grace` is over.
   *
   * The function of `Election.lead` counts as a handler, but its signal aborts at once.
   *
   * Reads and writes go on. Further calls return the result of the first.
   *
   * @throws InvalidArgumentError for a wrong option
   */
  drain: (options?: DrainOptions) => Promise<Drained>
  /** Whether {@link drain} was called. */
  readonly isDraining: boolean
  /**
   * Leaves all groups and pools of this node for good: see {@link Cluster.leave} and {@link Pool.leave}.
   *
   * @throws MembershipError if the node could not leave a group. It then remains a member of that group
   */
  leaveAll: (options?: LeaveOptions) => Promise<void>
  /**
   * Erases everything that this node has of a namespace: its copy, data that was set aside, and the marker of a deletion. Closes the
   * namespace first if it is joined. Resolves when the data is erased. After a deletion, it first waits until the leases have run out.
   *
   * The group is not asked. If this node is still a member, that is like the loss of its disk, so call `leave` first. To delete the
   * namespace on all members, call `destroy`.
   */
  dropData: (namespace: string) => Promise<void>
  /** Returns whether the last `join` of a namespace since this node's start has ended because the namespace is deleted. */
  isDeleted: (namespace: string) => boolean
  /** Returns the namespaces that this node has joined, sorted. */
  namespaces: () => string[]
  /** Returns the handle of a namespace that this node has joined, or undefined. It is the one that `join` returned. */
  joined: (namespace: string) => Cluster | undefined
  /**
   * Creates a client for requests that this node makes on behalf of somebody else, in a namespace that it has joined. The group judges them
   * by the rights of `principal`, never by those of this node. Use it to offer a namespace through an API of your own.
   *
   * @param principal - peer id, or name of an access token: see {@link PolicyOperations.setRole}
   * @throws UnknownNamespaceError if this node has not joined the namespace; InvalidArgumentError
   */
  clientFor: (principal: PeerId | string, namespace: string) => Client
  /**
   * Frees the disk space of deleted data on this node now, in all namespaces that it has joined. The node does the same by itself within a
   * few minutes. Reads and writes go on meanwhile, and the history for watches stays. To delete history, use `cluster.compact`.
   * It does not wait for a long read that keeps old files: see {@link Compacted.held}.
   *
   * @throws InvalidArgumentError on a node without `dataDir`; ClosedError if the node stops meanwhile
   */
  compact: (options?: CompactOptions) => Promise<Compacted>
  /** Returns statistics over all namespaces, and how much of the node's limits is in use. */
  stats: () => NodeStats
}

/** Options of a node that carries connections between nodes that cannot dial each other. */
export interface RelayOptions {
  /**
   * The relay serves only peers that have one of these keys. Default: the keys of the namespaces that this node has joined. Without any
   * key, it serves nobody. The value `undefined` is refused.
   */
  encryptionKey?: Secret | KeyRingInit | KeyRing | undefined
  /** Serve everybody who can connect, with any amount of data. Default false. */
  open?: boolean | undefined
  /** Maximum number of connections that the relay carries at the same time. Default 1,024. */
  maxCircuits?: number | undefined
  /** Maximum number of nodes that can be dialed through the relay. Default 256. */
  maxReservations?: number | undefined
}
