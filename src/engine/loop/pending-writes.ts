import type { Entry, HardState, Message, SnapshotMeta, StorageAck, StorageWrite } from '../../raft/types.js'
import type { GroupStorage, StoreOp } from '../../storage/types.js'

/** A snapshot that is being installed. It adds its own operations to the batch that contains its {@link StorageWrite}. */
export interface SnapshotInstall {
  readonly meta: SnapshotMeta
  addTo: (ops: StoreOp[]) => void
}

/** Several writes of the core that go to disk as one, because they were queued while another batch was being synced. */
class MergedWrite {
  #entries: Entry[] | undefined
  entries: readonly Entry[]
  hardState: HardState | undefined
  mustSync: boolean
  readonly snapshot: SnapshotMeta | undefined
  readonly messages: Message[]
  readonly acks: StorageAck[]

  constructor (write: StorageWrite, readonly install: SnapshotInstall | undefined) {
    this.entries = write.entries
    this.hardState = write.hardState
    this.mustSync = write.mustSync
    this.snapshot = write.snapshot
    this.messages = [...write.messages]
    this.acks = [write.ack]
  }

  /**
   * Adds `write` to this one. Returns false if it truncates what this one appends, or installs a snapshot. Then it must be a
   * separate write after this one.
   */
  merge (write: StorageWrite): boolean {
    const last = this.entries.at(-1)
    if (write.snapshot !== undefined) return false
    if (last !== undefined && write.entries.length > 0) {
      if (write.entries[0].index !== last.index + 1) return false
      // Copy before the first merge, because the array belongs to the core.
      this.#entries ??= [...this.entries]
      for (const entry of write.entries) this.#entries.push(entry)
      this.entries = this.#entries
    } else if (last === undefined) {
      this.entries = write.entries
      this.#entries = undefined
    }
    this.hardState = write.hardState ?? this.hardState
    this.mustSync ||= write.mustSync
    for (const message of write.messages) this.messages.push(message)
    this.acks.push(write.ack)
    return true
  }
}

/** A write that has become durable. Its messages can now be sent, and the core gets its acknowledgements. */
export type DurableWrite = Pick<MergedWrite, 'messages' | 'acks' | 'install'>
type Item = MergedWrite | { readonly compactTo: { readonly index: number, readonly term: number } }

/** The writes of one group that wait for the next batch, in order. */
export class PendingWrites {
  readonly #storage: Pick<GroupStorage, 'append' | 'compact'>
  readonly #items: Item[] = []
  #urgent = false

  constructor (storage: Pick<GroupStorage, 'append' | 'compact'>) {
    this.#storage = storage
  }

  get empty (): boolean { return this.#items.length === 0 }
  /**
   * False if nothing waits for these writes, as with a new commit index alone. They can then go to disk together
   * with the next urgent write.
   */
  get urgent (): boolean { return this.#urgent }

  /** Size of the entries that wait. */
  get entryBytes (): number {
    let bytes = 0
    for (const item of this.#items) if (item instanceof MergedWrite) for (const { data } of item.entries) bytes += data.length
    return bytes
  }

  add (write: StorageWrite, install: SnapshotInstall | undefined): void {
    const last = this.#items.at(-1)
    if (!(last instanceof MergedWrite) || install !== undefined || !last.merge(write)) this.#items.push(new MergedWrite(write, install))
    this.#urgent ||= write.mustSync || write.messages.length > 0 || write.snapshot !== undefined || write.entries.length > 0
  }

  /** Removes the log up to `index`. Does not wait for another write, because a quiet group may have none for a long time. */
  compact (index: number, term: number): void {
    this.#items.push({ compactTo: { index, term } })
    this.#urgent = true
  }

  /** Adds the operations of all waiting writes to `ops`. The caller must pass on the returned writes once the operations are durable. */
  build (ops: StoreOp[]): { writes: DurableWrite[], sync: boolean } {
    const writes: DurableWrite[] = []
    let sync = false
    const items = this.#items.splice(0)
    this.clear()
    for (const item of items) {
      if (!(item instanceof MergedWrite)) {
        this.#storage.compact(ops, item.compactTo.index, item.compactTo.term)
        // A store may lose an unsynced batch and keep a later one. The log records that this compaction deletes would then stay on disk,
        // before the start mark that the next compaction writes.
        sync = true
        continue
      }
      const { snapshot, entries, hardState, mustSync, messages, acks } = item
      this.#storage.append(ops, { snapshot, entries, hardState, mustSync, messages, ack: acks[acks.length - 1] })
      item.install?.addTo(ops)
      sync ||= mustSync
      writes.push(item)
    }
    return { writes, sync }
  }

  clear (): void {
    this.#items.length = 0
    this.#urgent = false
  }
}
