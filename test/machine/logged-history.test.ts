import { expect, it, vi } from 'vitest'
import { nextTurn, systemClock } from '../../src/base/async/clock.js'
import { UnavailableError } from '../../src/errors.js'
import { encodeBundle } from '../../src/kv/commands/bundle.js'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { bytes, text } from '../storage/support.js'
import { entry, historyBytes, kvPut, ManualTimers, metaAt, pieces, stateOf, TestLog } from './support.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { OrderedStore } from '../../src/storage/types.js'

const NAMESPACE = '/raft/kv'
const VALUE = 'x'.repeat(1_000)

async function open (options: Partial<KvMachineOptions> & { store: OrderedStore }): Promise<KvMachine> {
  const machine = new KvMachine({ namespace: NAMESPACE, clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

/** Writes `count` more entries of ten puts each, and by default flushes after each. */
async function write (machine: KvMachine, log: TestLog, count: number, { flush = true } = {}): Promise<void> {
  for (let i = 0; i < count; i++) {
    const index = machine.appliedIndex + 1
    const puts = Array.from({ length: 10 }, (_, k) => encodeKvCommand(kvPut(`k${k}`, `${index}.${k} ${VALUE}`)))
    log.entries.push(entry(index, encodeBundle(puts)))
    await machine.apply(log.entries.slice(-1))
    if (flush) await machine.flush()
  }
}

/** Returns the start of each value in the history, from a revision on. */
async function valuesOf (machine: KvMachine, revision = 1): Promise<string[]> {
  const found: string[] = []
  for (let from = revision; from <= machine.revision;) {
    const { changes, next } = await machine.changes({ span: { from: bytes('') }, from, maxBytes: 1e6 })
    found.push(...changes.flatMap(({ events }) => events.map(event => event.type === 'put' ? text(event.row.value)?.replace(` ${VALUE}`, '') ?? '' : '-')))
    from = next
  }
  return found
}

const expected = (entries: number, from = 1): string[] =>
  Array.from({ length: entries - from + 1 }, (_, i) => Array.from({ length: 10 }, (_, k) => `${from + i}.${k}`)).flat()

it('the history refers to values in the log, and has them when the log is compacted', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  const machine = await open({ store, log })
  await write(machine, log, 20)
  expect(await historyBytes(store)).toBeLessThan(200 * 100)
  expect(machine.history.bytes).toBeGreaterThan(200 * 1_000)
  expect(await valuesOf(machine)).toEqual(expected(20))
  expect(await valuesOf(await open({ store, log }))).toEqual(expected(20))

  await log.compact(machine, 12)
  expect(log.deleted).toBe(12)
  const size = await historyBytes(store)
  expect(size).toBeGreaterThan(120 * 1_000)
  expect(size).toBeLessThan(140 * 1_000)
  expect(await valuesOf(machine)).toEqual(expected(20))
  const again = await open({ store, log })
  expect(await valuesOf(again)).toEqual(expected(20))
  expect(again.history.bytes).toBe(machine.history.bytes)
  expect(await stateOf(again)).toBe(await stateOf(machine))
})

it('a bundle that is applied in parts counts once, in the history and among the pending changes', async () => {
  let now = 0
  const clock = Object.assign(new ManualTimers(), { now: () => now += 10, setImmediate: systemClock.setImmediate })
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  const machine = await open({ store, log, clock, flushBytes: 500_000 })
  // A watch keeps the next changes in memory.
  await machine.changes({ span: { from: bytes('') }, from: 1, maxBytes: 1 })
  const names = Array.from({ length: 200 }, (_, k) => `1.${k}`)
  log.entries.push(entry(1, encodeBundle(names.map(name => encodeKvCommand(kvPut('k', `${name} ${VALUE}`))))))
  const applying = machine.apply(log.entries)
  expect(applying).toBeInstanceOf(Promise)
  await applying
  await nextTurn(systemClock)
  expect(machine.durableIndex).toBe(0)
  expect(await valuesOf(machine)).toEqual(names)
  await machine.flush()
  expect(machine.history.bytes).toBeGreaterThan(200 * 1_000)
  expect(machine.history.bytes).toBeLessThan(200 * 1_100)
  expect(await valuesOf(await open({ store, log }))).toEqual(names)
})

it('compacted history is not copied from the log', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  const machine = await open({ store, log })
  await write(machine, log, 20)
  log.entries.push(entry(21, { type: 'compact', revision: 100 }))
  await machine.apply(log.entries.slice(-1))
  await machine.flush()
  await log.compact(machine, 12)
  expect(await historyBytes(store)).toBeLessThan(30 * 1_000)
  expect(await valuesOf(machine, 101)).toEqual(expected(20, 11))
})

it('a snapshot that is being read keeps the log that it needs', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  const machine = await open({ store, log })
  await write(machine, log, 5)
  await log.compact(machine, 2)
  const { source, close } = await machine.snapshot()
  await write(machine, log, 5)
  await log.compact(machine, 9)
  expect(log.deleted).toBe(2)
  const parts: Uint8Array[] = []
  for await (const part of source) parts.push(part)
  await close()
  const copy = await open({ store: new MemoryOrderedStore() })
  const restore = await copy.prepareRestore(pieces(Buffer.concat(parts).toString('latin1'), 1e6), metaAt(5))
  await restore.commit()
  expect(await valuesOf(copy)).toEqual(expected(5))
  await log.compact(machine, 9)
  expect(log.deleted).toBe(9)
})

