import { UNLIMITED_SHARE } from '../../scheduling/scheduler.js'
import { blockHeader, decodeBlock, encodeBlock } from '../../raft/block.js'
import { markFreeable } from '../../base/memory/free.js'
import { decodeConfiguration } from '../../raft/configuration.js'
import { allocateShared, prefixRange } from '../../base/bytes.js'
import { allocateBody, readU32, readU64, withChecksumInPlace, verifyChecksum, writeU32 } from '../../base/codec.js'
import { corruptError, decodeStored } from '../damage.js'
import { deleteRange } from '../delete-range.js'
import { LogRecordIndex } from './log-record-index.js'
import { decodeLogStart, encodeLogStart } from './records.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { LogRecord } from './log-record-index.js'
import type { KeyLayout } from '../keys.js'
import type { LogStart } from './records.js'
import type { OrderedStore, StoreOp, Vault } from '../types.js'
import type { Configuration, Entry } from '../../raft/types.js'

/** Format 1 did not include the checksum of the previous record. */
const LOG_RECORD = 2

/** Index and term of the entry before the log's first. */
export interface LogPosition { readonly index: number, readonly term: number }

/**
 * Returns the data that a record's checksum covers besides its block: the record's key, and the checksum of the previous record. Without
 * the latter, a record that replaced the end of the log could vanish unnoticed and bring the old end back, because no entry would be
 * missing.
 */
function context (key: Uint8Array, previousChecksum: number): Uint8Array {
  const bytes = allocateShared(key.length + 4)
  bytes.set(key)
  writeU32(bytes, key.length, previousChecksum)
  return bytes
}

const lastOf = (record: LogRecord): number => record.first + record.count - 1

/** Facts that a scan of the log collects besides the records. */
export interface LogContents {
  /** First index and term of each run of entries with the same term. */
  readonly terms: Array<{ index: number, term: number }>
  readonly configurations: Array<{ index: number, configuration: Configuration }>
}

/**
 * The log of a group. Each append is one value in the store, because a batch costs by its number of operations and hardly by its bytes. The
 * index of records is in memory, so a read needs no scan.
 *
 * A truncation rewrites nothing. The record that replaces the end of the log starts inside an older record, and from then on the older
 * record ends where the newer one begins. Records that are replaced as a whole are deleted in the same batch. So "truncate and append"
 * writes one value, and is atomic.
 */
export class RecordLog {
  readonly #store: OrderedStore
  readonly #keys: KeyLayout
  readonly #namespace: string
  readonly #vault: Vault
  readonly #records = new LogRecordIndex()
  /** The records up to this first index are known to be in the store. The batches of later ones may still be on their way. */
  #landed = 0
  #start: LogStart = { index: 0, term: 0, firstRecord: 1, previousChecksum: 0 }
  #lastTerm = 0
  /** Position of the first record's start. */
  #from = 0
  /** Incremented when records are removed. A read that began earlier must not mistake a removed record for damage. */
  #epoch = 0

  private constructor (store: OrderedStore, keys: KeyLayout, namespace: string, vault: Vault) {
    this.#store = store
    this.#vault = vault
    this.#keys = keys
    this.#namespace = namespace
  }

  /**
   * Reads the whole log once, in turns of `share`.
   *
   * @throws StoreCorruptError unless every record is intact and continues the previous one
   */
  static async load (
    store: OrderedStore, keys: KeyLayout, namespace: string, vault: Vault, share: Share = UNLIMITED_SHARE
  ): Promise<{ log: RecordLog, contents: LogContents }> {
    const log = new RecordLog(store, keys, namespace, vault)
    const contents: LogContents = { terms: [], configurations: [] }
    const start = await store.get(keys.logStart)
    if (start !== undefined) {
      log.#start = decodeStored(namespace, 'the record of where the log begins',
        () => decodeLogStart(keys.logStart, vault.open(keys.logStart, start)))
    }
    log.#lastTerm = log.#start.term
    const first = keys.logRecord(log.#start.firstRecord)
    let hasOlder = false
    for await (const page of store.range(prefixRange(keys.log))) {
      for (const [key, stored] of page) {
        if (share.isOver) await share.turn()
        if (Buffer.compare(key, first) < 0) hasOlder = true
        else log.#addStoredRecord(key, stored, contents)
      }
    }
    // A power cut has undone a compaction.
    if (hasOlder) await deleteRange(store, { gte: keys.log, lt: first }, { sync: false })
    return { log, contents }
  }

