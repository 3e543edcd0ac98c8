import { describe, expect, it } from 'vitest'
import { CopyOnWriteStore, MemoryOrderedStore } from '../../../src/storage/index.js'
import { bytes, collect, del, dump, put, random, text } from '../support.js'
import type { StoreOp } from '../../../src/storage/index.js'

const ALL = { gte: bytes('a'), lt: bytes('z') }
const rowsIn = async (pages: AsyncIterable<Array<[Uint8Array, Uint8Array]>>): Promise<unknown> => (await collect(pages)).flat().map(row => row.map(text))

describe('a store that copies on write', () => {
  it('reads like a store that got the same writes, and leaves the original as it was', async () => {
    const next = random(1)
    const key = (): string => `k${Math.floor(next() * 40)}`
    const ops = (count: number): StoreOp[] => Array.from({ length: count }, () => next() < 0.4 ? del(key()) : put(key(), next() < 0.1 ? '' : key()))
    const first = [{ sync: true, ops: ops(60) }]
    const [original, model] = [MemoryOrderedStore.replay(first, { pageEntries: 3 }), MemoryOrderedStore.replay(first)]
    const before = await dump(original)
    const view = new CopyOnWriteStore(original)
    for (let round = 0; round < 200; round++) {
      const batch = ops(round % 3)
      await view.batch(batch)
      await model.batch(batch, { sync: true })
      const [gte, lt] = [key(), key()].sort().map(bytes)
      const range = { gte, lt, reverse: next() < 0.5, keysOnly: next() < 0.2, ...next() < 0.5 ? { limit: 1 + round % 7 } : {} }
      expect(await rowsIn(view.range(range))).toEqual(await rowsIn(model.range(range)))
      expect(text(await view.get(gte))).toBe(text(await model.get(gte)))
    }
    expect(await dump(original)).toEqual(before)
  })

  it('keeps later writes out of a snapshot', async () => {
    const view = new CopyOnWriteStore(MemoryOrderedStore.replay([{ sync: true, ops: [put('b', '1')] }]))
    await view.batch([put('c', '2')])
    const snapshot = view.snapshot([ALL])
    await view.rewrite([bytes('b'), bytes('c'), bytes('d')], () => bytes('new'))
    expect(await rowsIn(snapshot.range(ALL))).toEqual([['b', '1'], ['c', '2']])
    expect(await rowsIn(view.range(ALL))).toEqual([['b', 'new'], ['c', 'new']])
  })
})
