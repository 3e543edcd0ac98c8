import type { AbortOptions } from '../base/async/signals.js'
import type { Client, ClientOptions, Cluster, CreateNodeOptions, Duration, JoinOptions, RaftNode } from '../api/api.js'

/**
 * Options of `join` for all nodes, or a function that returns them for one node. The function is called at each start of a node, so it can
 * create a new state machine each time. Two defaults differ from those of `join`: the preset is `local` (`regional` with a `delay`
 * of more than 25 ms), and the voters found the group at once.
 */
export type TestJoinOptions = JoinOptions | ((index: number) => JoinOptions)

/** Options of `createNode`, without those that the mesh sets itself. */
export type TestNodeOptions =
  Omit<CreateNodeOptions, 'dataDir' | 'listen' | 'announce' | 'bootstrap' | 'mdns' | 'privateKey' | 'libp2p' | 'signal'>

/** Options of `testMesh`. */
export interface TestMeshOptions extends AbortOptions {
  /** Number of nodes, from 1 to 9. Default 3. */
  nodes?: number | undefined
  /** Namespace that all nodes join. Default `/raft/test`. */
  namespace?: string | undefined
  /** Options with which the nodes join `namespace`. */
  join?: TestJoinOptions | undefined
  /** Options of `createNode` for all nodes. `balanceLeaders` is false by default, so that a leader changes only if the test causes it. */
  node?: TestNodeOptions | undefined
  /** Time in ms that data takes on each link between nodes and clients, so a round trip takes twice as long. Default 0, at most 200. */
  delay?: Duration | undefined
}

/** Options of {@link TestMesh.client}. */
export interface TestClientOptions extends ClientOptions {
  /** Default: the namespace of the mesh. */
  namespace?: string | undefined
  /** The node at the client's own site. The link between the two has no `delay`. */
  beside?: TestNode | undefined
}

/** Options of the methods of a {@link TestMesh} that wait for something. */
export interface TestWaitOptions extends AbortOptions {
  /** Default: the namespace of the mesh. */
  namespace?: string | undefined
  /** How long to wait, in ms of real time. Default 10,000, plus 200 times the `delay` of the mesh. */
  timeout?: number | undefined
}

/** One node of a {@link TestMesh}. It keeps its identity and its data when it restarts, but gets a new port and new handles. */
export interface TestNode {
  /** Position in `mesh.nodes`. */
  readonly index: number
  /** False after `stop`, until `start` has resolved. */
  readonly isRunning: boolean
  /**
   * The running node.
   *
   * @throws ClosedError while the node is stopped
   */
  readonly node: RaftNode
  /**
   * Handle of the namespace of the mesh. Read it again after a restart.
   *
   * @throws ClosedError while the node is stopped
   */
  readonly cluster: Cluster
  /**
   * Returns the handle of a namespace.
   *
   * @throws ClosedError while the node is stopped; UnknownNamespaceError if it has not joined the namespace
   */
  joined: (namespace: string) => Cluster
  /** Stops the node in an orderly way: a leader first hands over its leadership. Does nothing if the node is stopped. */
  stop: () => Promise<void>
  /** Starts the node with its data, and joins all namespaces of the mesh. Does nothing if the node runs. */
  start: () => Promise<void>
  /** Stops the node and starts it again. */
  restart: () => Promise<void>
}

/** Real nodes in this process, for tests. They use TCP on loopback and a temporary directory. */
export interface TestMesh extends AsyncDisposable {
  /** Namespace that all nodes have joined. */
  readonly namespace: string
  /** All nodes, including those that are stopped. */
  readonly nodes: readonly TestNode[]
  /** Temporary directory with the data of all nodes. `close` deletes it. */
  readonly directory: string
  /**
   * Returns a node by its index.
   *
   * @throws InvalidArgumentError if there is no such node
   */
  at: (index: number) => TestNode
  /**
   * Creates a client with an identity of its own. It gets the `encryptionKey` of the namespace, unless the options have one. It reaches
   * every running node, unless a side of the partition names it.
   *
   * @throws UnknownNamespaceError if the mesh has not joined the namespace; the errors of `RaftNode.client`
   */
  client: (options?: TestClientOptions) => Promise<Client>
  /**
   * Makes all nodes join one more namespace, and waits until it has a leader and the nodes are ready. Returns the handles in the order of
   * `nodes`.
   *
   * @throws ClosedError if a node is stopped; UnavailableError if no leader is elected; the errors of `RaftNode.join`
   */
  join: (namespace: string, options?: TestJoinOptions) => Promise<Cluster[]>
  /**
   * Waits until a node leads, reaches a majority of the voters, and is known as the leader to all members that it reaches. Returns that
   * node. A leader that a partition has cut off does not count.
   *
   * @throws UnavailableError after the timeout, with the state of each node
   */
  leader: (options?: TestWaitOptions) => Promise<TestNode>
  /**
   * Splits the network: nodes and clients reach only those on their own side. The nodes that no side names form one more side, and the
   * clients that no side names reach every node. It replaces an earlier partition, and also holds for nodes that restart.
   *
   * @throws InvalidArgumentError if a side is not an array of nodes and clients of this mesh, or one of them is on two sides
   */
  partition: (...sides: ReadonlyArray<ReadonlyArray<TestNode | Client>>) => Promise<void>
  /** Ends the partition. Resolves when all running nodes are connected again. */
  heal: () => Promise<void>
  /**
   * Runs the cron jobs that are due at `Date.now()` and have a worker, and waits until their runs have ended. Call it before and after
   * each change of a fake clock. It does not wait for the retry of a failed run.
   *
   * @throws UnavailableError after the timeout, with the names of the jobs that are not done
   */
  runDueJobs: (options?: TestWaitOptions) => Promise<void>
  /** Stops all clients and nodes, and deletes their data. It may be called more than once. */
  close: () => Promise<void>
}
