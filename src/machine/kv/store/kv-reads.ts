import { keyAfter } from '../../../base/bytes.js'
import { prefixEnd, u64 } from '../../../storage/index.js'
import { selectChanges } from '../history/history.js'
import { changeBytes } from '../history/kv-change.js'
import { rowWithoutValue } from './kv-tables.js'
import { cellName } from '../rows/overlay.js'
import type { RangeRequest } from '../rows/buffered-view.js'
import type { EncodedHistoryChunk } from '../history/history-chunk-builder.js'
import type { Changes, ChangesOptions, History } from '../history/history.js'
import type { KvTables, TableSnapshot } from './kv-tables.js'
import type { KvChange, KvRow } from '../commands/kv-types.js'
import type { Cell, NamedCell, Overlay } from '../rows/overlay.js'
import type { RowsOptions, RowsPage } from '../../types.js'
import type { OrderedStore } from '../../../storage/index.js'

const DEFAULT_PAGE_BYTES = 1024 * 1024
/** Maximum bytes of values that one page reads without returning them. The store has no other way to read a row's other fields. */
const MAX_READ_BYTES = 8 * 1024 * 1024
/** Bytes of old history that one call reads. Not a number of chunks, because a chunk may have one change or thousands. */
const HISTORY_BYTES = 1024 * 1024

/** The state that {@link KvReads} reads. Its functions return the present state, which changes while a read waits for the store. */
export interface ReadSource {
  readonly store: OrderedStore
  readonly history: History
  /** Returns the tables of the valid generation. A restore replaces them. */
  readonly tables: () => KvTables
  /** Returns the changes that are not in the store yet, oldest first. */
  readonly layers: () => readonly Overlay[]
  /** Returns the newest cell of that name in the layers. */
  readonly pending: (name: string, key: Uint8Array) => Cell | undefined
  /** Returns the last applied revision. */
  readonly revision: () => number
  /** Keeps the log entries that the stored history refers to, until the returned function is called. */
  readonly holdLog: () => () => void
}

/** The reads of the key-value machine: they look in memory first, and then in the store. */
export class KvReads {
  readonly #source: ReadSource

  constructor (source: ReadSource) {
    this.#source = source
  }

