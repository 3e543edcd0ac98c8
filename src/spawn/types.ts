import type {
  Cluster, CreateNodeOptions, HttpServer, HttpServerOptions, JoinOptions, Pool, PoolNamespaceOptions, PoolOptions, Raft, RaftNode,
  RaftNodeEvents
} from '../api/api.js'
import type { TypedEventTarget } from '@libp2p/interface'

/** Options of `spawnNode`: those of `createNode`, without options for libp2p. */
export type SpawnNodeOptions = Omit<CreateNodeOptions, 'libp2p'>

/** Options of {@link SpawnedNode.join}: those of `join`, without a state machine of your own. Functions run in the application. */
export type SpawnedJoinOptions = Omit<JoinOptions, 'machine' | 'machineVersion' | 'query'>

/** Options of {@link SpawnedNode.pool}: those of `pool`, with the same options for all namespaces. */
export interface SpawnedPoolOptions extends Omit<PoolOptions, 'namespaces'> {
  /** Options of all namespaces. A function is refused, because the child cannot wait for a busy application. */
  namespaces?: PoolNamespaceOptions | undefined
}

/** The raft service of a {@link SpawnedNode}. */
export interface SpawnedRaft extends Omit<Raft, 'join' | 'failure'> {
  /** The error of the event `failed`: a write to the data directory has failed, or the child has died. */
  readonly failure: Error | undefined
  /** See {@link SpawnedNode.join}. */
  join: SpawnedNode['join']
}

/**
 * A node that runs in a child process, from `spawnNode`. Handlers, locks and their renewals stay in the application. Methods that return at
 * once, such as `isReady` and `stats`, answer from the last report of the child.
 */
export interface SpawnedNode extends
  Pick<RaftNode, 'peerId' | 'addresses' | 'bootstrap' | 'client' | 'compact' | 'pools' | 'stop' | 'safeToStop' | 'shutdown' | 'isReady'>,
  AsyncDisposable, TypedEventTarget<RaftNodeEvents> {
  /** The raft service. */
  readonly raft: SpawnedRaft
  /** Process id of the child. */
  readonly pid: number
  /** Makes this node a member of a namespace, and returns the same kind of handle as a node of `createNode` does. */
  join: (namespace: string, options?: SpawnedJoinOptions) => Promise<Cluster>
  /**
   * Makes this node a part of a pool: see {@link RaftNode.pool}. The child hosts the copies. The handles and the functions of `work` are in
   * the application.
   */
  pool: (name: string, options?: SpawnedPoolOptions) => Promise<Pool>
  /** Has the child serve HTTP, so that probes and scrapes are answered while the application is busy: see {@link RaftNode.serveHttp}. */
  serveHttp: (options?: HttpServerOptions) => Promise<HttpServer>
}
