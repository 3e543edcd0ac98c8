import { mayPauseAt } from '../../scheduling/steps.js'
import { allocateShared, byteString, concat, isBefore, isWithin, equalBytes, keyAfter, prefixEnd } from '../../base/bytes.js'
import { corruptError, decodeStored } from '../../storage/damage.js'
import { Reader, readU64, u64, Writer } from '../../base/codec.js'
import { firstKey, KEYS_PER_BATCH } from '../../storage/index.js'
import { decodeChanges, splitChanges } from '../history/kv-change.js'
import {
  CELL_TABLES, checkedRow, decodeHistoryChunk, decodeRecord, decodeRow, encodeFingerprint, encodeHistoryChunk, encodeMeta, encodeRecord,
  encodeRow, KvKeys, RECORD_TABLES, ROW_NUMBERS
} from '../rows/kv-rows.js'
import { cellName, isDeleted, pendingCells } from '../rows/overlay.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { markFreeable } from '../../base/memory/free.js'
import { completeChunks } from '../history/history-chunk-builder.js'
import { loadValues } from '../history/logged-values.js'
import { KvSnapshotWriter } from './kv-snapshot.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { ByteRange } from '../../base/bytes.js'
import type { EncodedHistoryChunk } from '../history/history-chunk-builder.js'
import type { ReadValue } from '../history/kv-change.js'
import type { HistoryChunk } from '../history/history.js'
import type { ReadableLog } from '../history/logged-values.js'
import type { KvMeta, Table } from '../rows/kv-rows.js'
import type { KvChange, KvRow } from '../commands/kv-types.js'
import type { Cell, Layer, NamedCell, Overlay, SpanRead, TableSpan } from '../rows/overlay.js'
import type { StateCheck } from '../rows/state-check.js'
import type { OrderedStore, StoreOp, StoreSnapshot, Vault } from '../../storage/index.js'

/** Size from which on a scan looks at the clock before it decodes a cell. */
const LARGE_CELL_BYTES = 16 * 1024

interface ScanOptions extends SpanRead {
  readonly withoutValues?: boolean
  /** Whether to look each cell up by its key, too. LevelDB uses other parts of its files for that than for a scan. */
  readonly probe?: boolean
  /** The share in whose turns the cells are decoded. Default: it never pauses. */
  readonly share?: Share | undefined
}

/** A consistent view of the tables: a snapshot of the store, and the layers of newer cells that are not in the store yet, oldest first. */
export interface TableSnapshot {
  readonly snapshot?: StoreSnapshot
  readonly layers: readonly Overlay[]
  /** The time for reading it. */
  readonly share: Share
}

/** Parts that all generations of the tables share. Without `log`, the history must not refer to log entries. */
export interface KvTablesParts {
  readonly namespace: string
  readonly store: OrderedStore
  readonly vault: Vault
  readonly slot: number
  readonly log?: ReadableLog | undefined
}

/** The machine's tables in the store, for one generation. This class knows the key and the encoding of each thing. */
export class KvTables {
  readonly #parts: KvTablesParts
  readonly #namespace: string
  readonly #store: OrderedStore
  readonly #vault: Vault
  /** Made when they are needed. */
  #keys: KvKeys | undefined
  readonly #prefixes = new LazyMap<Table, Uint8Array>()

  constructor (parts: KvTablesParts, readonly generation: number) {
    this.#parts = parts
    this.#namespace = parts.namespace
    this.#store = parts.store
    this.#vault = parts.vault
  }

