export const SHOP = '/raft/shop'
export const LEDGER = '/raft/ledger'
export const POOL = '/raft/tenants'
export const TENANT = 'anna'

/** With `createNode`, the application also has a state machine of its own and a pool. */
export type NodeKind = 'spawnNode' | 'createNode'

export interface AppConfig {
  readonly kind: NodeKind
  readonly encryptionKey: string
  readonly bootstrap: readonly string[]
  /** Undefined for a client. */
  readonly member?: { readonly dataDir: string, readonly listen: string }
}

export interface Observed {
  /** For each use, the wall times in ms at which it made progress. */
  readonly progress: ReadonlyMap<string, readonly number[]>
  /** Failed calls, writes that happened twice, and lost locks and items. */
  readonly violations: readonly string[]
}

/** Detail of the event `elected`, which a member emits when it begins to lead. */
export interface Elected { readonly namespace: string }

export interface AppMethods {
  /** Resolves with the id of the process that runs the node. */
  start: (config: AppConfig) => Promise<number>
  /** Makes this member the leader of all namespaces. */
  lead: (args: null) => Promise<void>
  /** Begins all uses. Their keys, queues and locks begin with `prefix`. */
  begin: (args: { prefix: string, usesCommandLine: boolean }) => Promise<void>
  /** Lets the counters write without a rest for a moment, so that a fault meets writes that are under way. */
  hurry: (args: null) => Promise<void>
  /** Resolves with the uses that have made no progress since this wall time, each with its first error. */
  waiting: (since: number) => Promise<string[]>
  end: (args: null) => Promise<Observed>
}