  async row (key: Uint8Array): Promise<KvRow | undefined> {
    const pending = this.#source.pending(cellName('row', key), key)
    if (pending !== undefined) return pending.row
    const tables = this.#source.tables()
    const at = tables.storeKey({ table: 'row', key })
    const stored = await this.#source.store.get(at)
    // After a restore, the old tables are being deleted, and a missing row means nothing.
    if (tables !== this.#source.tables()) return await this.row(key)
    return stored === undefined ? undefined : tables.decode('row', key, at, stored).row
  }

  async rows (options: RowsOptions): Promise<RowsPage> { return await this.#page(options) }

  async keys (prefix: Uint8Array, { limit, after }: { limit: number, after?: Uint8Array }): Promise<Uint8Array[]> {
    const from = after !== undefined && Buffer.compare(after, prefix) >= 0 ? keyAfter(after) : prefix
    const to = prefix.every(byte => byte === 0xff) ? undefined : prefixEnd(prefix)
    if (to !== undefined && Buffer.compare(from, to) >= 0) return []
    const { rows } = await this.#page({ from: new Uint8Array(from), to, limit, keysOnly: true, maxBytes: Infinity }, true)
    return rows.map(({ key }) => key)
  }

  async changes (options: ChangesOptions): Promise<Changes> {
    const { from } = options
    const { history } = this.#source
    history.assertAvailable(from)
    history.markRead()
    if (from >= history.windowFrom) return selectChanges(history.recent(from), options, Math.max(from, this.#source.revision() + 1))
    const tables = this.#source.tables()
    const releaseLog = this.#source.holdLog()
    let found: HistoryPart
    try {
      found = from > history.stored
        ? await readPendingChunks(tables, pendingChunks(this.#source.layers(), from))
        : await readStoredChunks(tables, from, history.stored + 1)
    } catch (error) {
      if (tables === this.#source.tables()) throw error
      return await this.changes(options)
    } finally {
      releaseLog()
    }
    // If history was compacted meanwhile, or a restore replaced it, the chunks may be incomplete.
    history.assertAvailable(from)
    if (tables !== this.#source.tables()) return await this.changes(options)
    const { chunks, end } = found
    return selectChanges(chunks.map(chunk => chunk.filter(({ revision }) => revision < end)), options, end)
  }

  async leaseKeys (lease: number, limit: number): Promise<Uint8Array[]> {
    const from = u64(lease)
    const found = await this.loadRange({ table: 'attached', from, to: prefixEnd(from), atLeast: limit })
    return found.slice(0, limit).map(({ cell }) => cell.key.slice(from.length))
  }

  async loadRange (request: RangeRequest): Promise<NamedCell[]> {
    const cells: NamedCell[] = []
    await this.#withSnapshot(async snapshot => {
      for await (const cell of this.#source.tables().scan(snapshot, { ...request, limit: request.atLeast })) {
        cells.push(cell)
        if (cells.length >= request.atLeast) break
      }
    })
    return cells
  }

  /** Calls `read` with a snapshot of the present state. `read` must begin its scan synchronously, because the layers still change. */
  async #withSnapshot (read: (snapshot: TableSnapshot) => Promise<void>): Promise<void> {
    const snapshot = this.#source.store.snapshot()
    try {
      await read({ snapshot, layers: this.#source.layers() })
    } finally {
      await snapshot.close()
    }
  }

  /** `bare`: the caller uses only the keys. All other fields of the rows then have no meaning. */
  async #page ({ limit, maxBytes = DEFAULT_PAGE_BYTES, keysOnly, ...span }: RowsOptions, bare = false): Promise<RowsPage> {
    const rows: KvRow[] = []
    const revision = this.#source.revision()
    let more = false
    if (limit < 1) return { rows, more: true, revision }
    let [bytes, read] = [0, 0]
    await this.#withSnapshot(async snapshot => {
      for await (const { cell } of this.#source.tables().scan(snapshot, { table: 'row', limit: limit + 1, ...span, keysOnly: bare })) {
        const row = cell.row as KvRow
        bytes += row.key.length + (keysOnly === true ? 0 : row.value.length)
        if (!bare) read += row.value.length
        if (rows.length >= limit || (rows.length > 0 && (bytes > maxBytes || read > MAX_READ_BYTES))) {
          more = true
          break
        }
        rows.push(keysOnly === true ? rowWithoutValue(row) : row)
      }
    })
    return { rows, more, revision }
  }
}

/** Chunks of the history. They have all requested changes before revision `end`. */
interface HistoryPart { readonly chunks: KvChange[][], readonly end: number }

/** Returns chunks that are not in the store yet, from revision `from` on, up to about {@link HISTORY_BYTES}. */
function pendingChunks (layers: readonly Overlay[], from: number): EncodedHistoryChunk[] {
  const found: EncodedHistoryChunk[] = []
  let bytes = 0
  for (const { history } of layers) {
    for (const encoded of history.chunks(from)) {
      found.push(encoded)
      bytes += encoded.chunk.bytes
      if (bytes >= HISTORY_BYTES) return found
    }
  }
  return found
}

/** Decodes chunks that are not in the store yet. There must be at least one. */
async function readPendingChunks (tables: KvTables, pending: readonly EncodedHistoryChunk[]): Promise<HistoryPart> {
  const chunks: KvChange[][] = []
  for (const encoded of pending) chunks.push(await tables.decodePending(encoded))
  return { chunks, end: pending[pending.length - 1].chunk.last + 1 }
}

/** Reads stored chunks from revision `from` to before `end`, up to about {@link HISTORY_BYTES}. */
async function readStoredChunks (tables: KvTables, from: number, end: number): Promise<HistoryPart> {
  const chunks: KvChange[][] = []
  let bytes = 0
  for await (const chunk of tables.chunks(from)) {
    chunks.push(chunk)
    const { revision } = chunk[chunk.length - 1]
    for (const change of chunk) bytes += changeBytes(change)
    // More chunks may have landed since the read began.
    if (revision >= end) break
    if (bytes >= HISTORY_BYTES) return { chunks, end: revision + 1 }
  }
  return { chunks, end }
}
