import { concat } from '../../base/bytes.js'
import { decodeStored } from '../damage.js'
import { GENERATION_PARTS } from '../keys.js'
import { filterHash } from './footer.js'
import { readPages } from './read-pages.js'
import { decodeRunRecord, encodeRunRecord } from './run-record.js'
import { segmentsOf } from './run.js'
import { DELETED } from './segment.js'
import type { StoreOp } from '../entry-store.js'
import type { RowSource, RowView } from './read-pages.js'
import type { RunRecord } from './run-record.js'
import type { Run } from './run.js'
import type { Shelf } from './shelf.js'

/** Replaces neighbours in the list by other runs, which have the same rows or newer ones. */
export interface ListChange {
  /** Without any, `added` becomes the newest. */
  readonly removed: readonly Run[]
  readonly added: readonly Run[]
  /** They land in one batch with the record. */
  readonly ops: readonly StoreOp[]
  /** See `RunRecord`. Default: the present one. */
  readonly version?: number | undefined
  /** Called at the moment at which the list changes. */
  readonly onChange?: () => void
}

/** The runs of one generation, as its record has them. The list changes only when the new record is durable. */
export class RunList implements RowSource {
  /** Oldest first. */
  runs: readonly Run[] = []
  /** Undefined while there is no record. */
  version: number | undefined
  #changing: Promise<unknown> | undefined

  constructor (readonly shelf: Shelf) {}

  /** @throws StoreCorruptError */
  load (): void {
    const record = this.#read()
    if (record === undefined) return
    this.shelf.open(segmentsOf(record.runs))
    this.shelf.nextId = record.nextId
    this.#set(record.runs, record.version)
  }

  /**
   * Checks that the next start would find this list.
   *
   * @throws StoreCorruptError
   */
  async checkStored (): Promise<void> {
    const idsOf = (runs: readonly Run[] = []): string => segmentsOf(runs).map(({ facts }) => facts.id).join()
    await this.#inTurn(async () => {
      const record = this.#read()
      if (record?.version === this.version && idsOf(record?.runs) === idsOf(this.runs)) return
      throw this.shelf.damage('the list of its rows is not the one that was written last')
    })
  }

  get (key: Uint8Array): Uint8Array | undefined {
    const { runs } = this
    const hash = filterHash(key)
    for (let at = runs.length - 1; at >= 0; at--) {
      const found = runs[at].segmentOf(key)?.get(key, hash)
      if (found !== undefined) return found === DELETED ? undefined : found
    }
    return undefined
  }

  view (): RowView & { readonly runs: readonly Run[] } {
    const { runs, shelf } = this
    const held = segmentsOf(runs)
    shelf.hold(held)
    return {
      runs,
      read: options => readPages(runs, options),
      readParts: (options, takesWhole) => readPages(runs, options, takesWhole),
      [Symbol.dispose]: () => { shelf.release(held.splice(0)) }
    }
  }

  /** Changes run one at a time. Two that wait together must not remove the same run. */
  async change ({ removed, added, ops, version, onChange }: ListChange): Promise<void> {
    await this.#inTurn(async () => {
      const { shelf, shelf: { slot: { store, vault } } } = this
      await shelf.sync()
      const position = removed.length === 0 ? this.runs.length : this.runs.indexOf(removed[0])
      const runs = this.runs.toSpliced(position, removed.length, ...added)
      // No await may come before the batch, which seals the record in this epoch.
      for (const segment of segmentsOf(added)) segment.epoch ??= vault.epoch
      const record = { version: version ?? this.version ?? 0, nextId: shelf.nextId, runs }
      const at = this.#recordKey
      await store.batch([...ops, vault.put(at, encodeRunRecord(at, record))], { sync: true })
      this.#set(runs, record.version)
      onChange?.()
    })
  }

  /** Deletes the record. Each segment goes when no view reads it. */
  async delete (): Promise<void> {
    await this.#inTurn(async () => {
      const { store } = this.shelf.slot
      if (store.getNow(this.#recordKey) !== undefined) await store.batch([{ type: 'del', key: this.#recordKey }], { sync: true })
      this.#set([], undefined)
    })
  }

  /** Resolves when the changes that have begun have ended. */
  async settled (): Promise<void> { await this.#changing }

  get #recordKey (): Uint8Array { return concat(this.shelf.prefix, GENERATION_PARTS.record) }

  #read (): RunRecord | undefined {
    const { shelf, shelf: { slot: { store, vault, namespace } } } = this
    const at = this.#recordKey
    const stored = store.getNow(at)
    const decode = (sealed: Uint8Array): RunRecord => decodeRunRecord(at, vault.open(at, sealed), facts => shelf.stored(facts))
    return stored && decodeStored(namespace, 'the list of its rows', () => decode(stored))
  }

  #set (runs: readonly Run[], version: number | undefined): void {
    const before = this.runs
    this.runs = runs
    this.version = version
    this.shelf.hold(segmentsOf(runs))
    this.shelf.release(segmentsOf(before))
  }

  async #inTurn (work: () => Promise<void>): Promise<void> {
    const done = this.#changing?.then(work) ?? work()
    // The caller gets the error.
    const changing = this.#changing = Promise.allSettled([done]).then(() => { if (this.#changing === changing) this.#changing = undefined })
    await done
  }
}
