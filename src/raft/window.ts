import type { Entry } from './types.js'

/** Bytes that an entry counts in addition to its data, so that a limit in bytes also limits the number of empty entries. */
const ENTRY_OVERHEAD = 32
export const entryBytes = (entry: Entry): number => dataBytes(entry.data, entry.note)
export const dataBytes = (data: Uint8Array, note?: Uint8Array): number => data.length + (note?.length ?? 0) + ENTRY_OVERHEAD

const DROPPED = undefined

/** The last entries of the log, in memory. */
export class EntryWindow {
  #slots: Array<Entry | undefined> = []
  /** Number of unused slots at the front. They are removed from time to time, because each removal moves all other slots. */
  #head = 0
  /** Index after the last entry. */
  next: number
  bytes = 0

  constructor (next: number) { this.next = next }

  /** Index of the first entry in memory; `next` if there is none. */
  get first (): number { return this.next - (this.#slots.length - this.#head) }

  get (index: number): Entry | undefined {
    return index >= this.first && index < this.next ? this.#slots[this.#slots.length - (this.next - index)] : undefined
  }

  push (entry: Entry): void {
    this.#slots.push(entry)
    this.next++
    this.bytes += entryBytes(entry)
  }

  /** Returns the entries from `from` to before `to`, which must be in memory: at most `maxBytes`, but at least one. */
  slice (from: number, to: number, maxBytes: number): Entry[] {
    const start = this.#slots.length - (this.next - from)
    const limit = start + (to - from)
    let end = start
    let bytes = 0
    while (end < limit) {
      bytes += entryBytes(this.#slots[end] as Entry)
      if (bytes > maxBytes && end > start) break
      end++
    }
    // Slots at or after the head are never empty.
    return this.#slots.slice(start, end) as Entry[]
  }

  /** Removes the entries from `index` on. Returns their bytes. */
  truncate (index: number): number {
    let bytes = 0
    while (this.next > index && this.#slots.length > this.#head) {
      bytes += entryBytes(this.#slots.pop() as Entry)
      this.next--
    }
    this.next = index
    this.bytes -= bytes
    return bytes
  }

  /** Removes the entries up to `index`. */
  dropTo (index: number): void {
    while (this.first <= index && this.#head < this.#slots.length) this.#dropFirst()
  }

  /** Removes the oldest entries up to `index`, until at most `maxBytes` are left. */
  shrink (index: number, maxBytes: number): void {
    while (this.bytes > maxBytes && this.first <= index && this.#head < this.#slots.length) this.#dropFirst()
  }

  /** Removes all entries. The next one has the index `next`. */
  reset (next: number): void {
    this.#slots = []
    this.#head = 0
    this.next = next
    this.bytes = 0
  }

  #dropFirst (): void {
    this.bytes -= entryBytes(this.#slots[this.#head] as Entry)
    this.#slots[this.#head++] = DROPPED
    if (this.#head === this.#slots.length) {
      this.#slots.length = 0
      this.#head = 0
    } else if (this.#head >= 1_024 && this.#head * 2 > this.#slots.length) {
      this.#slots.splice(0, this.#head)
      this.#head = 0
    }
  }
}
