import { describe, expect, it } from 'vitest'
import { KvBudgets, KvMachine } from '../../src/kv/index.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { bytes, text } from '../storage/support.js'
import { entry, kvPut, ManualTimers } from '../machine/support.js'

const VALUE = 'x'.repeat(1_000)
const LIMIT = 100_000

async function machinesOn (store: MemoryOrderedStore, budgets: KvBudgets): Promise<KvMachine[]> {
  const machines = Array.from({ length: 20 }, (_, i) => new KvMachine({ store, namespace: `/raft/${i}`, clock: new ManualTimers(), budgets }))
  for (const machine of machines) await machine.open()
  return machines
}

function write (machine: KvMachine): ReturnType<KvMachine['apply']> {
  const index = machine.appliedIndex + 1
  return machine.apply([entry(index, kvPut(`k${index}`, VALUE))])
}

async function writeInTurn (machines: readonly KvMachine[], rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    for (const machine of machines) await write(machine)
    await new Promise(resolve => setImmediate(resolve))
  }
}

const unwritten = (machines: readonly KvMachine[]): number => machines.reduce((sum, each) => sum + each.appliedIndex - each.durableIndex, 0)

describe('the key-value machines of a node', () => {
  it('write their changes early when all of them together have too many', async () => {
    const machines = await machinesOn(new MemoryOrderedStore(), new KvBudgets({ pendingBytes: LIMIT }))
    await writeInTurn(machines, 50)
    expect(unwritten(machines)).toBeGreaterThan(0)
    expect(unwritten(machines) * VALUE.length).toBeLessThan(LIMIT)
  })

  it('stop applying while the store does not take their changes, and continue afterwards', async () => {
    const disk = Promise.withResolvers<void>()
    const machines = await machinesOn(new MemoryOrderedStore({ beforeWrite: async () => { await disk.promise } }), new KvBudgets({ pendingBytes: LIMIT }))
    const writers = machines.map(async machine => { for (let i = 0; i < 200; i++) await write(machine) })
    await new Promise(resolve => setImmediate(resolve))
    expect(unwritten(machines) * VALUE.length).toBeLessThan(3 * LIMIT)
    disk.resolve()
    await Promise.all(writers)
    expect(machines.map(({ appliedIndex }) => appliedIndex)).toEqual(machines.map(() => 200))
  })

  it('drop cached rows when all of them together have too many, and still read correctly', async () => {
    const budgets = new KvBudgets({ cachedBytes: LIMIT })
    const machines = await machinesOn(new MemoryOrderedStore(), budgets)
    await writeInTurn(machines, 20)
    for (const machine of machines) await machine.flush()
    for (const machine of machines) for (let i = 1; i <= 20; i++) expect(text(machine.rowNow(bytes(`k${i}`))?.value)).toBe(VALUE)
    expect(budgets.caches.total).toBeGreaterThan(20 * VALUE.length)
    expect(budgets.caches.total).toBeLessThan(1.1 * LIMIT)
  })

  it('do not fill their caches again if they write after their group has begun to rest', async () => {
    const budgets = new KvBudgets()
    const [machine] = await machinesOn(new MemoryOrderedStore(), budgets)
    await write(machine)
    machine.dropCache()
    await machine.flush()
    expect(budgets.caches.total).toBe(0)
    await write(machine)
    await machine.flush()
    expect(budgets.caches.total).toBeGreaterThan(0)
  })

  it('wait longer with a few small changes than with many', async () => {
    const clock = new ManualTimers()
    const machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/raft/a', clock })
    await machine.open()
    await write(machine)
    expect(clock.pending.map(({ ms }) => ms)).toEqual([10_000])
    await writeInTurn([machine], 20)
    expect(clock.pending.map(({ ms }) => ms)).toEqual([1_000])
  })

  it('count the history that they keep for watches, and give back everything when they close', async () => {
    const budgets = new KvBudgets()
    const machines = await machinesOn(new MemoryOrderedStore(), budgets)
    await writeInTurn(machines, 1)
    for (const machine of machines) await machine.changes({ span: { from: bytes('') }, from: 1, maxBytes: 1e6 })
    await writeInTurn(machines, 5)
    expect(budgets.caches.total).toBeGreaterThan(100 * VALUE.length)
    for (const machine of machines) await machine.close()
    expect([budgets.caches.total, budgets.pending.total]).toEqual([0, 0])
  })
})
