import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeBundle, encodeBundle } from '../../src/kv/commands/bundle.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { bytes, random } from '../storage/support.js'
import { hex, ManualTimers, stateOf } from './support.js'
import { bytesOf, commandLists, quotaCommandLists } from './random-commands.js'
import type { Entry } from '../../src/raft/types.js'

const entry = (index: number, time: number, data: Uint8Array): Entry => ({ index, term: 1, kind: 'command', time, data })

/** A machine whose time moves on at random, so that some bundles take several turns, and which writes small parts to its store. */
async function openRestless (store: MemoryOrderedStore, next: () => number): Promise<KvMachine> {
  const clock = new ManualTimers()
  let now = 0
  clock.now = () => now += next() < 0.3 ? 3 : 0
  const machine = new KvMachine({ store, namespace: '/a', clock, flushRows: 1 + Math.floor(next() * 20), maxPendingRows: 30 })
  await machine.open()
  return machine
}

/** A machine that never writes to its store on its own. */
async function openCalm (): Promise<KvMachine> {
  const machine = new KvMachine({ store: new MemoryOrderedStore(), namespace: '/a', clock: new ManualTimers(), flushRows: 1e9, flushBytes: 1e12 })
  await machine.open()
  return machine
}

/** Returns the changes of all revisions that were not compacted. */
async function changesOf (machine: KvMachine): Promise<unknown[]> {
  const found: unknown[] = []
  for (let from = machine.compacted + 1; from <= machine.revision;) {
    const { changes, next } = await machine.changes({ span: { from: bytes('') }, from, maxBytes: 500 })
    expect(next).toBeGreaterThan(from)
    found.push(...changes)
    from = next
  }
  return found
}

it.each([
  ['without', commandLists, 60], ['with', quotaCommandLists, 15]
])('commands in bundles, with writes to the store and restarts between them, have the same results as single commands, %s a quota', async (_name, lists, numRuns) => {
  await fc.assert(fc.property(lists, fc.integer(), async (list, seed) => {
    const next = random(seed)
    const store = new MemoryOrderedStore({ pageEntries: 3 })
    const calm = await openCalm()
    let restless = await openRestless(store, next)
    const log: Entry[] = []
    const answers: string[] = []
    for (let from = 0; from < list.length;) {
      const commands = list.slice(from, from + 1 + Math.floor(next() * 12)).map(bytesOf)
      const time = log.length + 1
      const expected = hex(await calm.apply(commands.map((data, i) => entry(from + i + 1, time, data))))
      from += commands.length
      log.push(entry(time, time, encodeBundle(commands)))
      const flushing = next() < 0.3 ? restless.flush() : undefined
      const [answer = bytes('')] = await restless.apply(log.slice(-1))
      await flushing
      answers.push(...hex([answer]))
      expect(hex(decodeBundle(answer))).toEqual(expected)
      if (next() < 0.2) {
        // A restart continues from what the store has, and applies the rest of the log again.
        await restless.close()
        restless = await openRestless(store, next)
        const { appliedIndex } = restless
        expect(hex(await restless.apply(log.slice(appliedIndex)))).toEqual(answers.slice(appliedIndex))
      }
      expect(restless.revision).toBe(calm.revision)
    }
    expect(await stateOf(restless)).toBe(await stateOf(calm))
    expect(await changesOf(restless)).toEqual(await changesOf(calm))
  }), { numRuns, seed: 7 })
})