  get keys (): KvKeys { return this.#keys ??= new KvKeys(this.#namespace, this.#parts.slot) }

  dropCache (): void {
    this.#keys = undefined
    this.#prefixes.clear()
  }

  /** Returns the tables of another generation. */
  of (generation: number): KvTables { return new KvTables(this.#parts, generation) }

  /** Returns the key in the store of a table's key. */
  storeKey ({ table, key }: Pick<Cell, 'table' | 'key'>): Uint8Array {
    const prefix = this.#prefix(table)
    const at = allocateShared(prefix.length + key.length)
    at.set(prefix)
    at.set(key, prefix.length)
    return at
  }

  /**
   * Returns the generations that have rows in the store. It jumps from the first key of each to the next generation.
   *
   * @throws StoreCorruptError
   */
  async storedGenerations (): Promise<number[]> {
    const found: number[] = []
    const { keys } = this
    const { lt } = keys.all
    for (let gte = keys.all.gte; ;) {
      const key = await firstKey(this.#store, { gte, lt })
      if (key === undefined) return found
      const generation = decodeStored(this.#namespace, 'a key of its rows', () => keys.generationOf(key))
      // A damaged file can return a key before the range, and this loop would never end.
      if (generation <= (found.at(-1) ?? -1)) throw corruptError(this.#namespace, 'its rows are out of order')
      found.push(generation)
      gte = prefixEnd(keys.generation(generation))
    }
  }

  /**
   * Returns the last key of a span that the store has.
   *
   * @throws StoreCorruptError
   */
  async lastKey (span: TableSpan): Promise<Uint8Array | undefined> {
    const { gte, lt } = this.#rangeOf(span)
    const key = await firstKey(this.#store, { gte, lt, reverse: true })
    if (key !== undefined && !isWithin(key, { from: gte, to: lt })) throw corruptError(this.#namespace, 'its rows are out of order')
    return key?.subarray(this.#prefix(span.table).length)
  }

  #rangeOf ({ table, from, to }: TableSpan): ByteRange {
    const prefix = this.#prefix(table)
    return { gte: concat(prefix, from), lt: to === undefined ? prefixEnd(prefix) : concat(prefix, to) }
  }

  /** Returns the operation that writes a cell, or deletes it. */
  put (cell: Cell): StoreOp {
    const at = this.storeKey(cell)
    if (isDeleted(cell)) return { type: 'del', key: at }
    return this.#vault.put(at, markFreeable(cell.row !== undefined ? encodeRow(cell.row) : encodeRecord(at, cell.value as Uint8Array)))
  }

  /** Writes many operations of these tables as one synced batch, and waits for `pause` now and then. */
  async writeLarge (ops: Iterable<StoreOp>, pause: () => Promise<void>): Promise<void> {
    await this.#vault.duringLargeBatch(async () => { await this.#store.largeBatch(ops, { sync: true, pause }) })
  }

  /** Returns the operation that writes a row in the form of `encodeRow`. It may free `encoded`. */
  putEncodedRow (key: Uint8Array, encoded: Uint8Array): StoreOp {
    return this.#vault.put(this.storeKey({ table: 'row', key }), markFreeable(encoded))
  }

  /** Returns the operations that write the applied index, and the fingerprint at it. They must be in one batch. */
  putMeta (meta: Omit<KvMeta, 'generation'>, fingerprint: Fingerprint | undefined): StoreOp[] {
    const { keys } = this
    const put = this.#vault.put(keys.meta, encodeMeta({ generation: this.generation, ...meta }))
    return fingerprint === undefined ? [put] : [put, this.#vault.put(keys.fingerprint, encodeFingerprint(keys.fingerprint, fingerprint))]
  }

  /**
   * Returns the operations that write encoded changes as chunks, and these chunks. The changes must have all values themselves.
   *
   * @param after - see {@link HistoryChunk}
   */
  putChanges (changes: readonly Uint8Array[], after: number | undefined): { ops: StoreOp[], chunks: HistoryChunk[] } {
    const all = completeChunks(changes, after)
    return { ops: all.map(encoded => this.putChunk(encoded)), chunks: all.map(({ chunk }) => chunk) }
  }

  putChunk ({ chunk, body }: EncodedHistoryChunk): StoreOp {
    const at = this.#chunkAt(chunk)
    return this.#vault.put(at, encodeHistoryChunk(at, body))
  }

  /** Deletes chunks from the store. It uses several batches if there are many chunks, so it is not atomic. */
  async deleteChunks (chunks: readonly HistoryChunk[], options: { sync: boolean }): Promise<void> {
    for (let from = 0; from < chunks.length; from += KEYS_PER_BATCH) {
      const part = chunks.slice(from, from + KEYS_PER_BATCH)
      await this.#store.batch(part.map(chunk => ({ type: 'del', key: this.#chunkAt(chunk) })), options)
    }
  }

  /** Returns the start of the key of the chunk that ends with `revision`. */
  #chunkKey (revision: number): Uint8Array { return concat(this.#prefix('history'), u64(revision)) }

  /** Returns the key of a chunk. It has all that {@link HistoryChunk} tells, so that a list of the keys is enough to know the history. */
  #chunkAt ({ last, bytes, logged, after }: HistoryChunk): Uint8Array {
    const rest = new Writer().u32(bytes)
    if (logged !== undefined) rest.u64(logged.first).u64(logged.last)
    if (after !== undefined) rest.u64(after)
    return concat(this.#chunkKey(last), rest.finish())
  }

  #chunkOf (at: Uint8Array): HistoryChunk {
    return decodeStored(this.#namespace, 'the key of a part of its history', () => {
      const key = new Reader(at.subarray(this.#prefix('history').length))
      const chunk = { last: key.u64(), bytes: key.u32() }
      const logged = key.left >= 16 ? { logged: { first: key.u64(), last: key.u64() } } : {}
      return { ...chunk, ...logged, after: key.left === 0 ? undefined : key.u64() }
    })
  }

  /** Returns the stored chunks that end at or after `revision`, in pages. */
  #chunkPages (revision: number, snapshot?: StoreSnapshot): AsyncIterable<Array<[Uint8Array, Uint8Array]>> {
    return (snapshot ?? this.#store).range(this.#chunkRange(revision))
  }

  #chunkRange (revision: number): ByteRange { return { gte: this.#chunkKey(revision), lt: prefixEnd(this.#prefix('history')) } }

  /** Returns a snapshot for one read of each whole table, and of the history after `compacted`. */
  snapshot (compacted: number): StoreSnapshot {
    return this.#store.snapshot([...CELL_TABLES.map(table => this.#rangeOf({ table, from: NOTHING })), this.#chunkRange(compacted + 1)])
  }

  /** Returns the changes of each chunk that ends at or after `revision`. */
  async * chunks (revision: number, share: Share): AsyncGenerator<KvChange[]> {
    for await (const page of this.#chunkPages(revision)) {
      for (const [at, stored] of page) yield await this.#readChunk(at, stored, decodeChanges, share)
    }
  }

  /** Checks the checksum of each chunk that ends at or after `revision`. Returns the chunks in lists, with the bytes that were read. */
  async * checkedChunks (revision: number, view: TableSnapshot): AsyncGenerator<{ chunks: HistoryChunk[], bytes: number }> {
    for await (const page of this.#chunkPages(revision, view.snapshot)) {
      if (view.share.isOver) await view.share.turn()
      const bytes = page.reduce((sum, [at, stored]) => sum + this.#chunkBody(at, stored).length, 0)
      yield { chunks: page.map(([at]) => this.#chunkOf(at)), bytes }
    }
  }

  /** Returns the changes of a chunk that is not in the store yet. */
  async decodePending ({ chunk, body }: EncodedHistoryChunk, share: Share): Promise<KvChange[]> {
    const readValue = await this.#valuesOf(chunk)
    if (share.isOver) await share.turn()
    return decodeChanges(body, readValue)
  }

  /** Loads the log entries that a chunk refers to, if there are any. */
  async #valuesOf ({ logged }: HistoryChunk): Promise<ReadValue | undefined> {
    const { log } = this.#parts
    return logged === undefined || log === undefined ? undefined : await loadValues(log, this.#namespace, logged)
  }

  #chunkBody (at: Uint8Array, stored: Uint8Array): Uint8Array {
    return decodeHistoryChunk(this.#namespace, at, stored, bytes => this.#vault.open(at, bytes))
  }

  async #readChunk<T> (
    at: Uint8Array, stored: Uint8Array, read: (body: Uint8Array, readValue?: ReadValue) => T, share?: Share
  ): Promise<T> {
    // The checksum first, because a damaged key may name any entries of the log.
    const body = this.#chunkBody(at, stored)
    const readValue = await this.#valuesOf(this.#chunkOf(at))
    if (share?.isOver === true) await share.turn()
    return decodeStored(this.#namespace, 'a part of its history', () => read(body, readValue))
  }

  /**
   * Returns the operations that replace a chunk by some that have all values themselves, and these chunks. Undefined if the store does not
   * have the chunk any more.
   */
  async completeChunk (chunk: HistoryChunk): Promise<{ ops: StoreOp[], chunks: HistoryChunk[] } | undefined> {
    const at = this.#chunkAt(chunk)
    const stored = await this.#store.get(at)
    if (stored === undefined) return undefined
    const { ops, chunks } = this.putChanges(await this.#readChunk(at, stored, splitChanges), chunk.after)
    return { ops: [{ type: 'del', key: at }, ...ops], chunks }
  }

  /** Returns all chunks, oldest first, without reading their changes. */
  async chunkList (): Promise<HistoryChunk[]> {
    const prefix = this.#prefix('history')
    const found: HistoryChunk[] = []
    for await (const page of this.#store.range({ gte: prefix, lt: prefixEnd(prefix), keysOnly: true })) {
      for (const [key] of page) found.push(this.#chunkOf(key))
    }
    return found
  }

  decode (table: Cell['table'], key: Uint8Array, at: Uint8Array, stored: Uint8Array): Cell {
    const open = (bytes: Uint8Array): Uint8Array => this.#vault.open(at, bytes)
    if (table === 'row') return { table, key, row: decodeRow(this.#namespace, key, stored, open) }
    return { table, key, value: decodeRecord(this.#namespace, at, stored, open) }
  }

  /**
   * Returns the cells of a span in key order, in lists. Newer cells that are not in the store yet replace the stored ones. Ask for the
   * first list in the same synchronous step in which you got the layers, so that they fit to the store and no write is missing.
   */
  scan (layers: readonly Layer[], options: ScanOptions): AsyncGenerator<NamedCell[]> { return this.#pages(layers, options) }

  /** Returns all cells of a table in a snapshot. They come in lists, because each step of an asynchronous iteration takes time. */
  pages (view: TableSnapshot, table: Cell['table'], { probe = false } = {}): AsyncGenerator<NamedCell[]> {
    return this.#pages(view.layers, { table, from: NOTHING, probe, share: view.share }, view.snapshot)
  }

  async * #pages (layers: readonly Layer[], options: ScanOptions, snapshot?: StoreSnapshot): AsyncGenerator<NamedCell[]> {
    const { table, reverse, limit, withoutValues, probe, share } = options
    const pending = pendingCells(layers, options)
    const prefix = this.#prefix(table)
    const range = this.#rangeOf(options)
    if (Buffer.compare(range.gte, range.lt) >= 0) return
    const before = reverse === true ? (a: string, b: string) => a > b : (a: string, b: string) => a < b
    let [next, count] = [0, 0]
    // Every pending cell may replace a stored one.
    const most = limit === undefined ? undefined : limit + pending.length
    for await (const page of snapshot?.range(range) ?? this.#store.range({ ...range, reverse, limit: most })) {
      const cells: NamedCell[] = []
      const differing: Uint8Array[] = []
      for (const [at, stored] of page) {
        if ((mayPauseAt(count++) || stored.length >= LARGE_CELL_BYTES) && share?.isOver === true) await share.turn()
        const key = at.subarray(prefix.length)
        // The name is needed even if nothing is pending: a running command combines these cells with its own by name.
        const name = cellName(table, key)
        while (next < pending.length && before(pending[next].name, name)) addUnlessDeleted(cells, pending[next++])
        if (next < pending.length && pending[next].name === name) addUnlessDeleted(cells, pending[next++])
        else {
          const cell = this.decode(table, key, at, stored)
          if (probe === true && !isSame(await this.#store.get(at), stored)) differing.push(at)
          cells.push({ name, cell: withoutValues === true ? cellWithoutValue(cell) : cell })
        }
      }
      if (differing.length > 0) await this.#checkAgain(differing)
      yield cells
    }
    yield pending.slice(next).filter(({ cell }) => !isDeleted(cell))
  }

  /** Compares the lookups of some sorted keys with one new scan. Their values may have changed since a longer scan began. */
  async #checkAgain (keys: readonly Uint8Array[]): Promise<void> {
    const unseen = new Map(keys.map(at => [byteString(at), at]))
    for await (const page of this.#store.range({ gte: keys[0], lt: keyAfter(keys[keys.length - 1]) })) {
      for (const [at, stored] of page) {
        if (unseen.delete(byteString(at)) && !isSame(await this.#store.get(at), stored)) await this.#checkLookup(at)
      }
    }
    for (const at of unseen.values()) if (await this.#store.get(at) !== undefined) await this.#checkLookup(at)
  }

  /** Checks that a lookup and a scan agree about a key at one moment. */
  async #checkLookup (at: Uint8Array): Promise<void> {
    const scan = async (): Promise<Uint8Array | undefined> => {
      for await (const page of this.#store.range({ gte: at, lt: keyAfter(at) })) return page[0][1]
      return undefined
    }
    // One write may land on another thread between these three reads.
    const [before, scanned, after] = await Promise.all([this.#store.get(at), scan(), this.#store.get(at)])
    if (isSame(before, scanned) || isSame(after, scanned)) return
    throw corruptError(this.#namespace, 'a row is found by a scan, but not by its key')
  }

  /**
   * Returns the whole state as the pieces of a KV snapshot. Rows and changes are copied without being decoded. `recent`: changes that may
   * not be in the store yet.
   *
   * @throws StoreCorruptError before the end, so that no snapshot or backup of a damaged state is ever complete
   */
  async * encode (
    moment: TableSnapshot, check: StateCheck, recent: readonly EncodedHistoryChunk[], fingerprint: number | undefined
  ): AsyncGenerator<Uint8Array> {
    const { compacted, revision } = check.expected
    const { share } = moment
    const out = new KvSnapshotWriter()
    out.add({ type: 'head', compacted, revision, fingerprint })
    yield * this.#encodeRows(moment, check, out)
    for (const table of RECORD_TABLES) {
      for await (const cells of this.pages(moment, table)) {
        check.cells(cells)
        for (const { cell: { key, value } } of cells) {
          out.add({ type: 'record', table, key, value: value as Uint8Array })
          if (out.hasFullPiece) yield * out.take()
        }
      }
    }
    let last = compacted
    const piecesOf = (chunk: HistoryChunk, changes: readonly Uint8Array[]): Uint8Array[] => {
      check.chunk(chunk)
      for (const change of changes) if (readU64(change, 0) > last) out.addChange(change)
      last = chunk.last
      return out.take()
    }
    for await (const page of this.#chunkPages(compacted + 1, moment.snapshot)) {
      for (const [at, stored] of page) {
        if (share.isOver) await share.turn()
        yield * piecesOf(this.#chunkOf(at), await this.#readChunk(at, stored, splitChanges))
      }
    }
    for (const { chunk, body } of recent) {
      if (share.isOver) await share.turn()
      // The snapshot of the store may already have some of the recent changes.
      if (chunk.last > last) yield * piecesOf(chunk, splitChanges(body, await this.#valuesOf(chunk)))
    }
    check.end()
    yield * out.end()
  }

  /**
   * Checks all rows and adds them to a snapshot, in key order. Returns the pieces that become full.
   *
   * It merges the pending cells as `#pages` does, but compares the bytes of keys. `#pages` makes a name and a cell for each stored row, and
   * a snapshot needs neither.
   */
  async * #encodeRows (view: TableSnapshot, check: StateCheck, out: KvSnapshotWriter): AsyncGenerator<Uint8Array> {
    const { snapshot, layers, share } = view
    const span = { table: 'row', from: NOTHING } as const
    const pending = pendingCells(layers, span)
    const { length: prefixLength } = this.#prefix('row')
    let [next, rows] = [0, 0]
    const isOver = (): boolean => mayPauseAt(rows++) && share.isOver
    const add = (key: Uint8Array, encoded: Uint8Array): void => {
      check.row(key, readU64(encoded, ROW_NUMBERS))
      out.addRow(key, encoded)
    }
    const addPending = (): void => {
      const { row } = pending[next++].cell
      if (row !== undefined) add(row.key, encodeRow(row))
    }
    for await (const page of (snapshot ?? this.#store).range(this.#rangeOf(span))) {
      for (const [at, stored] of page) {
        if (isOver()) await share.turn()
        const key = at.subarray(prefixLength)
        while (next < pending.length && isBefore(pending[next].cell.key, key)) {
          if (isOver()) await share.turn()
          addPending()
          if (out.hasFullPiece) yield * out.take()
        }
        if (next < pending.length && equalBytes(pending[next].cell.key, key)) addPending()
        else add(key, checkedRow(this.#namespace, key, stored, bytes => this.#vault.open(at, bytes)))
        if (out.hasFullPiece) yield * out.take()
      }
    }
    while (next < pending.length) {
      if (isOver()) await share.turn()
      addPending()
      if (out.hasFullPiece) yield * out.take()
    }
  }

  #prefix (table: Table): Uint8Array {
    const known = this.#prefixes.get(table)
    if (known !== undefined) return known
    const prefix = this.keys.table(this.generation, table)
    this.#prefixes.set(table, prefix)
    return prefix
  }
}

const isSame = (a: Uint8Array | undefined, b: Uint8Array | undefined): boolean =>
  a === undefined || b === undefined ? a === b : equalBytes(a, b)

const NOTHING = new Uint8Array(0)

/** Returns a row without its value. The key is copied, because a view of the page that was read would keep all its values in memory. */
export function rowWithoutValue (row: KvRow): KvRow { return { ...row, key: row.key.slice(), value: NOTHING } }

function cellWithoutValue (cell: Cell): Cell {
  if (cell.row === undefined) return { ...cell, key: cell.key.slice() }
  const row = rowWithoutValue(cell.row)
  return { ...cell, key: row.key, row, valueBytes: cell.row.value.length }
}

function addUnlessDeleted (cells: NamedCell[], named: NamedCell): void { if (!isDeleted(named.cell)) cells.push(named) }