it('a read of old history that a restore overtakes returns the new history', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  await write(await open({ store, log }), log, 3)
  const other = new TestLog()
  const leader = await open({ store: new MemoryOrderedStore(), log: other })
  await write(leader, other, 6)
  let overtake = async (): Promise<void> => {}
  const read = log.read.bind(log)
  log.read = async (from, maxBytes) => {
    await overtake()
    return await read(from, maxBytes)
  }
  const machine = await open({ store, log })
  overtake = async () => {
    overtake = async () => {}
    const restore = await machine.prepareRestore(pieces(await stateOf(leader), 1e6), metaAt(6))
    await store.batch(restore.ops, { sync: true })
    log.deleted = 6
    await restore.commit()
  }
  expect(await valuesOf(machine)).toEqual(expected(6))
})

it('tells what to do if the log was replaced and the restore is not finished yet', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  await write(await open({ store, log }), log, 3)
  const machine = await open({ store, log })
  log.deleted = 3
  await expect(valuesOf(machine)).rejects.toThrow(UnavailableError)
  await expect(valuesOf(machine)).rejects.toThrow('try again')
})

it('watches and snapshots get the changes that are stored, being written, and pending', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  const machine = await open({ store, log })
  await write(machine, log, 3)
  await write(machine, log, 120, { flush: false })
  const disk = Promise.withResolvers<void>()
  const batch = store.batch.bind(store)
  store.batch = async (ops, options) => {
    await disk.promise
    await batch(ops, options)
  }
  const flushed = machine.flush()
  await write(machine, log, 30, { flush: false })
  expect(await valuesOf(machine)).toEqual(expected(153))
  expect(await valuesOf(machine, 1_001)).toEqual(expected(153, 101))
  const state = await stateOf(machine)
  disk.resolve()
  await flushed
  await machine.flush()
  expect(await stateOf(machine) === state).toBe(true)
})

it('values that are copied while their history is being compacted do not stay in the store', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  const machine = await open({ store, log })
  await write(machine, log, 1)
  const compact = async (): Promise<void> => {
    log.entries.push(entry(machine.appliedIndex + 1, { type: 'compact', revision: 10 }))
    await machine.apply(log.entries.slice(-1))
    await machine.flush()
  }
  vi.spyOn(log, 'read').mockImplementationOnce(async () => {
    await compact()
    return log.entries.slice(0, 1)
  })
  await machine.releaseLog(1)
  expect(await historyBytes(store)).toBeGreaterThan(10_000)
  await compact()
  expect(await historyBytes(store)).toBe(0)
  expect(machine.history.bytes).toBe(0)
})

it('the history is complete if each entry comes while the one before is being written', async () => {
  const store = new MemoryOrderedStore()
  const log = new TestLog()
  // Each entry fills an overlay, and the next ones come while it is being written.
  const machine = await open({ store, log, flushRows: 1 })
  await write(machine, log, 30, { flush: false })
  await machine.close()
  expect(await valuesOf(await open({ store, log }))).toEqual(expected(30))
})

it('log entries stay in memory only while the history is watched and the group is busy', async () => {
  const log = new TestLog()
  const machine = await open({ store: new MemoryOrderedStore(), log })
  const read = vi.spyOn(log, 'read')
  const isInMemory = async (): Promise<boolean> => {
    read.mockClear()
    expect(await valuesOf(machine, machine.revision)).toEqual([`${machine.appliedIndex}.9`])
    return read.mock.calls.length === 0
  }
  await write(machine, log, 1, { flush: false })
  expect(await isInMemory()).toBe(false)
  await write(machine, log, 1, { flush: false })
  expect(await isInMemory()).toBe(true)
  machine.dropCache()
  expect(await isInMemory()).toBe(false)
  // More than the window holds.
  await write(machine, log, 900, { flush: false })
  expect(await isInMemory()).toBe(false)
})
