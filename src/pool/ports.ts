import type { AdoptionPorts } from './adoption-ports.js'
import type { DiskStats, Raft } from '../api/api.js'
import type { Clock } from '../base/async/clock.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { Log } from '../base/log.js'

/** A few texts that a node keeps across restarts. A write is durable when it resolves. */
export interface PoolMemory {
  get: (key: string) => Promise<string | undefined>
  /** Returns the texts whose keys begin with `prefix`, by the rest of their keys. */
  list: (prefix: string) => Promise<Map<string, string>>
  /** Deletes the key if `text` is undefined. */
  set: (key: string, text: string | undefined) => Promise<void>
}

/** Everything that a pool needs from its node. */
export interface PoolPorts {
  readonly raft: Pick<Raft, 'join' | 'client' | 'dropData'> & Partial<Pick<Raft, 'failure' | 'joined'>>
  readonly adoption: AdoptionPorts
  /** Peer id and name of this node. */
  readonly self: string
  readonly nodeName?: string | undefined
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  /** Undefined on a node without a data directory. */
  readonly memory: PoolMemory | undefined
  /** Returns whether a write to this node's disk is overdue. */
  readonly isDiskStalled: () => boolean
  /** Returns the free space of this node's disk. */
  readonly disk: () => Omit<DiskStats, 'directoryBytes'> | undefined
  /** Returns whether a node that shares a group with this one is below its reserve of disk space. */
  readonly isShortOfSpace: (peer: string) => boolean
  /** Aborts when the node's `drain` has ended its consumers and cron workers. */
  readonly shutdown?: AbortSignal | undefined
  /** Leaves the marker of a deleted group among the backups. Resolves once a restart would not lose it. Absent in simulations. */
  readonly markDeleted?: (target: { readonly to: string }, namespace: string, clusterId: string) => Promise<void>
  /** Returns the multiaddrs of this node. */
  readonly addresses: () => string[]
  /** Connects to a peer, unless there is a connection. Resolves with false if that fails. */
  readonly reach: (peer: string, addresses: readonly string[], options: AbortOptions) => Promise<boolean>
}
