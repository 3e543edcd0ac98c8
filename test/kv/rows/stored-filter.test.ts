import { describe, expect, it } from 'vitest'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { FILTER_BYTES, MAX_FILTERED, MAX_ROW_BYTES, MIN_FILTERED, StoredFilter } from '../../../src/kv/rows/stored-filter.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { StoreCorruptError } from '../../../src/errors.js'
import { bytes } from '../../storage/support.js'
import { entry, ManualTimers, metaAt, pieces, stateOf } from '../../machine/support.js'

const turn = async (): Promise<void> => { await new Promise(resolve => { setImmediate(resolve) }) }
/** Distinct names in no order. */
const nameOf = (n: number): string => `key/${Math.imul(n, 0x9e3779b1) >>> 0}`
const namesOf = (from: number, count: number): string[] => Array.from({ length: count }, (_, i) => nameOf(from + i))

describe('StoredFilter', () => {
  interface Scan { visit: (name: string, valueBytes?: number) => boolean, complete: () => void }

  function setUp (count = MIN_FILTERED): { filter: StoredFilter, scans: Scan[], miss: (times?: number, name?: string) => void } {
    const scans: Scan[] = []
    const filter = new StoredFilter({
      count: () => count,
      scan: (_, visit, complete) => {
        scans.push({
          complete,
          visit: (name, valueBytes = 0) => {
            const row = { key: bytes(name), value: new Uint8Array(valueBytes), createRevision: 1, modRevision: 1, version: 1, lease: 0 }
            return visit({ name, cell: { table: 'row', key: row.key, row } })
          }
        })
      }
    })
    return { filter, scans, miss: (times = MIN_FILTERED, name = 'absent') => { for (let i = 0; i < times; i++) filter.missed(name) } }
  }
  const lacking = (filter: StoredFilter): string[] => ['a', 'b', 'c', '\0clock/a', ''].filter(name => filter.lacks(name))

  it('knows nothing until its scan is complete, and counts the writes that end meanwhile', () => {
    const { filter, scans, miss } = setUp()
    miss(MIN_FILTERED - 1)
    expect([scans.length, filter.bytes]).toEqual([0, 0])
    miss(1)
    scans[0].visit('a')
    filter.stored('b')
    expect(lacking(filter)).toEqual([])
    scans[0].complete()
    expect([lacking(filter), filter.bytes]).toEqual([['c'], FILTER_BYTES])
  })

  it('ignores a scan that began before it was cleared', () => {
    const { filter, scans, miss } = setUp()
    miss()
    filter.clear()
    miss()
    expect(scans[0].visit('a')).toBe(false)
    scans[0].complete()
    expect(lacking(filter)).toEqual([])
    scans[1].visit('b')
    scans[1].complete()
    expect(lacking(filter)).toEqual(['a', 'c'])
  })

  it('forgets deleted rows when twice as many reads have found nothing again', () => {
    const { filter, scans, miss } = setUp()
    miss()
    scans[0].visit('a')
    scans[0].complete()
    miss(2 * MIN_FILTERED - 1)
    expect(lacking(filter)).toEqual(['b', 'c'])
    miss(1)
    expect(lacking(filter)).toEqual([])
    scans[1].complete()
    expect(lacking(filter)).toEqual(['a', 'b', 'c'])
  })

  it.each([
    ['a small state', MIN_FILTERED - 1, MIN_FILTERED, 'a'],
    ['too large a state', MAX_FILTERED + 1, MAX_FILTERED, 'a'],
    ['few misses in a large state', 100_000, 49_999, 'a'],
    ['the rows of the clock', MIN_FILTERED, MIN_FILTERED, '\0clock/a']
  ])('is not built for %s', (_, count, misses, name) => {
    const { filter, scans, miss } = setUp(count)
    miss(misses, name)
    expect([scans.length, filter.bytes]).toEqual([0, 0])
  })

  it('gives up a scan of large rows', () => {
    const { filter, scans, miss } = setUp()
    miss()
    expect(scans[0].visit('a', MIN_FILTERED * MAX_ROW_BYTES)).toBe(false)
    expect([lacking(filter), filter.bytes]).toEqual([[], 0])
  })

  it.each([['rising', (n: number) => `key/${n}`], ['scattered', nameOf]])('has all of a million %s keys, and few others', (_, name) => {
    const { filter, scans, miss } = setUp()
    miss()
    scans[0].complete()
    for (let n = 0; n < 1e6; n++) filter.stored(name(n))
    let [lost, passed] = [0, 0]
    for (let n = 0; n < 1e5; n++) {
      if (filter.lacks(name(10 * n))) lost++
      if (!filter.lacks(name(1e6 + n))) passed++
    }
    expect(lost).toBe(0)
    expect(passed).toBeLessThan(200)
  })
})

