import type { AdoptionPorts } from './adoption-ports.js'
import type { DiskStats, Raft } from '../../api/api.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { Clock } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KnownLeases } from '../../base/name-rest.js'
import type { Log } from '../../base/log.js'
import type { PeerId } from '@libp2p/interface'

/** A few texts that a node keeps across restarts. A write is durable when it resolves. */
export interface PoolMemory {
  get: (key: string) => Promise<string | undefined>
  /** Returns the texts whose keys begin with `prefix`, by the rest of their keys. */
  list: (prefix: string) => Promise<Map<string, string>>
  /** Deletes the key if `text` is undefined. */
  set: (key: string, text: string | undefined) => Promise<void>
}

/** How nodes tell each other which group is the directory of the pool. An empty id says only that there is one. */
export interface KnownDirectories {
  /** Names this id to the peers that ask. Undefined: this node knows of no directory. */
  tell: (keys: ResolvedJoinOptions['keys'], id: string | undefined) => void
  /** Stores what this node tells, so that it does so from its next start on, also before the pool is opened. */
  keep: () => Promise<void>
  /** Asks the connected peers, and gives `heard` each id. Resolves when that returns true, or no more responses are expected. */
  ask: (keys: ResolvedJoinOptions['keys'], heard: (id: string) => boolean, options: AbortOptions) => Promise<void>
  /** Returns whether the peer is this node, or proves one of these keys by naming a directory. */
  provesKey: (keys: ResolvedJoinOptions['keys'], peer: PeerId) => Promise<boolean>
  /** Returns whether this node has yet to try one of its bootstrap addresses. */
  isDialing: () => boolean
  /** Returns whether this node has the marker of the destroyed directory with this id. Without an id: of any directory of the pool. */
  isDeleted: (id: string | undefined) => Promise<boolean>
}

/** Everything that a pool needs from its node. */
export interface PoolPorts {
  readonly raft: Pick<Raft, 'join' | 'client'> & Partial<Pick<Raft, 'failure' | 'joined'>>
  readonly adoption: AdoptionPorts
  /** Peer id and name of this node. */
  readonly self: string
  readonly nodeName?: string | undefined
  readonly clock: Clock
  readonly scheduler: Pick<Scheduler, 'upkeep'>
  readonly random: () => number
  readonly log: Log
  /** Undefined on a node without a data directory. */
  readonly memory: PoolMemory | undefined
  /** Returns how long the leases of a namespace may last, according to this node. */
  readonly leasesOf: (namespace: string) => Promise<KnownLeases>
  /** Closes a namespace, and resolves when its data on this node can never be opened again. It is erased in the background. */
  readonly discardData: (namespace: string) => Promise<void>
  readonly directories: KnownDirectories
  /** Says whether the pool serves only this machine. Throws InvalidArgumentError if it does, and the node's options reach further. */
  readonly setLocalOnly?: (isLocalOnly: boolean) => void
  /** Returns whether a write to this node's disk is overdue. */
  readonly isDiskStalled: () => boolean
  /** Returns the free space of this node's disk. */
  readonly disk: () => Omit<DiskStats, 'directoryBytes'> | undefined
  /** Returns whether a node that shares a group with this one is below its reserve of disk space. */
  readonly isShortOfSpace: (peer: string) => boolean
  /** Aborts when the node's `drain` has ended its consumers and cron workers. */
  readonly shutdown?: AbortSignal | undefined
  /** Ends the workers when the pool stops, if they run in another process. `reason` is the error of all later calls. */
  readonly endWorkers?: ((reason: Error) => Promise<void>) | undefined
  /** Leaves the marker of a deleted group among the backups. Resolves once a restart would not lose it. Absent in simulations. */
  readonly markDeleted?: (target: { readonly to: string }, namespace: string, clusterId: string) => Promise<void>
  /** Returns the multiaddrs of this node. */
  readonly addresses: () => string[]
  /** Connects to a peer, unless there is a connection. Resolves with false if that fails. */
  readonly reach: (peer: string, addresses: readonly string[], options: AbortOptions) => Promise<boolean>
}
