import { unshared } from '../../base/bytes.js'
import { decodeChanges, encodeChanges, refersTo } from './kv-change.js'
import type { LoggedCommand } from './kv-change.js'
import type { KvChange } from '../commands/kv-types.js'

/** Estimated bytes of a list in memory, besides its changes. */
const OVERHEAD = 256

/**
 * Changes in the order of their revisions, encoded. Most are never watched, and the objects would cost more time and memory than the bytes.
 * They are decoded when a watch reads them, and forgotten at the next garbage collection.
 */
export class ChangeList {
  /** Revision of the last change. */
  readonly last: number
  /** The changes, encoded. Values may be references to the log entry `logged`. */
  encoded: Uint8Array
  #entry: LoggedCommand | undefined
  #decoded: WeakRef<readonly KvChange[]> | undefined

  /**
   * @param changes - at least one
   * @param entry - the part of a log entry whose commands have made the changes. Without it, all values are copied
   */
  constructor (changes: readonly KvChange[], entry?: LoggedCommand) {
    this.last = changes[changes.length - 1].revision
    this.encoded = encodeChanges(changes, entry)
    this.#entry = entry !== undefined && refersTo(entry, changes) ? entry : undefined
  }

  /** Index of the log entry that the encoded changes refer to. Undefined if they are complete. */
  get logged (): number | undefined { return this.#entry?.index }

  /** Size of the changes, with the part of the log entry that they refer to. */
  get bytes (): number { return this.encoded.length + (this.#entry?.data.length ?? 0) }

  /** Estimated size in memory. */
  get size (): number { return this.bytes + OVERHEAD }

  /**
   * Copies the parts that are views of much larger buffers, which would otherwise stay in memory with this list. Call it before the list is
   * kept.
   */
  detach (): void {
    this.encoded = unshared(this.encoded)
    if (this.#entry !== undefined) this.#entry = { ...this.#entry, data: unshared(this.#entry.data) }
  }

  get changes (): readonly KvChange[] {
    const known = this.#decoded?.deref()
    if (known !== undefined) return known
    const changes = decodeChanges(this.encoded, (_index, offset, length) => this.#valueAt(offset, length))
    this.#decoded = new WeakRef(changes)
    return changes
  }

  #valueAt (offset: number, length: number): Uint8Array {
    const { data, start = 0 } = this.#entry as LoggedCommand
    return data.subarray(offset - start, offset - start + length)
  }
}

/** Returns the changes of the lists that do not end before `revision`, oldest first. */
export function * changesFrom (lists: readonly ChangeList[], revision: number): Generator<readonly KvChange[]> {
  // Most watches need only the newest lists, so this looks from the end.
  for (let i = lists.findLastIndex(({ last }) => last < revision) + 1; i < lists.length; i++) yield lists[i].changes
}
