import type { History } from '../history/history.js'
import type { KvTables } from './kv-tables.js'
import type { OrderedStore } from '../../../storage/index.js'

export interface LogReferencesParts {
  readonly store: OrderedStore
  readonly history: History
  /** Returns the tables of the valid generation. Throws if the machine is closed. */
  readonly tables: () => KvTables
}

/**
 * The log entries that the stored history refers to. Values are written only once, in the log. They are copied into the history when their
 * part of the log is about to be deleted, and only if the history is not compacted by then.
 */
export class LogReferences {
  readonly #parts: LogReferencesParts
  /** First entries that running reads may need. */
  readonly #holds = new Set<{ readonly from: number }>()

  constructor (parts: LogReferencesParts) {
    this.#parts = parts
  }

  /** Keeps the entries that a read which begins now may need, until the returned function is called. `durable`: last index in the store. */
  hold (durable: number): () => void {
    const hold = { from: Math.min(this.#parts.history.firstLogged, durable + 1) }
    this.#holds.add(hold)
    return () => { this.#holds.delete(hold) }
  }

  /** Copies the values that are in entries up to `index` into the history. Returns the last entry that may be deleted. */
  async release (index: number): Promise<number> {
    const { store, history } = this.#parts
    const tables = this.#parts.tables()
    for (const chunk of history.loggedUpTo(index)) {
      // A restore has replaced the history, and the log too.
      if (tables !== this.#parts.tables()) return index
      const complete = await tables.completeChunk(chunk)
      if (complete === undefined) continue
      // Synced, because the deletion of the entries must not last without it.
      await store.batch(complete.ops, { sync: true })
      if (tables === this.#parts.tables()) history.replace(chunk, complete.chunks)
    }
    return Math.min(index, ...[...this.#holds].map(({ from }) => from - 1))
  }
}
