import { binarySearch } from '../../base/binary-search.js'
import { mayPauseAt, runInTurns } from '../../scheduling/steps.js'
import { concat, concatShared, isBefore, equalBytes, prefixEnd } from '../../base/bytes.js'
import { corruptError, decodeStored } from '../../storage/damage.js'
import { CodecError, Reader, readU64, u64, Writer } from '../../base/codec.js'
import { KEYS_PER_BATCH } from '../../storage/index.js'
import { decodeChanges, splitChanges } from '../history/kv-change.js'
import {
  decodeCell, decodeHistoryChunk, decodeMeta, encodeFingerprint, encodeHistoryChunk, encodeMeta, encodeRow, KvKeys, RECORD_TABLES,
  ROW_NUMBERS, segmentKey, segmentRange
} from '../rows/kv-rows.js'
import { cellName, isDeleted, pendingCells } from '../rows/overlay.js'
import { completeChunks } from '../history/history-chunk-builder.js'
import { loadValues } from '../history/logged-values.js'
import { KvSnapshotWriter } from './kv-snapshot.js'
import { OldRows } from './old-rows.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { ByteRange } from '../../base/bytes.js'
import type { EncodedHistoryChunk } from '../history/history-chunk-builder.js'
import type { ReadValue } from '../history/kv-change.js'
import type { HistoryChunk } from '../history/history.js'
import type { ReadableLog } from '../history/logged-values.js'
import type { KvMeta, NewMeta } from '../rows/kv-rows.js'
import type { KvChange, KvRow } from '../commands/kv-types.js'
import type { Cell, Layer, NamedCell, Overlay, SpanRead } from '../rows/overlay.js'
import type { StateCheck } from '../rows/state-check.js'
import type {
  OrderedStore, RowSource, RowView, Runs, SlotRows, SlotStorage, StoreOp, StoreSnapshot, TakesWhole, Vault
} from '../../storage/index.js'

interface ScanOptions extends SpanRead {
  readonly withoutValues?: boolean
  /** The share in whose turns the cells are read. Default: it never pauses. */
  readonly share?: Share | undefined
}

/** The stored rows and history at one moment. The history can be read once. */
export interface StoredState { readonly rows: RowView, readonly history: StoreSnapshot, readonly close: () => Promise<void> }

/** A consistent view of the tables: what is stored, and the layers of newer cells that are not in the store yet, oldest first. */
export interface TableSnapshot {
  /** Without it, nothing may be written during the read. */
  readonly snapshot?: StoredState
  readonly layers: readonly Overlay[]
  /** The time for reading it. */
  readonly share: Share
}

/** `wholeSegments`: whether the snapshot may have segments in the place of their rows. */
interface Encoding { readonly fingerprint: number | undefined, readonly wholeSegments: boolean }

/** A segment that is less full than this travels as rows, which the receiver joins with their neighbours. */
const WHOLE_PART = 1 / 4

/** Parts that all generations of the tables share. Without `log`, the history must not refer to log entries. */
export interface KvTablesParts extends SlotStorage {
  readonly rows: () => SlotRows
  readonly log?: ReadableLog | undefined
}

/** The machine's tables, for one generation: its cells in segments, and its history in LevelDB. */
export class KvTables {
  readonly #namespace: string
  readonly #store: OrderedStore
  readonly #vault: Vault
  /** Made when they are needed. */
  #keys: KvKeys | undefined
  #historyPrefix: Uint8Array | undefined
  #runs: Runs | undefined

  constructor (readonly parts: KvTablesParts, readonly generation: number, private readonly oldRows?: RowSource) {
    this.#namespace = parts.namespace
    this.#store = parts.store
    this.#vault = parts.vault
  }

