import { byteString } from '../../../src/base/bytes.js'
import { StorePoisonedError } from '../../../src/errors.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { MemoryOrderedStore, plainVault } from '../../../src/storage/index.js'
import { GROUPS } from '../../../src/storage/keys.js'
import { ALL_KEYS } from '../../../src/storage/segments/cursor.js'
import { bytes, collect, NAMESPACE } from '../support.js'
import type { MemoryStoreOptions, OrderedStore, ReadOptions, RowView, Runs, SlotRows, Vault } from '../../../src/storage/index.js'
import type { SegmentSizes } from '../../../src/storage/segments/segment-builder.js'

/** With these, a few kilobytes have pages, small and large segments, and folds of many steps. */
export const TINY: SegmentSizes = { pageBytes: 96, segmentBytes: 1024, fileBytes: 500 }
export const NEVER: AbortSignal = new AbortController().signal

/** Values by key. An undefined value deletes its key. */
export type Changes = ReadonlyMap<string, string | undefined>

export interface Opened { readonly rows: SlotRows, readonly runs: Runs, readonly failures: unknown[] }

/** Opens the first generation of a slot, as a state machine does. */
export async function openRuns (store: OrderedStore, { folds = true, vault = plainVault }: { folds?: boolean, vault?: Vault } = {}): Promise<Opened> {
  const rows = await store.segments.open({ store, namespace: NAMESPACE, slot: 0, vault })
  const [runs, failures] = [rows.of(1), Array.of<unknown>()]
  runs.load()
  await runs.sweep()
  if (folds) runs.owner = { upkeep: UNLIMITED_SHARE, urgent: UNLIMITED_SHARE, onFailure: error => failures.push(error) }
  return { rows, runs, failures }
}

export async function write (runs: Runs, changes: Changes): Promise<void> {
  const rows = [...changes].sort(([a], [b]) => a < b ? -1 : 1)
    .map(([key, value]) => ({ key: bytes(key), value: value === undefined ? undefined : [Buffer.from(value, 'latin1')] }))
  await runs.write(rows, { ops: [], version: (runs.version ?? 0) + 1 }, UNLIMITED_SHARE)
}

export async function readAll (view: RowView, options: Partial<ReadOptions> = {}): Promise<Array<[string, string]>> {
  const found: Array<[string, string]> = []
  for await (const rows of view.read({ ...ALL_KEYS, ...options })) for (const [key, value] of rows) found.push([byteString(key), byteString(value)])
  return found
}

export async function contents (runs: Runs): Promise<Array<[string, string]>> {
  using view = runs.view()
  return await readAll(view)
}

export function changed (model: ReadonlyMap<string, string>, changes: Changes): Map<string, string> {
  const next = new Map(model)
  for (const [key, value] of changes) {
    if (value === undefined) next.delete(key)
    else next.set(key, value)
  }
  return next
}

export const sorted = (model: ReadonlyMap<string, string>): Array<[string, string]> => [...model].sort(([a], [b]) => a < b ? -1 : 1)

export const noise = (next: () => number, length: number): string => String.fromCharCode(...Array.from({ length }, () => Math.floor(next() * 256)))

/** Returns scattered, rising or deleting changes, of sizes from one row to several segments. */
export function randomChanges (next: () => number): Changes {
  const below = (limit: number): number => Math.floor(next() * limit)
  const [count, start, isRising, deletes] = [[1, 3, 20, 120][below(4)], below(400), next() < 0.4, [0, 0, 0.3, 1][below(4)]]
  const value = (): string => next() < 0.02 ? 'long'.repeat(below(500)) : noise(next, below(next() < 0.05 ? 300 : 24))
  return new Map(Array.from({ length: count }, (_, i) => {
    const number = isRising ? start + i : below(400)
    // Some keys are the beginnings of others.
    return [`k${String(number).padStart(3, '0').replace(/0+$/, '')}`, next() < deletes ? undefined : value()]
  }))
}

export const tinyStore = (options: MemoryStoreOptions = {}): MemoryOrderedStore => new MemoryOrderedStore({ segmentSizes: TINY, ...options })

/** Returns the pages and footers of all small segments, which are entries of the store. */
export async function storedPages (store: OrderedStore): Promise<Array<[Uint8Array, Uint8Array]>> {
  return (await collect(store.range(GROUPS))).flat().filter(([key]) => /\0data\/r.{4}y/s.test(byteString(key)))
}

/** Returns the size of all pages and files. */
export async function storedBytes (store: MemoryOrderedStore): Promise<number> {
  const pages = (await storedPages(store)).map(([, value]) => value)
  return [...pages, ...store.files.contents.values()].reduce((sum, { length }) => sum + length, 0)
}

/** Returns a store with the same data, which shares nothing with the original. */
export async function cloneStore (store: MemoryOrderedStore, options: MemoryStoreOptions = {}): Promise<MemoryOrderedStore> {
  const entries = (await collect(store.range({ gte: bytes('a'), lt: bytes('z') }))).flat()
  const files = [...store.files.contents].map(([path, bytes]) => ({ ops: [], sync: false, files: { path, bytes } }))
  const ops = entries.map(([key, value]) => ({ type: 'put', key, value } as const))
  return MemoryOrderedStore.replay([...files, { ops, sync: true }], { segmentSizes: TINY, ...options })
}

/** The four kinds of crash. Each pair says how many unsynced batches survive, and whether unsynced files survive. */
const CRASHES = [[0, false], [Infinity, true], [0, true], [Infinity, false]] as const

/**
 * Runs `work` on a copy of `start` for each of its writes, and lets that write fail. Returns the store after a crash of each run, with the
 * result of `work`. The kinds of crashes take turns.
 */
export async function * afterEachWrite<T> (
  start: MemoryOrderedStore, work: (store: MemoryOrderedStore) => Promise<T>
): AsyncGenerator<{ after: MemoryOrderedStore, result: T, step: number }> {
  for (let step = 0; ; step++) {
    let isBroken = true
    const store = await cloneStore(start, { beforeWrite: (_, number) => { if (isBroken && number === step) throw new Error('EIO') } })
    const result = await work(store)
    isBroken = false
    const [keep, keepsFiles] = CRASHES[step % CRASHES.length]
    yield { after: store.crash(keep, keepsFiles), result, step }
    if (store.failure === undefined) return
  }
}

/** Ignores the error of a store whose write has failed. */
export function unlessPoisoned (error: unknown): void { if (!(error instanceof StorePoisonedError)) throw error }

/** Changes one bit of an entry of the store. */
export async function flipBit (store: OrderedStore, [key, value]: [Uint8Array, Uint8Array]): Promise<void> {
  await store.batch([{ type: 'put', key, value: value.with(-1, value[value.length - 1] ^ 1) }], { sync: true })
}
