import { Fifo } from '../../base/async/fifo.js'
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
interface Compaction { readonly compactTo: { readonly index: number, readonly term: number } }
type Item = { readonly bytes: number } & (Compaction | { readonly write: StorageWrite, readonly install: SnapshotInstall | undefined })

/** Overhead of each write and of each entry, in bytes. The size of a batch includes it, as well as the data of the entries. */
const WRITE_BYTES = 256
const ENTRY_BYTES = 64

/** The writes of one group that wait for a batch, in order. */
export class PendingWrites {
  readonly #storage: Pick<GroupStorage, 'append' | 'compact'>
  readonly #items = new Fifo<Item>()
  #urgent = false
  #added = 0
  #removed = 0

  constructor (storage: Pick<GroupStorage, 'append' | 'compact'>) {
    this.#storage = storage
  }

  get empty (): boolean { return this.#items.length === 0 }
  /**
   * False if nothing waits for these writes, as with a new commit index alone. They can then go to disk together
   * with the next urgent write.
   */
  get urgent (): boolean { return this.#urgent }

  /** Size of the waiting writes, with their overhead. */
  get bytes (): number { return this.#added - this.#removed }
  /** Total size of all writes that have left this queue, with their overhead. */
  get removedBytes (): number { return this.#removed }

  /** Size of the entries that wait. */
  get entryBytes (): number {
    let bytes = 0
    for (const item of this.#items) if ('write' in item) for (const { data } of item.write.entries) bytes += data.length
    return bytes
  }

  add (write: StorageWrite, install: SnapshotInstall | undefined): void {
    let bytes = WRITE_BYTES
    for (const { data } of write.entries) bytes += ENTRY_BYTES + data.length
    this.#push({ write, install, bytes })
    this.#urgent ||= write.mustSync || write.messages.length > 0 || write.snapshot !== undefined || write.entries.length > 0
  }

  /** Removes the log up to `index`. Does not wait for another write, because a quiet group may have none for a long time. */
  compact (index: number, term: number): void {
    this.#push({ compactTo: { index, term }, bytes: WRITE_BYTES })
    this.#urgent = true
  }

  /**
   * Adds the operations of the first writes to `ops`, until these count for `bytes`. The caller must pass on the returned writes once the
   * operations are durable.
   */
  build (ops: StoreOp[], bytes = this.bytes): { writes: DurableWrite[], sync: boolean } {
    const writes: DurableWrite[] = []
    let sync = false
    for (const item of this.#take(bytes)) {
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
    this.#items.drain()
    this.#removed = this.#added
    this.#urgent = false
  }

  #push (item: Item): void {
    this.#items.push(item)
    this.#added += item.bytes
  }

  /** Removes the first writes, and merges those that follow each other. */
  #take (bytes: number): Array<MergedWrite | Compaction> {
    const taken: Array<MergedWrite | Compaction> = []
    for (const end = this.#removed + bytes; this.#removed < end;) {
      const item = this.#items.shift()
      if (item === undefined) break
      this.#removed += item.bytes
      const last = taken.at(-1)
      if (!('write' in item)) taken.push(item)
      else if (!(last instanceof MergedWrite) || item.install !== undefined || !last.merge(item.write)) {
        taken.push(new MergedWrite(item.write, item.install))
      }
    }
    if (this.empty) this.#urgent = false
    return taken
  }
}
