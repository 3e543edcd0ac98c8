import { binarySearch } from '../../base/binary-search.js'

/** One value of the log in the store: a packed block of entries, of which [first, first + count) are valid. */
export interface LogRecord {
  readonly first: number
  /** Number of valid entries. The block may have more: a later record that starts inside this one replaces them. */
  readonly count: number
  /** Position of the record's end, in bytes. Positions are only comparable, because the log does not begin at 0 after a compaction. */
  readonly end: number
  readonly checksum: number
}

const [FIRST, END, CHECKSUM, FIELDS] = [0, 1, 2, 3]

/**
 * The records of a log, in order and without a gap. A record takes 24 bytes here, and an object would take five times as much. That matters
 * because a write that comes alone has a record of its own.
 */
export class LogRecordIndex {
  #numbers: number[] = []
  /** Index after the last entry of the last record. */
  #next = 0

  get length (): number { return this.#numbers.length / FIELDS }
  get lastIndex (): number | undefined { return this.#numbers.length > 0 ? this.#next - 1 : undefined }
  get end (): number | undefined { return this.#numbers.at(END - FIELDS) }

  at (ordinal: number): LogRecord | undefined {
    if (ordinal < 0 || ordinal >= this.length) return undefined
    const numbers = this.#numbers
    const at = ordinal * FIELDS
    const first = numbers[at + FIRST]
    return { first, count: this.#indexAfter(ordinal) - first, end: numbers[at + END], checksum: numbers[at + CHECKSUM] }
  }

  /** Adds a record. The previous record then ends where this one begins. */
  push ({ first, count, end, checksum }: LogRecord): void {
    this.#numbers.push(first, end, checksum)
    this.#next = first + count
  }

  /** Returns the ordinal of the record that has `index`, or of the first record after it. */
  ordinalOf (index: number): number { return binarySearch(0, this.length, at => this.#indexAfter(at) <= index) }

  /** Removes the records before `ordinal`, and returns them. */
  removeBefore (ordinal: number): LogRecord[] {
    const removed = this.#between(0, ordinal)
    this.#numbers = this.#numbers.slice(ordinal * FIELDS)
    return removed
  }

  /** Removes the records from `ordinal` on, and returns them. */
  removeFrom (ordinal: number): LogRecord[] {
    const removed = this.#between(ordinal, this.length)
    this.#next = removed.at(0)?.first ?? this.#next
    this.#numbers.length = ordinal * FIELDS
    return removed
  }

  #indexAfter (ordinal: number): number { return ordinal + 1 < this.length ? this.#numbers[(ordinal + 1) * FIELDS + FIRST] : this.#next }

  #between (from: number, to: number): LogRecord[] { return Array.from({ length: to - from }, (_, i) => this.at(from + i) as LogRecord) }
}
