import type { ProfilerMethods } from './profiler.js'
import type {
  BatchOperation, ClusterState, ClusterStats, Consistency, JoinOptions, NodeLimitOptions, NodeStats, Role, Written
} from 'raftmesh'

/** The join options that can be sent to another process. */
export type RemoteJoinOptions = Omit<JoinOptions, 'signal' | 'machine'>

export interface NodeConfig {
  readonly dataDir: string
  readonly listen: readonly string[]
  /** Addresses of other nodes of the mesh. Empty for the first node. */
  readonly bootstrap: readonly string[]
  /** As a protobuf. Default: created at the first start and kept in the data directory. */
  readonly privateKey?: Uint8Array
  readonly limits?: NodeLimitOptions
  /** Default: that of `createNode`. */
  readonly name?: string
}

export interface NodeInfo { readonly peer: string, readonly addresses: readonly string[] }

export interface RemoteMember {
  readonly peer: string
  readonly incarnation: string
  readonly voter: boolean
  readonly leader: boolean
  readonly self: boolean
}

interface Named { readonly namespace: string }

/** Methods that a node process offers to its parent over IPC. Each one is a call of the public API. */
export interface NodeMethods extends ProfilerMethods {
  start: (config: NodeConfig) => Promise<NodeInfo>
  /** Resolves when the namespace is hosted, not when it has a leader. */
  join: (args: Named & { options?: RemoteJoinOptions }) => Promise<void>
  leave: (args: Named) => Promise<void>
  connectedPeers: (args: null) => Promise<string[]>
  namespaces: (args: null) => Promise<string[]>

  set: (args: Named & { key: string | Uint8Array, value: string | Uint8Array, forward?: boolean, timeoutMs?: number }) => Promise<Written>
  get: (args: Named & { key: string, consistency?: Consistency, timeoutMs?: number }) => Promise<string | undefined>
  delete: (args: Named & { key: string }) => Promise<Written>
  keys: (args: Named & { prefix?: string, consistency?: Consistency, limit?: number, after?: string }) => Promise<string[]>
  batch: (args: Named & { operations: readonly BatchOperation[] }) => Promise<Written>
  barrier: (args: Named & { timeoutMs?: number }) => Promise<number>
  /** Acquires a lock and releases it. */
  lock: (args: Named & { name: string, wait?: number }) => Promise<void>
  /** All keys under a prefix in this node's own state, which may be behind. */
  dump: (args: Named & { prefix: string }) => Promise<Array<[key: string, value: string]>>

  waitForLeader: (args: Named & { timeoutMs?: number }) => Promise<string>
  /** Waits until this node sees exactly this number of voters, and of learners if given. */
  waitForMembers: (args: Named & { voters: number, learners?: number, timeoutMs?: number }) => Promise<RemoteMember[]>
  waitForState: (args: Named & { states: readonly ClusterState[], timeoutMs?: number }) => Promise<ClusterState>
  isLeader: (args: Named) => Promise<boolean>
  members: (args: Named) => Promise<RemoteMember[]>
  stats: (args: Named) => Promise<ClusterStats>
  nodeStats: (args: null) => Promise<NodeStats>
  /** Bytes in use on and off the JavaScript heap, after a garbage collection. */
  memory: (args: null) => Promise<number>
  removeServer: (args: Named & { peer: string, force?: boolean }) => Promise<void>
  addLearner: (args: Named & { peer: string, incarnation?: string }) => Promise<void>
  addVoter: (args: Named & { peer: string, incarnation?: string }) => Promise<void>
  joinVoter: (args: Named) => Promise<void>
  ready: (args: Named & { timeoutMs?: number }) => Promise<void>
  /** Leaves the group for good. */
  leaveGroup: (args: Named) => Promise<void>
  transferLeadership: (args: Named & { to?: string }) => Promise<void>
  setRole: (args: Named & { peer: string, role: Role | 'default', prefix?: string }) => Promise<void>

  /** Leaves all groups for good, then closes. */
  stopForGood: (args: null) => Promise<void>
  /** Closes the node. Rejects if something of it would keep its process alive. The process can then start another node. */
  close: (args: null) => Promise<void>
}

/** Events of a node process, by name. */
export interface NodeEvents {
  'peer:connect': { peer: string }
  'peer:disconnect': { peer: string }
  'formation': { namespace: string, phase: string, detail: string, elapsedMs: number }
  'leader': { namespace: string, leader?: string, term: number }
  'members': { namespace: string, voters: number, learners: number, index: number }
  'state': { namespace: string, state: ClusterState, previous: ClusterState }
  'failed': { namespace: string, message: string }
}
