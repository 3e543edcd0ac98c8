import { describe, expect, it, vi } from 'vitest'
import { StoreCorruptError } from '../../src/errors.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { decodeMeta, encodeMeta, KvKeys } from '../../src/kv/rows/kv-rows.js'
import { concat, prefixRange } from '../../src/base/bytes.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { bytes, collect, NAMESPACE, text } from '../storage/support.js'
import { entry, kvDelete, kvPut, ManualTimers, metaAt } from './support.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { Table } from '../../src/kv/rows/kv-rows.js'
import type { KvCommand } from '../../src/kv/commands/kv-types.js'
import type { StoreOp } from '../../src/storage/index.js'

const keys = new KvKeys(NAMESPACE)
const rowKey = (key: string): Uint8Array => concat(keys.table(1, 'row'), bytes(key))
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

/** Returns a store after all writes, and the rows that it had after the first. */
async function filled (): Promise<{ store: MemoryOrderedStore, old: (key: string) => StoreOp }> {
  const store = new MemoryOrderedStore({ pageEntries: 2 })
  const machine = await open(store)
  const first = new Map<string, Uint8Array>()
  for (const commands of WRITES) {
    await run(machine, ...commands)
    await machine.flush()
    if (first.size === 0) for (const key of ['a', 'gone']) first.set(key, store.getNow(rowKey(key)) as Uint8Array)
  }
  await machine.close()
  return { store, old: key => ({ type: 'put', key: rowKey(key), value: first.get(key) as Uint8Array }) }
}

const stored = async (store: MemoryOrderedStore, table: Table): Promise<Array<[Uint8Array, Uint8Array]>> =>
  (await collect(store.range(prefixRange(keys.table(1, table))))).flat()

type Damage = (made: Awaited<ReturnType<typeof filled>>) => Promise<StoreOp[]>
const missing = (table: Table, at: number): Damage => async ({ store }) => [{ type: 'del', key: (await stored(store, table))[at][0] }]
const changed = (table: Table): Damage => async ({ store }) => {
  const [[key, value]] = await stored(store, table)
  return [{ type: 'put', key, value: value.with(-1, value[value.length - 1] ^ 1) }]
}

const damages: Record<string, Damage> = {
  'a missing row': missing('row', 1),
  'a changed value': changed('row'),
  'a changed key': async ({ store }) => [{ type: 'del', key: rowKey('b') }, { type: 'put', key: rowKey('f'), value: store.getNow(rowKey('b')) as Uint8Array }],
  'an older version of a row': async ({ old }) => [old('a')],
  'a deleted row that is back': async ({ old }) => [old('gone')],
  'a deleted row in the place of a missing one': async ({ old }) => [old('gone'), { type: 'del', key: rowKey('b') }],
  'a missing lease': missing('lease', 0),
  'a missing key of a lease': missing('attached', 0),
  'a changed chunk of history': changed('history'),
  'a missing first chunk': missing('history', 0),
  'a missing chunk in the middle': missing('history', 1),
  'a missing last chunk': missing('history', 2)
}

describe.each(Object.entries(damages))('%s', (_name, damage) => {
  it('is found at the start, by a later scrub, and before a snapshot is complete', async () => {
    const made = await filled()
    await made.store.batch(await damage(made), { sync: true })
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
  /** Opens a machine whose first rows are much larger than its other ones, after a change of one row. */
  async function startDamaged (key: string, allowed: number): Promise<KvMachine> {
    const store = new MemoryOrderedStore({ pageEntries: 10 })
    const first = await open(store)
    await run(first, ...Array.from({ length: 200 }, (_, i) => kvPut(`k${100 + i}`, 'x'.repeat(i < 10 ? 1_000 : 10))))
    await first.close()
    await store.batch([{ type: 'put', key: rowKey(key), value: store.getNow(rowKey('k200')) as Uint8Array }], { sync: true })
    let left = allowed
    return await open(store, { openingScrub: { bytes: allowed, take: bytes => (left -= bytes) >= 0 } })
  }

  it('checks all of a state that fits its allowance, however large the first rows are', async () => {
    await expect(startDamaged('k299', 100_000)).rejects.toThrow(StoreCorruptError)
  })

  it('checks a larger state as far as its allowance goes', async () => {
    await expect(startDamaged('k115', 15_000)).rejects.toThrow(StoreCorruptError)
    expect((await startDamaged('k299', 15_000)).isScrubbed).toBe(false)
  })
})

describe('a scrub', () => {
  it('finds a missing row after it was written again', async () => {
    const { store } = await filled()
    const machine = await open(store)
    await store.batch([{ type: 'del', key: rowKey('b') }], { sync: true })
    await run(machine, kvPut('b', '2'))
    await expect(machine.scrub()).rejects.toThrow('it has 6 rows, and should have 7')
  })

  it('needs one more scan for all rows of a page that change meanwhile', async () => {
    const { store } = await filled()
    const machine = await open(store)
    const names = Array.from({ length: 100 }, (_, i) => `z${100 + i}`)
    await run(machine, ...names.map(name => kvPut(name, '1')))
    await machine.flush()
    const digest = await machine.scrub()
    using scans = vi.spyOn(store, 'range')
    expect(await machine.scrub(async () => {
      await run(machine, ...names.map((name, i) => i % 2 === 0 ? kvDelete(name) : kvPut(name, '2')))
      await machine.flush()
    })).toBe(digest)
    // A page of this store has two rows.
    expect(scans).toHaveBeenCalledTimes(names.length / 2)
  })

  it('finds a row that only a scan sees', async () => {
    const { store } = await filled()
    const get = store.get.bind(store)
    store.get = async key => text(key) === text(rowKey('b')) ? undefined : await get(key)
    await expect((await open(store)).scrub()).rejects.toThrow('not by its key')
  })

  it('keeps the rows if the record of the valid generation is lost, until they are replaced', async () => {
    const { store } = await filled()
    await store.batch([{ type: 'del', key: keys.meta }], { sync: true })
    const machine = await open(store)
    await machine.cleaned()
    expect(await stored(store, 'row')).toHaveLength(4)
    await run(machine, kvPut('a', '1'))
    await machine.flush()
    await machine.cleaned()
    expect(await stored(store, 'row')).toEqual([])
  })

  it('gives data of an older format a tally, although commands run meanwhile', async () => {
    const { store } = await filled()
    const meta = { ...decodeMeta(NAMESPACE, store.getNow(keys.meta) as Uint8Array), contents: undefined }
    await store.batch([{ type: 'put', key: keys.meta, value: encodeMeta(meta) }], { sync: true })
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
    await store.batch([{ type: 'del', key: rowKey('held') }], { sync: true })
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
