import { byteString } from '../../../src/base/bytes.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { plainVault } from '../../../src/storage/index.js'
import { ALL_KEYS } from '../../../src/storage/segments/cursor.js'
import { bytes, NAMESPACE } from '../support.js'
import type { OrderedStore, ReadOptions, RowView, Runs, SlotRows, Vault } from '../../../src/storage/index.js'
import type { SegmentSizes } from '../../../src/storage/segments/segment-builder.js'

/** With these, a few kilobytes have pages, small and large segments, and folds of many steps. */
export const TINY: SegmentSizes = { pageBytes: 96, segmentBytes: 1024, fileBytes: 500 }
export const NEVER = new AbortController().signal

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
