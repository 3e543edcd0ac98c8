import { describe, expect, it } from 'vitest'
import { StoreCorruptError } from '../../src/errors.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { isRowKey, KvKeys, segmentKey } from '../../src/kv/rows/kv-rows.js'
import { equalBytes, prefixRange } from '../../src/base/bytes.js'
import { MemoryOrderedStore, plainVault } from '../../src/storage/index.js'
import { toOldFormat } from '../kv/store/old-format.js'
import { storedCells, writeBehind } from '../kv/store/support.js'
import { flipBit, storedPages, TINY } from '../storage/segments/support.js'
import { bytes, collect, NAMESPACE } from '../storage/support.js'
import { entry, kvDelete, kvPut, ManualTimers, metaAt } from './support.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { KvCommand, RecordTable } from '../../src/kv/commands/kv-types.js'
import type { NewRow, StoredRow } from '../../src/storage/index.js'

const keys = new KvKeys(NAMESPACE)
const rowKey = (key: string): Uint8Array => segmentKey('row', bytes(key))
const without = (key: string): NewRow => ({ key: rowKey(key), value: undefined })
/** Each page has a few rows, and is an entry of the store. */
const segmentSizes = { ...TINY, fileBytes: Infinity }
const noAllowance = { bytes: 0, take: () => false }

async function open (store: MemoryOrderedStore, options: Partial<KvMachineOptions> = {}): Promise<KvMachine> {
  const machine = new KvMachine({ store, namespace: NAMESPACE, clock: new ManualTimers(), ...options })
  await machine.open()
  // The counts and the digest below are those of a state without the record of the floors.
  machine.setCommandSet(14)
  return machine
}

async function run (machine: KvMachine, ...commands: KvCommand[]): Promise<void> {
  await machine.apply(commands.map((command, i) => entry(machine.appliedIndex + 1 + i, command)))
}

/** Each of these is one write to the store, and one chunk of history. */
const WRITES: KvCommand[][] = [
  [{ type: 'grant', ttl: 1_000 }, kvPut('a', '1'), kvPut('b', '1'), kvPut('gone', '1')],
  [kvPut('a', '2'), kvDelete('gone'), { type: 'put', key: bytes('held'), value: bytes('1'), lease: 1 }],
  [{ type: 'batch', ops: [kvPut('c', '1'), kvPut('d', '1'), kvDelete('d')] }]
]

function valueIn (cells: readonly StoredRow[], key: string): Uint8Array[] { return cells.filter(([at]) => equalBytes(at, rowKey(key))).map(([, value]) => value) }

/** Returns a store after all writes, and the rows that it had after the first. */
async function filled (): Promise<{ store: MemoryOrderedStore, old: (key: string) => NewRow }> {
  const store = new MemoryOrderedStore({ pageEntries: 2, segmentSizes })
  const machine = await open(store)
  let first: StoredRow[] | undefined
  for (const commands of WRITES) {
    await run(machine, ...commands)
    await machine.flush()
    first ??= (await storedCells(store)).cells
  }
  await machine.close()
  return { store, old: key => ({ key: rowKey(key), value: valueIn(first ?? [], key) }) }
}

const chunks = async (store: MemoryOrderedStore): Promise<StoredRow[]> => (await collect(store.range(prefixRange(keys.history(1))))).flat()
const remove = async (store: MemoryOrderedStore, [key]: StoredRow): Promise<void> => { await store.batch([{ type: 'del', key }], { sync: true }) }

type Made = Awaited<ReturnType<typeof filled>>
type Damage = (made: Made) => Promise<void>
const inRows = (changes: (made: Made, cells: StoredRow[]) => NewRow[]): Damage => async made => {
  await writeBehind(made.store, changes(made, (await storedCells(made.store)).cells))
}
const missing = (table: RecordTable): Damage =>
  inRows((_, cells) => cells.filter(([key]) => key[0] === segmentKey(table, key)[0]).map(([key]) => ({ key, value: undefined })))
const missingChunk = (at: number): Damage => async ({ store }) => { await remove(store, (await chunks(store))[at]) }

const damages: Record<string, Damage> = {
  'a missing row': inRows(() => [without('b')]),
  'a changed page': async ({ store }) => { await flipBit(store, (await storedPages(store))[0]) },
  'a missing page': async ({ store }) => { await remove(store, (await storedPages(store))[0]) },
  'a changed key': inRows((_, cells) => [without('b'), { key: rowKey('f'), value: valueIn(cells, 'b') }]),
  'an older version of a row': inRows(({ old }) => [old('a')]),
  'a deleted row that is back': inRows(({ old }) => [old('gone')]),
  'a deleted row in the place of a missing one': inRows(({ old }) => [old('gone'), without('b')]),
  'a missing lease': missing('lease'),
  'a missing key of a lease': missing('attached'),
  'a changed chunk of history': async ({ store }) => { await flipBit(store, (await chunks(store))[0]) },
  'a missing first chunk': missingChunk(0),
  'a missing chunk in the middle': missingChunk(1),
  'a missing last chunk': missingChunk(2)
}