describe('a machine with a filter', () => {
  class CountingStore extends MemoryOrderedStore {
    reads = 0

    override getNow (...args: Parameters<MemoryOrderedStore['getNow']>): Uint8Array | undefined {
      this.reads++
      return super.getNow(...args)
    }
  }

  async function open (store = new MemoryOrderedStore(), onDamage?: (damage: StoreCorruptError) => void): Promise<KvMachine> {
    const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers(), ...(onDamage === undefined ? {} : { onDamage }) })
    await machine.open()
    // No later key is beyond the bound of its series, so only the filter can save a read.
    await put(machine, ['key/~'])
    await machine.flush()
    return machine
  }

  async function put (machine: KvMachine, names: readonly string[]): Promise<void> {
    for (let from = 0; from < names.length; from += 1_000) {
      const ops = names.slice(from, from + 1_000).map(name => ({ type: 'put', key: bytes(name), value: bytes('v') } as const))
      await machine.apply([entry(machine.appliedIndex + 1, { type: 'batch', ops })])
    }
  }

  /** Looks keys up as a command does, without the cache of rows. */
  const absent = (machine: KvMachine, names: readonly string[]): string[] =>
    names.filter(name => machine.cell(name, 'row', bytes(name)) === undefined)

  async function waitForFilter (machine: KvMachine, store: CountingStore): Promise<void> {
    do {
      await turn()
      store.reads = 0
      absent(machine, ['key/'])
    } while (store.reads > 0)
  }

  it('looks up no new keys, and finds the keys from before, during and after its scan', async () => {
    const store = new CountingStore()
    const machine = await open(store)
    const names = namesOf(0, MIN_FILTERED + 4_000)
    await put(machine, names.slice(0, 2_000))
    await machine.flush()
    await put(machine, names.slice(2_000, -1_000))
    await machine.flush()
    await waitForFilter(machine, store)
    await put(machine, names.slice(-1_000))
    expect(store.reads).toBe(0)
    await machine.flush()
    expect(absent(machine, names)).toEqual([])
  })

  it('finds the rows of a snapshot that its earlier filter lacks', async () => {
    const store = new CountingStore()
    const [machine, other] = [await open(store), await open()]
    await put(machine, namesOf(0, MIN_FILTERED))
    absent(machine, namesOf(1e6, MIN_FILTERED))
    await waitForFilter(machine, store)
    await put(other, ['restored'])
    const prepared = await machine.prepareRestore(pieces(await stateOf(other), 1e6), metaAt(machine.appliedIndex + 1))
    await store.batch(prepared.ops, { sync: true })
    await prepared.commit()
    expect(absent(machine, ['restored'])).toEqual([])
  })

  it('reports a damaged row that its scan meets', async () => {
    const store = new MemoryOrderedStore()
    const damage = Promise.withResolvers<StoreCorruptError>()
    const machine = await open(store, damage.resolve)
    const range = store.range.bind(store)
    store.range = async function * (options) {
      for await (const page of range(options)) yield page.map(([key, value]): [Uint8Array, Uint8Array] => [key, value.subarray(1)])
    }
    await put(machine, namesOf(0, MIN_FILTERED))
    absent(machine, namesOf(1e6, MIN_FILTERED))
    expect(await damage.promise).toBeInstanceOf(StoreCorruptError)
  })
})
