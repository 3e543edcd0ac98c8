import { describe, expect, it } from 'vitest'
import { concat } from '../../../src/base/bytes.js'
import { StoreCorruptError } from '../../../src/errors.js'
import { KvKeys } from '../../../src/kv/rows/kv-rows.js'
import { GENERATION_PARTS, MemoryOrderedStore } from '../../../src/storage/index.js'
import { afterEachWrite, cloneStore, storedBytes, tinyStore, unlessPoisoned } from '../../storage/segments/support.js'
import { dump, NAMESPACE, settled } from '../../storage/support.js'
import { factsOf, openMachine, restore, rowsLog } from './support.js'
import type { Entry } from '../../../src/raft/types.js'
import type { Facts } from './support.js'

/** Returns the facts after each entry, from a machine that has never stored a row. */
async function twinOf (log: readonly Entry[]): Promise<Facts[]> {
  const twin = await openMachine(new MemoryOrderedStore())
  const facts = [await factsOf(twin)]
  for (const entry of log) {
    await twin.apply([entry])
    facts.push(await factsOf(twin))
  }
  return facts
}

describe('the machine on tiny segments', () => {
  it.each([1, 2])('has the state of a twin through flushes, folds and restarts (seed %d)', async seed => {
    const [log, store] = [rowsLog(seed, 30), tinyStore()]
    const expected = await twinOf(log)
    let machine = await openMachine(store)
    for (const entry of log) {
      await machine.apply([entry])
      if (entry.index % 5 !== 0) await machine.flush()
      if (entry.index % 11 === 0) {
        await machine.close()
        machine = await openMachine(store)
      }
      expect(await factsOf(machine)).toEqual(expected[entry.index])
    }
    expect(store.files.contents.size).toBeGreaterThan(1)
  })

  it('has a confirmed state after a failed write and a crash at every step of flushes, folds and a restore', async () => {
    const log = rowsLog(3, 13, 10)
    const expected = await twinOf(log)
    const work = async (store: MemoryOrderedStore): Promise<number> => {
      let confirmed = 0
      await (async () => {
        const machine = await openMachine(store)
        for (const entry of log) {
          if (entry.index === 11) await restore(machine, store, expected[11])
          else if (entry.index !== 10) await machine.apply([entry])
          await machine.flush()
          confirmed = machine.appliedIndex
        }
        await machine.cleaned()
        await machine.close()
      })().catch(unlessPoisoned)
      return confirmed
    }
    const seen = new Set<number>()
    for await (const { after, result: confirmed, step } of afterEachWrite(tinyStore(), work)) {
      const machine = await openMachine(after)
      const applied = machine.appliedIndex
      seen.add(applied)
      expect(applied, `step ${step}`).toBeGreaterThanOrEqual(confirmed)
      expect(await factsOf(machine), `step ${step}`).toEqual(expected[applied])
      await machine.apply(log.slice(applied))
      await machine.flush()
      await machine.cleaned()
      await settled()
      expect(await machine.scrub(), `step ${step}`).toBe(expected[log.length].digest)
      expect(new Set([...after.files.contents.keys()].map(path => /\/(\d+)-/.exec(path)?.[1])).size, `step ${step}`).toBeLessThan(2)
    }
    expect(seen.size).toBe(log.length)
  })
})

describe('the record of runs', () => {
  it.each(['older', 'missing'])('is damage if it is %s, and no segment is deleted', async kind => {
    const [log, store, key] = [rowsLog(4, 6, 40), tinyStore(), concat(new KvKeys(NAMESPACE).generation(1), GENERATION_PARTS.record)]
    // Without folds, all segments of the older record still exist.
    store.segments.hasRoom = async () => false
    const machine = await openMachine(store)
    await machine.apply(log.slice(0, 5))
    await machine.flush()
    const value = store.getNow(key) as Uint8Array
    await machine.apply(log.slice(5))
    await machine.close()
    const damaged = await cloneStore(store)
    await damaged.batch([kind === 'older' ? { type: 'put', key, value } : { type: 'del', key }], { sync: true })
    const before = [await dump(damaged), await storedBytes(damaged)]
    await expect(openMachine(damaged)).rejects.toThrow(StoreCorruptError)
    await expect(openMachine(damaged)).rejects.toThrow(kind === 'older' ? /not of its applied index/ : /list of its rows is missing/)
    expect([await dump(damaged), await storedBytes(damaged)]).toEqual(before)
  })
})
