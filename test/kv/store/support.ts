import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { CopyOnWriteStore, plainVault } from '../../../src/storage/index.js'
import { ALL_KEYS } from '../../../src/storage/segments/cursor.js'
import { entry, kvDelete, kvPut, ManualTimers, metaAt, pieces, stateOf } from '../../machine/support.js'
import { bytes, collect, NAMESPACE, random } from '../../storage/support.js'
import type { KvOp } from '../../../src/kv/definitions/kv-command.js'
import type { KvMachineOptions } from '../../../src/kv/kv-options.js'
import type { Entry } from '../../../src/raft/types.js'
import type { NewRow, OrderedStore, StoredRow } from '../../../src/storage/index.js'

export async function openMachine (store: OrderedStore, options: Partial<KvMachineOptions> = {}): Promise<KvMachine> {
  const machine = new KvMachine({ store, namespace: NAMESPACE, clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

/** Returns a log that fills every table. Each entry after the first three puts or deletes `rows` of 60 keys. */
export function rowsLog (seed: number, length: number, rows = 12): Entry[] {
  const next = random(seed)
  const below = (limit: number): number => Math.floor(next() * limit)
  const value = (): string => Array.from({ length: 1 + below(6) }, () => below(2 ** 32).toString(36)).join('')
  const op = (): KvOp => next() < 0.8 ? kvPut(`name${below(60)}`, value()) : kvDelete(`name${below(60)}`)
  return [
    entry(1, { type: 'grant', ttl: 60_000 }),
    entry(2, { type: 'put', key: bytes('leased'), value: bytes('v'), lease: 1 }),
    entry(3, { type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encodeKvCommand(kvPut('once', 'v')) }),
    ...Array.from({ length: length - 3 }, (_, i) => entry(4 + i, { type: 'batch', ops: Array.from({ length: rows }, op) }))
  ]
}

export interface Facts { readonly applied: number, readonly digest: string, readonly state: string }

/** Returns all that a machine has. The scrub also compares the rows with their tally. */
export async function factsOf (machine: KvMachine): Promise<Facts> {
  return { applied: machine.appliedIndex, digest: await machine.scrub(), state: await stateOf(machine) }
}

export async function restore (machine: KvMachine, store: OrderedStore, { state, applied }: Facts): Promise<void> {
  const prepared = await machine.prepareRestore(pieces(state, 700), metaAt(applied))
  await store.batch(prepared.ops, { sync: true })
  await prepared.commit()
}

/** Returns the stored rows and records of all generations, by their keys in the segments, and the size of the segments that have them. */
export async function storedCells (on: OrderedStore, namespace = NAMESPACE): Promise<{ cells: StoredRow[], bytes: number }> {
  const store = new CopyOnWriteStore(on)
  const rows = await store.segments.open({ store, namespace, slot: 0, vault: plainVault })
  const found = { cells: Array.of<StoredRow>(), bytes: 0 }
  for (const runs of (await rows.generations()).map(generation => rows.of(generation))) {
    runs.load()
    using view = runs.view()
    found.cells.push(...(await collect(view.read(ALL_KEYS))).flat())
    found.bytes += runs.bytes
  }
  return found
}

/** Changes the first generation without its machine's knowledge. The new segment is intact, so only the tally can show the change. */
export async function writeBehind (store: OrderedStore, changes: readonly NewRow[], namespace = NAMESPACE): Promise<void> {
  const rows = await store.segments.open({ store, namespace, slot: 0, vault: plainVault })
  const runs = rows.of(1)
  runs.load()
  await runs.write(changes.toSorted((a, b) => Buffer.compare(a.key, b.key)), { ops: [], version: runs.version as number }, UNLIMITED_SHARE)
  await rows.release()
}
