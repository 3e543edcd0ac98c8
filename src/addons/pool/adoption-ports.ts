import type { End } from './adoption.js'
import type { JoinOptions } from '../../api/api.js'
import type { AbortOptions } from '../../base/async/signals.js'

export interface BackupPiece {
  readonly name: string
  readonly ticket: string
  readonly position: number
  readonly data: Uint8Array
  readonly last: boolean
}

/** The data of a namespace that is closed on this node. */
export type StoredCopy = Pick<End, 'revision' | 'leaseMs'> & NonNullable<End['copy']>

export interface NewGroup {
  /** Its cluster id. */
  readonly id: string
  /** The last revision of the old group. */
  readonly revision: number
  readonly from: 'backup' | 'copy'
  readonly countTime?: boolean | undefined
  /** Cluster ids of the name's earlier groups in this pool. */
  readonly ended?: readonly string[] | undefined
}

/** Everything that adoptions need from a node. `options` are those with which the namespace is joined. */
export interface AdoptionPorts {
  /** Returns 16 random hex digits, which nobody can guess. */
  newId: () => string
  /** Sends a piece of a backup to a node, which may be this one. */
  send: (peer: string, piece: BackupPiece, options: AbortOptions) => Promise<void>
  /** Passes the pieces for this pool to `receive`, until the returned function is called. */
  listen: (receive: (piece: BackupPiece) => Promise<void>) => () => void
  /** Stores a piece of the backup for the group `id`. After the last one, it checks the whole backup. */
  keep: (id: string, piece: BackupPiece, options: JoinOptions) => Promise<void>
  discard: (id: string) => Promise<void>
  /** Returns whether an adoption has closed the log of this node's group. */
  isClosed: (namespace: string) => boolean
  /** Closes the log for an adoption, or opens it again if that is undefined. This node must lead, and the configuration be unchanged. */
  setClosing: (namespace: string, adoption: string | undefined, options: { expectedIndex: number, signal: AbortSignal }) => Promise<End>
  /** Returns undefined if this node has no data. The namespace must be closed, as for the next two. */
  inspect: (namespace: string, options: JoinOptions) => Promise<StoredCopy | undefined>
  /** Returns the time that the new group would count for ttls and delays if it were founded now, in ms. */
  timeToCount: (namespace: string, group: NewGroup, options: JoinOptions) => Promise<number>
  /** Makes this node the only member of the new group, unless it has that group already. */
  found: (namespace: string, group: NewGroup, options: JoinOptions, signal: AbortSignal) => Promise<void>
  /** Sets the data aside, unless it is of the group `adopted`. */
  setAside: (namespace: string, adopted: string, options: JoinOptions) => Promise<void>
}
