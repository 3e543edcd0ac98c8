import { describe, expect, it } from 'vitest'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { encodeConfiguration } from '../../src/raft/configuration.js'
import { FRESH_MARK, MARK } from '../../src/raft/mark.js'
import { MemoryOrderedStore } from '../../src/storage/index.js'
import { NAMESPACE } from '../storage/support.js'
import { entry, kvPut, ManualTimers, metaAt, noop, randomLog } from './support.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { Entry } from '../../src/raft/types.js'

async function open (store = new MemoryOrderedStore(), options: Partial<KvMachineOptions> = {}): Promise<KvMachine> {
  const machine = new KvMachine({ store, namespace: NAMESPACE, clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

async function copyOf (machine: KvMachine, store = new MemoryOrderedStore()): Promise<KvMachine> {
  const [copy, { index, source, close }] = [await open(store), await machine.snapshot()]
  const restore = await copy.prepareRestore(source, metaAt(index)).finally(close)
  await store.batch(restore.ops, { sync: true })
  await restore.commit()
  return copy
}

const afterNoop = (entries: readonly Entry[]): Entry[] => [noop(1), ...entries.map(each => ({ ...each, index: each.index + 1 }))]

describe('the fingerprint', () => {
  it.each([1, 2, 3])('does not depend on batches, restarts or snapshots: seed %d', async seed => {
    const log = afterNoop(randomLog(seed, 200))
    const steady = await open()
    await steady.apply(log)
    let store = new MemoryOrderedStore()
    let other = await open(store)
    for (const each of log) {
      await other.apply([each])
      if (each.index % 40 === 0) other = await copyOf(other, store = new MemoryOrderedStore())
      if (each.index % 20 === 0) other = await other.close().then(async () => await open(store))
      expect(other.fingerprint?.last).toEqual({ index: each.index, value: steady.fingerprint?.at(each.index)?.value })
    }
  })

  it('differs after another value, also once that is replaced, until a mark begins it anew', async () => {
    const machines = [await open(), await open()]
    const values = async (entryFor: (i: number) => Entry): Promise<number> => {
      for (const [i, machine] of machines.entries()) await machine.apply([entryFor(i)])
      return new Set(machines.map(({ fingerprint }) => fingerprint?.last.value)).size
    }
    expect(await values(() => noop(1))).toBe(1)
    expect(await values(i => entry(2, kvPut('k', `value ${i}`)))).toBe(2)
    expect(await values(() => entry(3, kvPut('k', 'equal')))).toBe(2)
    expect(await values(() => ({ ...noop(4), data: MARK }))).toBe(2)
    expect(await values(() => ({ ...noop(5), data: FRESH_MARK }))).toBe(1)
  })

  it('begins with its command set, and is in no snapshot before', async () => {
    const machine = await open()
    machine.setCommandSet(12)
    await machine.apply([noop(1), entry(2, kvPut('k', 'v'))])
    expect([machine.fingerprint, (await copyOf(machine)).fingerprint]).toEqual([undefined, undefined])
    await machine.apply([{ ...noop(3), kind: 'config', data: encodeConfiguration({ ...metaAt(3).configuration, commandSet: 13 }) }])
    expect((await copyOf(machine)).fingerprint?.last.index).toBe(3)
  })
})

it('the scrub of a large state waits until after the start only if other members would notice a wrong command', async () => {
  const filled = async (rows: number, commandSet: number): Promise<MemoryOrderedStore> => {
    const store = new MemoryOrderedStore()
    const machine = await open(store)
    machine.setCommandSet(commandSet)
    await machine.apply(afterNoop(Array.from({ length: rows / 500 }, (_, i) => {
      return entry(i + 1, { type: 'batch', ops: Array.from({ length: 500 }, (_, n) => kvPut(String(100_000 + 500 * i + n), '')) })
    })))
    await machine.close()
    return store
  }
  const large = await filled(50_000, 13)
  expect((await open(large, { isWatched: true })).isScrubbed).toBe(false)
  expect((await open(large)).isScrubbed).toBe(true)
  expect((await open(await filled(500, 13), { isWatched: true })).isScrubbed).toBe(true)
})
