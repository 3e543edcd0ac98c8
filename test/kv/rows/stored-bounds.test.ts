import { describe, expect, it } from 'vitest'
import { encodeBundle } from '../../../src/kv/commands/bundle.js'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { decodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { cellName } from '../../../src/kv/rows/overlay.js'
import { MAX_SERIES, MISSES_BEFORE_LOOKUP, MISSES_BEFORE_RENEWAL, StoredBounds } from '../../../src/kv/rows/stored-bounds.js'
import { StoredFilter } from '../../../src/kv/rows/stored-filter.js'
import { queueKeys } from '../../../src/kv/rules/queue-rows.js'
import { TIMED_VERSION } from '../../../src/kv/rules/queue-timeline.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { StoreCorruptError } from '../../../src/errors.js'
import { bytes, random } from '../../storage/support.js'
import { entry, hex, ManualTimers, metaAt, pieces, stateOf } from '../../machine/support.js'
import type { KvCommand } from '../../../src/kv/definitions/kv-command.js'

const keyOf = (sequence: number, queue = 'q'): Uint8Array => queueKeys(queue).item('ready', sequence)
const nameOf = (sequence: number, queue = 'q'): string => cellName('row', keyOf(sequence, queue))
const turn = async (): Promise<void> => { await new Promise(resolve => { setImmediate(resolve) }) }

describe('StoredBounds', () => {
  function setUp (): { bounds: StoredBounds, lookups: Array<(key: Uint8Array | undefined) => void>, miss: (times: number) => void } {
    const lookups: Array<(key: Uint8Array | undefined) => void> = []
    const bounds = new StoredBounds((_, found) => { lookups.push(found) }, new StoredFilter({ count: () => 0, scan: () => {} }))
    const name = nameOf(1)
    return { bounds, lookups, miss: times => { for (let i = 0; i < times; i++) bounds.missed(name, 'row') } }
  }
  const lacking = (bounds: StoredBounds): number[] => [4, 5, 6, 7].filter(sequence => bounds.lacks(nameOf(sequence), 'row'))

  it('knows only the cells after the last stored one of the same series to be absent', () => {
    const { bounds, lookups, miss } = setUp()
    miss(MISSES_BEFORE_LOOKUP - 1)
    expect(lookups).toHaveLength(0)
    miss(1)
    expect(lacking(bounds)).toEqual([])
    lookups[0](keyOf(5))
    expect(lacking(bounds)).toEqual([6, 7])
    const others = [nameOf(9, 'r'), cellName('row', queueKeys('q').item('taken', 9)), 'z']
    expect(others.filter(name => bounds.lacks(name, 'row'))).toEqual([])
    bounds.stored(nameOf(6), 'row')
    expect(lacking(bounds)).toEqual([7])
  })

  it('counts a write that ends during a lookup', () => {
    const { bounds, lookups, miss } = setUp()
    miss(MISSES_BEFORE_LOOKUP)
    bounds.stored(nameOf(6), 'row')
    lookups[0](keyOf(4))
    expect(lacking(bounds)).toEqual([7])
  })

  it('ignores a lookup that began before it was cleared', () => {
    const { bounds, lookups, miss } = setUp()
    miss(MISSES_BEFORE_LOOKUP)
    bounds.clear()
    miss(MISSES_BEFORE_LOOKUP)
    lookups[0](undefined)
    expect([lacking(bounds), lookups.length]).toEqual([[], 1])
    miss(1)
    lookups[1](keyOf(6))
    expect(lacking(bounds)).toEqual([7])
  })

  it('lowers a bound that deletions have made too high', () => {
    const { bounds, lookups, miss } = setUp()
    miss(MISSES_BEFORE_LOOKUP)
    lookups[0](undefined)
    bounds.stored(nameOf(100), 'row')
    miss(MISSES_BEFORE_RENEWAL)
    lookups[1](keyOf(5))
    expect(lacking(bounds)).toEqual([6, 7])
  })

  it('keeps a limited number of series', () => {
    const { bounds } = setUp()
    for (let i = 0; i < MAX_SERIES; i++) bounds.missed(nameOf(1, `q${i}`), 'row')
    const full = bounds.bytes
    bounds.missed(nameOf(1), 'row')
    expect(bounds.bytes).toBeLessThan(full)
  })
})

describe('a machine with bounds', () => {
  class CountingStore extends MemoryOrderedStore {
    reads = 0

    override getNow (...args: Parameters<MemoryOrderedStore['getNow']>): Uint8Array | undefined {
      this.reads++
      return super.getNow(...args)
    }
  }

  async function open (store = new MemoryOrderedStore()): Promise<KvMachine> {
    const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers() })
    await machine.open()
    return machine
  }

  const pushes = (count: number): Uint8Array =>
    encodeBundle(Array.from({ length: count }, (_, i) => encodeKvCommand({ type: 'queue-push', queue: 'q', value: bytes(`v${i}`) })))
  const apply = async (machine: KvMachine, command: KvCommand | Uint8Array): Promise<Uint8Array> =>
    (await machine.apply([entry(machine.appliedIndex + 1, command)]))[0]
  const takeOf = (limit: number): KvCommand => ({ type: 'queue-take', queue: 'q', limit, visibility: 30_000 })

  async function restore (machine: KvMachine, store: MemoryOrderedStore, from: KvMachine): Promise<void> {
    const prepared = await machine.prepareRestore(pieces(await stateOf(from), 1e6), metaAt(from.appliedIndex))
    await store.batch(prepared.ops, { sync: true })
    await prepared.commit()
  }

  it('reads nothing from the store for the pushes of a busy queue', async () => {
    const store = new CountingStore()
    const machine = await open(store)
    for (let i = 0; i < 4; i++) {
      await apply(machine, pushes(MISSES_BEFORE_LOOKUP))
      await turn()
    }
    store.reads = 0
    await apply(machine, pushes(10))
    expect(store.reads).toBe(0)
  })

  it('reads nothing from the store for rising keys, and still finds stored ones', async () => {
    const store = new CountingStore()
    const machine = await open(store)
    const keyAt = (n: number): Uint8Array => bytes(`key/${1_000 + n}`)
    const put = async (keys: Uint8Array[]): Promise<void> => {
      await apply(machine, { type: 'batch', ops: keys.map(key => ({ type: 'put', key, value: bytes('v') })) })
      await machine.flush()
      await turn()
    }
    const edges = [Uint8Array.of(0xfe, 0xff), Uint8Array.of(0xff), bytes('zebra')]
    await put(edges)
    await put(Array.from({ length: MISSES_BEFORE_LOOKUP }, (_, n) => keyAt(n)))
    for (let n = 0; n < MISSES_BEFORE_LOOKUP; n++) machine.rowNow(Uint8Array.of(0xff, n))
    store.reads = 0
    await put([keyAt(500), keyAt(501)])
    expect(store.reads).toBe(0)
    const again = [keyAt(0), keyAt(501), ...edges]
    await put(again)
    for (const key of again) expect(await machine.row(key)).toMatchObject({ version: 2 })
  })

  it('finds the rows of a snapshot that are beyond its earlier bounds', async () => {
    const store = new MemoryOrderedStore()
    const [machine, ahead] = [await open(store), await open()]
    for (let i = 0; i < 4; i++) {
      await apply(machine, pushes(MISSES_BEFORE_LOOKUP))
      await turn()
    }
    await apply(ahead, pushes(3))
    await restore(machine, store, ahead)
    // Not a take, which scans the store when it misses an item.
    await apply(machine, { type: 'put', key: keyOf(2), value: bytes('again') })
    expect(await machine.row(keyOf(2))).toMatchObject({ createRevision: 2, version: TIMED_VERSION + 1 })
  })

  it('reports damage if the store answers a lookup with a key of another range', async () => {
    const store = new MemoryOrderedStore()
    const damage = Promise.withResolvers<StoreCorruptError>()
    const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers(), onDamage: damage.resolve })
    await machine.open()
    await store.batch([{ type: 'put', key: Uint8Array.of(0), value: bytes('') }], { sync: true })
    const range = store.range.bind(store)
    store.range = options => range({ ...options, gte: Uint8Array.of(0) })
    await apply(machine, pushes(MISSES_BEFORE_LOOKUP))
    expect(await damage.promise).toBeInstanceOf(StoreCorruptError)
  })

  it('has the results and the state of a machine without bounds', async () => {
    const next = random(2)
    const pick = (n: number): number => Math.floor(next() * n)
    const [store, plainStore] = [new CountingStore(), new CountingStore()]
    const [machine, plain] = [await open(store), await open(plainStore)]
    // Writes and lookups end some entries later.
    const delay = async (): Promise<void> => { for (let left = pick(4); left > 0; left--) await turn() }
    const [batch, range] = [store.batch.bind(store), store.range.bind(store)]
    store.batch = async (...args) => {
      await delay()
      await batch(...args)
      await delay()
    }
    store.range = async function * (options) {
      for await (const page of range(options)) {
        await delay()
        yield page
      }
    }
    const leases: number[] = []
    let pushed = 0
    const randomCommand = (): KvCommand | Uint8Array => {
      const dice = next()
      const key = queueKeys('q').item(next() < 0.5 ? 'ready' : 'taken', Math.max(1, pushed - 40 + pick(80)))
      if (dice < 0.3) {
        pushed += 20
        return pushes(20)
      }
      if (dice < 0.6) return takeOf(1 + pick(50))
      if (dice < 0.65) return { type: 'put', key, value: bytes('direct') }
      if (dice < 0.7) return { type: 'delete', key }
      const [lease = 1] = leases.splice(pick(leases.length), 1)
      return dice < 0.95 ? { type: 'queue-ack', queue: 'q', lease, items: [] } : { type: 'revoke', leases: [lease], expired: true }
    }
    const flushes: Array<Promise<void>> = []
    for (let step = 0; step < 250; step++) {
      const command = randomCommand()
      plain.dropCache()
      const expected = await apply(plain, command)
      const result = command instanceof Uint8Array ? undefined : decodeKvResult(expected)
      if (result?.ok === true && result.type === 'taken' && result.items.length > 0) leases.push(result.revision)
      if (step === 150) {
        await Promise.all(flushes)
        await restore(machine, store, plain)
      } else expect(hex([await apply(machine, command)]), `step ${step}`).toEqual(hex([expected]))
      if (next() < 0.15) flushes.push(machine.flush())
      if (next() < 0.005) machine.dropCache()
      await turn()
    }
    await Promise.all(flushes)
    expect(await machine.scrub()).toBe(await plain.scrub())
    expect(store.reads).toBeLessThan(plainStore.reads)
  })
})
