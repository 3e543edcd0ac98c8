import { describe, expect, it, vi } from 'vitest'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { EmptyRanges, MANY_DELETIONS } from '../../../src/kv/rows/empty-ranges.js'
import { Overlay } from '../../../src/kv/rows/overlay.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { bytes, random } from '../../storage/support.js'
import { entry, kvPut, ManualTimers, metaAt, pieces, stateOf } from '../../machine/support.js'
import type { KvCommand } from '../../../src/kv/definitions/kv-command.js'
import type { NamedCell } from '../../../src/kv/rows/overlay.js'

const keyOf = (n: number): string => `k${String(n).padStart(4, '0')}`
const span = (from: number, to = 9_999) => ({ from: bytes(keyOf(from)), to: bytes(keyOf(to)) })

/** Opens a machine whose store has the first `count` keys. */
async function open (count: number) {
  const store = new MemoryOrderedStore()
  const machine = new KvMachine({ store, namespace: '/raft/kv', clock: new ManualTimers() })
  await machine.open()
  const run = async (command: KvCommand) => await machine.apply([entry(machine.appliedIndex + 1, command)])
  await run({ type: 'require', version: 4 })
  await run({ type: 'batch', ops: Array.from({ length: count }, (_, n) => kvPut(keyOf(n), 'v')) })
  await machine.flush()
  return {
    store, machine, run,
    deleteFirst: async (limit: number, from = 0) =>
      await run({ type: 'txn', compare: [], then: [{ type: 'delete-range', ...span(from), limit }], else: [] }),
    first: async (limit: number, from = 0, to?: number) =>
      (await machine.rows({ ...span(from, to), limit })).rows.map(({ key }) => Number(Buffer.from(key).toString().slice(1)))
  }
}

describe('a scan after deletions at the start of its range', () => {
  it('does not step over all of them again', async () => {
    const { first, deleteFirst } = await open(2_000)
    using reads = vi.spyOn(Overlay.prototype, 'get')
    for (let n = 0; n < 2_000; n += 50) {
      expect(await first(1)).toEqual([n])
      await deleteFirst(50)
    }
    expect(reads.mock.calls.length).toBeLessThan(10 * 2_000)
  })

  it.each([1, 2])('finds exactly the rows that exist, also beside writes (seed %i)', async seed => {
    const { machine, run, first, deleteFirst } = await open(3_000)
    const [next, model] = [random(seed), new Set(Array(3_000).keys())]
    const any = (): number => Math.floor(next() * 8) * 300 + Math.floor(next() * 3)
    const expected = (limit: number, from: number, to = 9_999) => [...model].filter(n => n >= from && n < to).sort((a, b) => a - b).slice(0, limit)
    for (let i = 0; i < 150; i++) {
      const [from, to, limit, added] = [any(), any(), Math.floor(next() * 2 * MANY_DELETIONS) + 1, any() + Math.floor(next() * 100)]
      if (next() < 0.3) {
        for (const n of expected(limit, from)) model.delete(n)
        await deleteFirst(limit, from)
      }
      const [wanted, reading] = [expected(3, from, to), first(3, from, to)]
      if (next() < 0.5 && model.add(added)) await run(kvPut(keyOf(added), 'v'))
      expect(await reading).toEqual(wanted)
      expect(await first(3, from)).toEqual(expected(3, from))
      if (next() < 0.1) await machine.flush()
    }
  })

  it('finds the rows of a snapshot that has replaced the state', async () => {
    const [leader, behind] = [await open(200), await open(200)]
    await behind.deleteFirst(100)
    expect(await behind.first(1)).toEqual([100])
    for (const value of ['a', 'b']) await leader.run(kvPut('other', value))
    const restore = await behind.machine.prepareRestore(pieces(await stateOf(leader.machine), 4_096), metaAt(leader.machine.appliedIndex))
    await behind.store.batch(restore.ops, { sync: true })
    await restore.commit()
    expect(await behind.first(1)).toEqual([0])
  })

  it.each(['a write', 'damage'])('begins at the start again after %s during the scan before it', async event => {
    const [ranges, layer] = [new EmptyRanges(), new Overlay()]
    for (let n = 0; n < MANY_DELETIONS; n++) layer.set(keyOf(n), { table: 'row', key: bytes(keyOf(n)) })
    const read = vi.fn(async function * (_from: Uint8Array): AsyncGenerator<NamedCell[]> {
      if (event === 'a write') ranges.written(keyOf(0))
      yield [{ name: keyOf(100), cell: { table: 'row', key: bytes(keyOf(100)) } }]
      if (event === 'damage') throw new Error('damaged')
    })
    for (let i = 0; i < 2; i++) await Array.fromAsync(ranges.scan({ table: 'row', ...span(0) }, [layer], read)).catch(() => {})
    expect(read.mock.calls).toEqual([[span(0).from], [span(0).from]])
  })
})