  get keys (): KvKeys { return this.#keys ??= new KvKeys(this.#namespace, this.parts.slot) }

  get runs (): Runs { return this.#runs ??= this.parts.rows().of(this.generation) }

  get #cells (): RowSource { return this.oldRows ?? this.runs }

  dropCache (): void {
    this.#keys = this.#historyPrefix = undefined
    this.#runs?.dropCache()
  }

  /** Returns the tables of another generation. */
  of (generation: number): KvTables { return new KvTables(this.parts, generation) }

  /** @throws StoreCorruptError */
  async readMeta (): Promise<KvMeta | undefined> {
    const at = this.keys.meta
    const stored = await this.#store.get(at)
    return stored && decodeMeta(this.#namespace, stored, sealed => this.#vault.open(at, sealed))
  }

  /**
   * Returns the tables that `meta` describes. Deletes the segments that a crash has left, once the two records have proved each other.
   *
   * @throws StoreCorruptError
   */
  async open ({ generation, applied, hasOldRows }: KvMeta): Promise<KvTables> {
    const tables = new KvTables(this.parts, generation, hasOldRows ? new OldRows(this.parts, generation) : undefined)
    const { runs } = tables
    runs.load()
    // A state that has applied nothing needs no list.
    if (hasOldRows ? runs.version !== undefined : (runs.version ?? 0) !== applied) {
      throw corruptError(this.#namespace, `the list of its rows is ${runs.version === undefined ? 'missing' : 'not of its applied index'}`)
    }
    await runs.sweep()
    return tables
  }

  /** @throws StoreCorruptError */
  cell (table: Cell['table'], key: Uint8Array): Cell | undefined {
    const stored = this.#cells.get(segmentKey(table, key))
    return stored && decodeCell(table, key, stored)
  }

  /** Returns the operations that write the applied index, and the fingerprint at it. They must be in one batch. */
  putMeta (meta: NewMeta, fingerprint: Fingerprint | undefined): StoreOp[] {
    const { keys } = this
    const put = this.#vault.put(keys.meta, encodeMeta(this.generation, meta))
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
  #chunkKey (revision: number): Uint8Array { return concat(this.#history, u64(revision)) }

  /** Returns the key of a chunk. It has all that {@link HistoryChunk} tells, so that a list of the keys is enough to know the history. */
  #chunkAt ({ last, bytes, logged, after }: HistoryChunk): Uint8Array {
    const rest = new Writer().u32(bytes)
    if (logged !== undefined) rest.u64(logged.first).u64(logged.last)
    if (after !== undefined) rest.u64(after)
    return concat(this.#chunkKey(last), rest.finish())
  }

  #chunkOf (at: Uint8Array): HistoryChunk {
    return decodeStored(this.#namespace, 'the key of a part of its history', () => {
      const key = new Reader(at.subarray(this.#history.length))
      const chunk = { last: key.u64(), bytes: key.u32() }
      const logged = key.left >= 16 ? { logged: { first: key.u64(), last: key.u64() } } : {}
      return { ...chunk, ...logged, after: key.left === 0 ? undefined : key.u64() }
    })
  }

  /** Returns the stored chunks that end at or after `revision`, in pages. */
  #chunkPages (revision: number, snapshot?: StoreSnapshot): AsyncIterable<Array<[Uint8Array, Uint8Array]>> {
    return (snapshot ?? this.#store).range(this.#chunkRange(revision))
  }

  #chunkRange (revision: number): ByteRange { return { gte: this.#chunkKey(revision), lt: prefixEnd(this.#history) } }

  /** Returns what is stored now, with the history after `compacted`. */
  snapshot (compacted: number): StoredState {
    const [history, rows] = [this.#store.snapshot([this.#chunkRange(compacted + 1)]), this.#cells.view()]
    const close = async (): Promise<void> => {
      rows[Symbol.dispose]()
      await history.close()
    }
    return { rows, history, close }
  }

  /** Returns the changes of each chunk that ends at or after `revision`. */
  async * chunks (revision: number, share: Share): AsyncGenerator<KvChange[]> {
    for await (const page of this.#chunkPages(revision)) {
      for (const [at, stored] of page) yield await this.#readChunk(at, stored, decodeChanges, share)
    }
  }

  /** Checks the checksum of each chunk that ends at or after `revision`. Returns the chunks in lists, with the bytes that were read. */
  async * checkedChunks (revision: number, view: TableSnapshot): AsyncGenerator<{ chunks: HistoryChunk[], bytes: number }> {
    for await (const page of this.#chunkPages(revision, view.snapshot?.history)) {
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
    const { log } = this.parts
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
    const prefix = this.#history
    const found: HistoryChunk[] = []
    for await (const page of this.#store.range({ gte: prefix, lt: prefixEnd(prefix), keysOnly: true })) {
      for (const [key] of page) found.push(this.#chunkOf(key))
    }
    return found
  }

  /**
   * Returns the cells of a span in key order, in lists. Newer cells that are not in the store yet replace the stored ones. Ask for the
   * first list in the same synchronous step in which you got the layers, so that they fit to the store and no write is missing.
   */
  scan (layers: readonly Layer[], options: ScanOptions): AsyncGenerator<NamedCell[]> { return this.#pages(layers, options) }

  /** Returns all cells of a table in a snapshot. They come in lists, because each step of an asynchronous iteration takes time. */
  pages ({ layers, share, snapshot }: TableSnapshot, table: Cell['table']): AsyncGenerator<NamedCell[]> {
    return this.#pages(layers, { table, from: NOTHING, share }, snapshot?.rows)
  }

  async * #pages (layers: readonly Layer[], options: ScanOptions, given?: RowView): AsyncGenerator<NamedCell[]> {
    const { table, reverse, limit, withoutValues, share } = options
    const pending = pendingCells(layers, options)
    const range = segmentRange(options)
    if (!isBefore(range.gte, range.lt)) return
    const before = reverse === true ? (a: string, b: string) => a > b : (a: string, b: string) => a < b
    using own = given === undefined ? this.#cells.view() : undefined
    let next = 0
    // Every pending cell may replace a stored one.
    const most = limit === undefined ? undefined : limit + pending.length
    for await (const rows of (given ?? own as RowView).read({ ...range, reverse, limit: most, share })) {
      const cells: NamedCell[] = []
      for (const [at, stored] of rows) {
        const key = at.subarray(1)
        // The name is needed even if nothing is pending: a running command combines these cells with its own by name.
        const name = cellName(table, key)
        while (next < pending.length && before(pending[next].name, name)) addUnlessDeleted(cells, pending[next++])
        if (next < pending.length && pending[next].name === name) addUnlessDeleted(cells, pending[next++])
        else {
          const cell = decodeCell(table, key, stored)
          cells.push({ name, cell: withoutValues === true ? cellWithoutValue(cell) : cell })
        }
      }
      yield cells
    }
    yield pending.slice(next).filter(({ cell }) => !isDeleted(cell))
  }

  /**
   * Returns the whole state as the pieces of a KV snapshot. Rows and changes are copied without being decoded. `recent`: changes that may
   * not be in the store yet.
   *
   * @throws StoreCorruptError before the end, so that no snapshot or backup of a damaged state is ever complete
   */
  async * encode (
    moment: Required<TableSnapshot>, check: StateCheck, recent: readonly EncodedHistoryChunk[], { fingerprint, wholeSegments }: Encoding
  ): AsyncGenerator<Uint8Array> {
    const { compacted, revision } = check.expected
    const { share } = moment
    const out = new KvSnapshotWriter(wholeSegments)
    out.add({ type: 'head', compacted, revision, fingerprint })
    yield * this.#encodeRows(moment, check, out, wholeSegments)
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
    for await (const page of this.#chunkPages(compacted + 1, moment.snapshot.history)) {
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
  async * #encodeRows (
    { snapshot, layers, share }: Required<TableSnapshot>, check: StateCheck, out: KvSnapshotWriter, wholeSegments: boolean
  ): AsyncGenerator<Uint8Array> {
    const span = { table: 'row', from: NOTHING } as const
    const pending = pendingCells(layers, span).map(({ cell }) => cell)
    const leastBytes = wholeSegments ? this.#store.segments.sizes.segmentBytes * WHOLE_PART : Infinity
    let next = 0
    const add = (key: Uint8Array, encoded: Uint8Array): void => {
      check.found.addRow(key, readU64(encoded, ROW_NUMBERS))
      out.addRow(key, encoded)
    }
    const isPendingBefore = (key: Uint8Array | undefined): boolean => next < pending.length && (!key || isBefore(pending[next].key, key))
    const addPending = (): void => {
      const { row } = pending[next++]
      if (row !== undefined) add(row.key, concatShared(encodeRow(row)))
    }
    async function * addPendingBefore (key: Uint8Array | undefined): AsyncGenerator<Uint8Array> {
      while (isPendingBefore(key)) {
        if (mayPauseAt(next) && share.isOver) await share.turn()
        addPending()
        if (out.hasFullPiece) yield * out.take()
      }
    }
    const takesWhole: TakesWhole = ({ first, last, rowBytes }) => {
      const changed = pending.at(binarySearch(0, pending.length, at => isBefore(pending[at].key, first.subarray(1))))
      return rowBytes >= leastBytes && (changed === undefined || isBefore(last.subarray(1), changed.key))
    }
    for await (const part of snapshot.rows.readParts({ ...segmentRange(span), share, isBorrowed: true }, takesWhole)) {
      if (Array.isArray(part)) {
        for (const [at, stored] of part) {
          const key = at.subarray(1)
          if (isPendingBefore(key)) yield * addPendingBefore(key)
          if (next < pending.length && equalBytes(pending[next].key, key)) addPending()
          else add(key, stored)
        }
      } else {
        yield * addPendingBefore(part.first.subarray(1))
        await runInTurns(check.found.addSegment(part), share).catch((error: unknown) => {
          throw error instanceof CodecError ? corruptError(this.#namespace, error.message, error) : error
        })
        out.addSegment(part)
      }
      yield * out.take()
    }
    yield * addPendingBefore(undefined)
  }

  get #history (): Uint8Array { return this.#historyPrefix ??= this.keys.history(this.generation) }
}

const NOTHING = new Uint8Array(0)

/** Returns a row without its value. The key is copied, because a view of the page that was read would keep all its values in memory. */
export function rowWithoutValue (row: KvRow): KvRow { return { ...row, key: row.key.slice(), value: NOTHING } }

function cellWithoutValue (cell: Cell): Cell {
  if (cell.row === undefined) return { ...cell, key: cell.key.slice() }
  const row = rowWithoutValue(cell.row)
  return { ...cell, key: row.key, row, valueBytes: cell.row.value.length }
}

function addUnlessDeleted (cells: NamedCell[], named: NamedCell): void { if (!isDeleted(named.cell)) cells.push(named) }
