import type { PoolPlacement, PoolStatus } from '../../src/index.js'

export interface PoolStart {
  readonly dataDir: string
  readonly bootstrap: readonly string[]
  readonly repairAfter: number
  /** Number of nodes that found the directory, if this is one of them. */
  readonly founders: number | undefined
}

/** The methods of pool-process.ts. A `name` is one in the pool. */
export interface PoolMethods {
  /** Starts the node and opens the pool. Returns its address. */
  start: (args: PoolStart) => Promise<string>
  /** Opens a name and writes a key. Returns the ms for both, and the cluster id of the group that has acknowledged the write. */
  write: (args: { name: string, key: string, value: string, create?: boolean }) => Promise<{ ms: number, clusterId: string | undefined }>
  /** Returns all rows of a namespace, and the voters that its group has. */
  read: (args: { name: string }) => Promise<{ rows: Array<[key: string, value: string]>, voters: string[] }>
  /** Returns the cluster id of each copy on this node, by name. */
  copies: (args: null) => Promise<Map<string, string | undefined>>
  placements: (args: null) => Promise<PoolPlacement[]>
  status: (args: null) => Promise<PoolStatus>
  drain: (args: { peer: string }) => Promise<void>
  directoryVoters: (args: null) => Promise<string[]>
}