  get start (): LogStart { return this.#start }
  get lastTerm (): number { return this.#lastTerm }
  get bytes (): number { return this.#end - this.#from }
  get isEmpty (): boolean { return this.#records.length === 0 }
  get lastIndex (): number { return this.#records.lastIndex ?? this.#start.index }

  /**
   * Adds entries to the log with one put, whatever their number. Entries from the same index on are replaced. Returns whether there were
   * any.
   */
  append (ops: StoreOp[], entries: readonly Entry[]): boolean {
    const first = entries[0].index
    if (first > this.lastIndex + 1 || first <= this.#start.index) {
      throw new Error(
        `Entries from ${first} on do not fit the log of ${this.#namespace}, ` +
        `which has entries ${this.#start.index + 1} to ${this.lastIndex}`)
    }
    const truncates = first <= this.lastIndex
    if (truncates) this.#truncate(ops, first)
    const key = this.#keys.logRecord(first)
    const value = withChecksumInPlace(LOG_RECORD, context(key, this.#lastChecksum), encodeBlock(entries, allocateBody))
    ops.push(this.#vault.put(key, markFreeable(value)))
    this.#records.push({ first, count: entries.length, end: this.#end + value.length, checksum: readU32(value, 1) })
    this.#lastTerm = entries[entries.length - 1].term
    return truncates
  }

  /** Replaces the whole log, because a snapshot was installed. */
  reset (ops: StoreOp[], start: LogPosition): void {
    for (const record of this.#records.removeFrom(0)) ops.push({ type: 'del', key: this.#keys.logRecord(record.first) })
    this.#landed = 0
    this.#from = 0
    this.#epoch++
    this.#lastTerm = start.term
    this.#setStart(ops, start, 0)
  }

  /**
   * Deletes records whose entries are all at or below `start.index`. A record that continues beyond it stays until all of its entries may
   * be deleted.
   *
   * The batch need not be synced. If a power cut undoes it, deleted records return, and the next compaction's `LogStart`
   * tells which ones are valid. Without it, a returned record could bring back entries that a newer record had replaced, if that
   * newer record was deleted too.
   */
  compact (ops: StoreOp[], start: LogPosition): void {
    if (start.index <= this.#start.index) return
    if (start.index > this.lastIndex) {
      throw new Error(
        `Cannot compact up to index ${start.index}, which is beyond the log of ${this.#namespace}, which ends at ${this.lastIndex}`)
    }
    let { previousChecksum } = this.#start
    for (const record of this.#records.removeBefore(this.#records.ordinalOf(start.index + 1))) {
      ops.push({ type: 'del', key: this.#keys.logRecord(record.first) })
      this.#from = record.end
      previousChecksum = record.checksum
    }
    this.#epoch++
    this.#setStart(ops, start, previousChecksum)
  }

  /**
   * Returns entries from `from` on: up to `maxBytes` of data, and at least one. Returns none if `from` is compacted or after the end. Read
   * only from an index that is durable: a record that is still on its way to the store ends the result early.
   */
  async read (from: number, maxBytes: number, share: Share = UNLIMITED_SHARE): Promise<Entry[]> {
    const entries: Entry[] = []
    let bytes = 0
    const epoch = this.#epoch
    if (from <= this.#start.index) return entries
    for (let ordinal = this.#records.ordinalOf(from); ordinal < this.#records.length; ordinal++) {
      const record = this.#records.at(ordinal) as LogRecord
      const block = await this.#load(record, this.#checksumBefore(ordinal))
      if (share.isOver) await share.turn()
      // Some of the entries may just have been replaced by another leader's. The mixture would be a log that no member has.
      if (epoch !== this.#epoch) return await this.read(from, maxBytes, share)
      if (block === undefined) break
      for (const entry of block.slice(Math.max(from - record.first, 0), record.count)) {
        bytes += entry.data.length + (entry.note?.length ?? 0)
        if (entries.length > 0 && bytes > maxBytes) return entries
        entries.push(entry)
      }
    }
    return entries
  }

  /** Returns the size of the records that have entries after `index`. */
  bytesAfter (index: number): number { return this.#end - this.#startOf(this.#records.ordinalOf(index + 1)) }

  /**
   * Returns the first index from which the entries up to `latest` take at most `maxBytes` on disk. Counts whole records, also the one that
   * has `latest`. Returns `latest` itself if no record fits, and the first index of the log if `latest` is compacted.
   */
  tailStart (latest: number, maxBytes: number): number {
    let ordinal = this.#records.ordinalOf(latest)
    const end = this.#records.at(ordinal)?.end ?? this.#end
    while (ordinal > 0 && end - this.#startOf(ordinal - 1) <= maxBytes) ordinal--
    const record = this.#records.at(ordinal)
    return record === undefined ? latest : Math.max(Math.min(record.first, latest), this.#start.index + 1)
  }

  /** Checksum of the last record. The next record refers to it. */
  get #lastChecksum (): number { return this.#checksumBefore(this.#records.length) }

  /** Returns the checksum of the record before an ordinal, or 0; see {@link context}. */
  #checksumBefore (ordinal: number): number { return this.#records.at(ordinal - 1)?.checksum ?? this.#start.previousChecksum }

  /** Position of the log's end. */
  get #end (): number { return this.#records.end ?? this.#from }

  /** Returns the position where a record starts. */
  #startOf (ordinal: number): number { return this.#records.at(ordinal - 1)?.end ?? this.#from }

  /** @param previousChecksum - checksum of the record before the oldest one that is left */
  #setStart (ops: StoreOp[], { index, term }: LogPosition, previousChecksum: number): void {
    this.#start = { index, term, firstRecord: this.#records.at(0)?.first ?? index + 1, previousChecksum }
    ops.push(this.#vault.put(this.#keys.logStart, encodeLogStart(this.#keys.logStart, this.#start)))
  }

  /** Removes the records that begin at or after `from`. The record before them is cut off when the next one is added. */
  #truncate (ops: StoreOp[], from: number): void {
    const ordinal = this.#records.ordinalOf(from)
    const cut = this.#records.at(ordinal) as LogRecord
    // A record that begins at `from` is also overwritten under its own key. Deleting it first is harmless, and needs no special case.
    const gone = this.#records.removeFrom(cut.first < from ? ordinal + 1 : ordinal)
    this.#landed = Math.min(this.#landed, from - 1)
    for (const record of gone) ops.push({ type: 'del', key: this.#keys.logRecord(record.first) })
    this.#epoch++
  }

  /** Returns all entries of the record's block. Undefined if the record was removed meanwhile, or is not in the store yet. */
  async #load (record: LogRecord, previousChecksum: number): Promise<Entry[] | undefined> {
    const epoch = this.#epoch
    const key = this.#keys.logRecord(record.first)
    const stored = await this.#store.get(key)
    const value = stored === undefined ? undefined : decodeStored(this.#namespace, `the log at index ${record.first}`,
      () => this.#vault.open(key, stored))
    if (value !== undefined && value.length >= 5 && readU32(value, 1) === record.checksum) {
      if (epoch === this.#epoch) this.#landed = Math.max(this.#landed, record.first)
      return decodeStored(this.#namespace, `the log at index ${record.first}`,
        () => decodeBlock(verifyChecksum(LOG_RECORD, context(key, previousChecksum), value)))
    }
    if (epoch !== this.#epoch || record.first > this.#landed) return undefined
    throw corruptError(this.#namespace, `the log at index ${record.first} ${value === undefined ? 'is missing' : 'has changed on disk'}`)
  }

  #addStoredRecord (key: Uint8Array, stored: Uint8Array, contents: LogContents): void {
    const at = decodeStored(this.#namespace, 'a key of the log', () => {
      if (key.length !== this.#keys.log.length + 8) throw new Error(`it has ${key.length} bytes`)
      return readU64(key, this.#keys.log.length)
    })
    const expected = this.lastIndex + 1
    if (at > expected) {
      throw corruptError(this.#namespace, `entries ${expected} to ${at - 1} are missing from the log, which continues at ${at}`)
    }
    const previousChecksum = this.#lastChecksum
    const { value, entries } = decodeStored(this.#namespace, `the log at index ${at}`, () => {
      const value = this.#vault.open(key, stored)
      const block = verifyChecksum(LOG_RECORD, context(key, previousChecksum), value)
      const header = blockHeader(block)
      const entries = decodeBlock(block)
      if (header.firstIndex !== at || header.count !== entries.length || entries.length === 0) {
        throw new Error(`its block has ${entries.length} entries from ${header.firstIndex} on`)
      }
      return { value, entries }
    })
    const record: LogRecord = { first: at, count: entries.length, end: this.#end + value.length, checksum: readU32(value, 1) }
    if (lastOf(record) <= this.#start.index) {
      throw corruptError(this.#namespace,
        `entries ${at} to ${lastOf(record)} are compacted, but their record is still valid: ` +
        `the log begins after index ${this.#start.index}`)
    }
    if (at < expected) this.#cut(at, contents)
    this.#records.push(record)
    this.#landed = at
    for (const entry of entries) this.#addToContents(entry, contents)
  }

  /** Forgets the contents from index `at` on, because the next record replaces them. */
  #cut (at: number, contents: LogContents): void {
    if (!this.isEmpty && at <= this.#start.index) {
      throw corruptError(this.#namespace,
        `the log was replaced from ${at} on, but that part is compacted (it begins after ${this.#start.index})`)
    }
    const { terms, configurations } = contents
    while (terms.length > 0 && (terms.at(-1)?.index ?? 0) >= at) terms.pop()
    while (configurations.length > 0 && (configurations.at(-1)?.index ?? 0) >= at) configurations.pop()
    this.#lastTerm = terms.at(-1)?.term ?? this.#start.term
  }

  #addToContents (entry: Entry, { terms, configurations }: LogContents): void {
    if (entry.index <= this.#start.index) return
    if (entry.term < this.#lastTerm) {
      throw corruptError(this.#namespace, `term ${entry.term} at index ${entry.index} follows term ${this.#lastTerm}`)
    }
    if (terms.at(-1)?.term !== entry.term) terms.push({ index: entry.index, term: entry.term })
    this.#lastTerm = entry.term
    if (entry.kind === 'config') {
      const configuration = decodeStored(this.#namespace, `the configuration at index ${entry.index}`,
        () => decodeConfiguration(entry.data))
      configurations.push({ index: entry.index, configuration })
    }
  }
}

/** Returns the term of `index` in a log that begins after `start`. Undefined if the log does not have that entry. */
export function termAt (contents: LogContents, start: LogPosition, lastIndex: number, index: number): number | undefined {
  if (index === start.index) return start.term
  if (index < start.index || index > lastIndex) return undefined
  let term: number | undefined
  for (const run of contents.terms) {
    if (run.index > index) break
    term = run.term
  }
  return term
}