describe.each(Object.entries(damages))('%s', (_name, damage) => {
  it('is found at the start, by a later scrub, and before a snapshot is complete', async () => {
    const made = await filled()
    await damage(made)
    await expect(open(made.store)).rejects.toThrow(StoreCorruptError)
    const reported: Error[] = []
    const large = await open(made.store, { openingScrub: noAllowance, onDamage: error => { reported.push(error) } })
    expect(large.isScrubbed).toBe(false)
    // Later writes must not hide it.
    await run(large, kvPut('z', '1'))
    const { source, close } = await large.snapshot()
    await expect(collect(source)).rejects.toThrow(StoreCorruptError)
    await close()
    await expect(large.scrub()).rejects.toThrow(StoreCorruptError)
    expect(reported).toHaveLength(1)
    await expect(large.flush()).rejects.toThrow(StoreCorruptError)
  })
})

describe('the scrub at the start', () => {
  /** Opens a machine whose first rows are much larger than its other ones, after a change of the page of one row. */
  async function startDamaged (row: number, allowed: number): Promise<KvMachine> {
    const store = new MemoryOrderedStore({ segmentSizes: { pageBytes: 1, segmentBytes: 1 << 20, fileBytes: Infinity } })
    const first = await open(store)
    await run(first, ...Array.from({ length: 200 }, (_, i) => kvPut(`k${100 + i}`, 'x'.repeat(i < 10 ? 1_000 : 10))))
    await first.close()
    await flipBit(store, (await storedPages(store))[row])
    let left = allowed
    return await open(store, { openingScrub: { bytes: allowed, take: bytes => (left -= bytes) >= 0 } })
  }

  it('checks all of a state that fits its allowance, however large the first rows are', async () => {
    await expect(startDamaged(198, 100_000)).rejects.toThrow(StoreCorruptError)
  })

  it('checks a larger state as far as its allowance goes', async () => {
    await expect(startDamaged(15, 15_000)).rejects.toThrow(StoreCorruptError)
    expect((await startDamaged(198, 15_000)).isScrubbed).toBe(false)
  })
})

describe('a scrub', () => {
  it('finds a missing row after it was written again', async () => {
    const { store } = await filled()
    const machine = await open(store)
    await writeBehind(store, [without('b')])
    await run(machine, kvPut('b', '2'))
    await expect(machine.scrub()).rejects.toThrow('it has 6 rows, and should have 7')
  })

  it('reads the state of its start, although rows change meanwhile', async () => {
    const { store } = await filled()
    const machine = await open(store)
    const names = Array.from({ length: 100 }, (_, i) => `z${100 + i}`)
    await run(machine, ...names.map(name => kvPut(name, '1')))
    await machine.flush()
    const digest = await machine.scrub()
    expect(await machine.scrub(async () => {
      await run(machine, ...names.map((name, i) => i % 2 === 0 ? kvDelete(name) : kvPut(name, '2')))
      await machine.flush()
    })).toBe(digest)
  })

  it('finds a damaged footer, although a copy of it is in memory', async () => {
    const { store } = await filled()
    const machine = await open(store)
    await flipBit(store, (await storedPages(store)).at(-1) as StoredRow)
    await expect(machine.scrub()).rejects.toThrow('does not match its tag')
  })

  it('keeps the rows if the record of the valid generation is lost, until they are replaced', async () => {
    const { store } = await filled()
    await store.batch([{ type: 'del', key: keys.meta }], { sync: true })
    const machine = await open(store)
    await machine.cleaned()
    const rows = async (): Promise<unknown[]> => (await storedCells(store)).cells.filter(([key]) => isRowKey(key))
    expect(await rows()).toHaveLength(4)
    await run(machine, kvPut('a', '1'))
    await machine.flush()
    await machine.cleaned()
    expect(await rows()).toHaveLength(1)
  })

  it('gives data of an older format a tally, which later commands keep', async () => {
    const { store } = await filled()
    await toOldFormat({ store, namespace: NAMESPACE, slot: 0, vault: plainVault }, { isTallied: false })
    const machine = await open(store, { openingScrub: noAllowance })
    await run(machine, kvDelete('a'))
    let step = 0
    await machine.scrub(async () => {
      await run(machine, kvPut(`new ${step++}`, '1'), kvPut('b', '2'))
      await machine.flush()
    })
    await run(machine, kvDelete('c'))
    await machine.close()
    await (await open(store)).close()
    await writeBehind(store, [without('held')])
    await expect(open(store)).rejects.toThrow(StoreCorruptError)
  })
})

describe('the digest', () => {
  it('is the same for rows in the store, in memory and from a snapshot, whatever the times of the writes', async () => {
    const written = await open((await filled()).store)
    const pending = await open(new MemoryOrderedStore())
    await pending.apply(WRITES.flat().map((command, i) => ({ ...entry(i + 1, command), time: 1_000 })))
    const restored = new MemoryOrderedStore()
    const { index, source } = await written.snapshot()
    await restored.batch((await (await open(restored)).prepareRestore(source, metaAt(index))).ops, { sync: true })
    const digests = await Promise.all([written, pending, await open(restored)].map(async machine => await machine.scrub()))
    expect(digests).toEqual(Array(3).fill(digests[0]))
    // Members of all versions with this command set must compute it.
    expect(digests[0]).toMatchInlineSnapshot(`"8034aff08cc15bbf292f5897e343fa175e2f8c40ba8d4705b1b84a2f5885a77f"`)
  })

  it('differs if only a value does', async () => {
    const digests = await Promise.all(['1', '2'].map(async value => {
      const machine = await open(new MemoryOrderedStore())
      await run(machine, kvPut('a', value))
      return await machine.scrub()
    }))
    expect(digests[0]).not.toBe(digests[1])
  })
})
