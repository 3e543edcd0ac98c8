import type { KvItem } from '../../../kv/store/kv-snapshot.js'
import type { Configuration, Entry, SnapshotMeta } from '../../../raft/types.js'
import type { GroupIdentity } from '../../../storage/index.js'

/** The state machine of a namespace: the built-in key-value store, or one of the program's own. */
export type MachineKind = 'built-in' | 'own'

/** Progress of a migration. Every step is reported when it begins, and long ones again as they advance. */
export interface MigrationProgress {
  /**
   * For the directory: `copy` saves the old data, `switch` changes the format, and `clear` frees the space of the old data. For each
   * namespace: `state` converts its rows or its snapshot, `log` the entries after them, `leases` ends the leases, and `finish` puts the
   * namespace into use.
   */
  readonly step: 'copy' | 'switch' | 'clear' | 'state' | 'log' | 'leases' | 'finish'
  /** Absent for the steps of the directory. */
  readonly namespace?: string | undefined
  /** Work that this step has done: bytes for `copy` and `state`, entries for `log`, leases for `leases`, and otherwise 0. */
  readonly done: number
  /** Work of the whole step, if it is known. */
  readonly total?: number | undefined
}

/** Reports progress. It throws if the migration was aborted. */
export type Advance = (progress: MigrationProgress) => void

/** A group of format 1, in the terms of this version. */
export interface Predecessor extends AsyncDisposable {
  readonly identity: GroupIdentity
  /** The last configuration in the log. Undefined if the node had not got any entry yet. */
  readonly configuration: Configuration | undefined
  /** The highest term that the node has seen. */
  readonly term: number
  readonly lastIndex: number
  readonly lastTerm: number
  /** Id of the key that the newest data is encrypted with. Undefined without encryption at rest. */
  readonly keyId: string | undefined
  /** Returns the state machine that the group had, or undefined if its data fits both kinds. */
  machine: () => Promise<MachineKind | undefined>
  /** Returns the stored state of the key-value store, and the log after it. Each entry's index is the revision of its writes. */
  kv: () => { readonly applied: number, readonly items: AsyncIterable<KvItem[]>, readonly log: AsyncIterable<Entry[]> }
  /** Returns the newest snapshot of a machine of the program's own, and the log after it. */
  own: () => {
    readonly snapshot?: { readonly meta: SnapshotMeta, readonly bytes: number, readonly source: AsyncIterable<Uint8Array> }
    readonly log: AsyncIterable<Entry[]>
  }
}
