import { describe, expect, it } from 'vitest'
import { ClosedError } from '../../src/errors.js'
import { bytes, collect, del, dump, put, random, text } from './support.js'
import type { OrderedStore } from '../../src/storage/types.js'

const ALL = { gte: Uint8Array.of(0), lt: new Uint8Array(16).fill(0xff) }

/** Tests for every implementation of an ordered store. */
export function orderedStoreSuite (name: string, create: () => Promise<OrderedStore>): void {
  describe(`${name} as an ordered store`, () => {
    const keys = async (store: Pick<OrderedStore, 'range'>, options: object = {}): Promise<Array<string | undefined>> =>
      (await collect(store.range({ ...ALL, ...options }))).flat().map(([key]) => text(key))

    it('applies a batch in the order of its operations', async () => {
      const store = await create()
      await store.batch([put('a', '1'), del('a'), put('b', '1'), put('b', '2'), put('c', ''), put('d', '1'), del('d')], { sync: true })
      expect(await dump(store)).toEqual([['b', '2'], ['c', '']])
      expect(text(await store.get(bytes('b')))).toBe('2')
      expect(await store.get(bytes('c'))).toHaveLength(0)
      expect(await store.get(bytes('a'))).toBeUndefined()
    })

    it('writes batches in the order of the calls, synced or not', async () => {
      const store = await create()
      const calls = Array.from({ length: 200 }, async (_, i) => { await store.batch([put('last', String(i)), put(`k${i % 7}`, String(i))], { sync: i % 3 === 0 }) })
      await Promise.all(calls)
      expect(text(await store.get(bytes('last')))).toBe('199')
      expect(text(await store.get(bytes('k3')))).toBe('199')
      expect(text(await store.get(bytes('k4')))).toBe('193')
    })

    it('resolves batches in the order of the calls', async () => {
      const store = await create()
      const order: number[] = []
      await Promise.all([0, 1, 2, 3, 4].map(async i => { await store.batch([put('k', String(i))], { sync: i === 3 }).then(() => order.push(i)) }))
      expect(order).toEqual([0, 1, 2, 3, 4])
    })

    it('resolves an empty batch after all earlier ones', async () => {
      const store = await create()
      const before = store.batch([put('a', '1')], { sync: false })
      await store.batch([], { sync: false })
      expect(text(await store.get(bytes('a')))).toBe('1')
      await before
      await store.batch([], { sync: true })
      expect(await dump(store)).toEqual([['a', '1']])
    })

    it('shows each write in a range that was read in advance', async () => {
      const store = await create()
      await store.batch([put('a/1', '1'), put('a/2', '2'), put('b', '3')], { sync: false })
      const late = store.batch([put('a/3', '3')], { sync: false })
      const forget = await store.preload({ gte: bytes('a/'), lt: bytes('a0') })
      await late
      const first = { gte: bytes('a/1'), lt: bytes('a/3') }
      expect(await keys(store, { gte: bytes('a/'), lt: bytes('a0') })).toEqual(['a/1', 'a/2', 'a/3'])
      expect(await keys(store, { ...first, reverse: true })).toEqual(['a/2', 'a/1'])
      expect(await keys(store, { ...first, limit: 1 })).toEqual(['a/1'])
      expect(await keys(store)).toEqual(['a/1', 'a/2', 'a/3', 'b'])
      const snapshot = store.snapshot([first])
      await store.batch([del('a/1')], { sync: false })
      expect(await keys(store, first)).toEqual(['a/2'])
      expect(await keys(snapshot, first)).toEqual(['a/1', 'a/2'])
      await snapshot.close()
      forget()
      await store.preload(first)
      await store.rewrite([bytes('a/2')], () => bytes('new'), { sync: false })
      expect((await collect(store.range(first))).flat().map(([, value]) => text(value))).toEqual(['new'])
    })

    it('rewrites values between the batches before and after the call', async () => {
      const store = await create()
      await store.batch([put('kept', 'k'), put('gone before', 'x'), put('gone after', 'x'), put('newer', '0')], { sync: true })
      const seen: string[] = []
      const calls = [
        store.batch([put('changed', '1'), put('newer', '1'), del('gone before')], { sync: false }),
        store.rewrite(['changed', 'newer', 'gone before', 'gone after', 'kept', 'never there'].map(bytes), (key, value) => {
          seen.push(`${text(key)}=${text(value)}`)
          return text(key) === 'kept' ? undefined : bytes(`${text(value)}+`)
        }, { sync: true }),
        store.batch([put('newer', '2'), del('gone after')], { sync: false })
      ]
      await Promise.all(calls)
      expect(seen).toEqual(['changed=1', 'newer=1', 'gone after=x', 'kept=k'])
      expect(await dump(store)).toEqual([['changed', '1+'], ['kept', 'k'], ['newer', '2']])
    })

    it('changes nothing if the callback of a rewrite throws', async () => {
      const store = await create()
      await store.batch([put('a', '1'), put('b', '1')], { sync: true })
      const rewriting = store.rewrite([bytes('a'), bytes('b')], key => {
        if (text(key) === 'b') throw new Error('cannot')
        return bytes('2')
      }, { sync: true })
      const after = store.batch([put('c', '1')], { sync: true })
      await expect(rewriting).rejects.toThrow('cannot')
      await after
      await store.rewrite([bytes('nothing')], () => bytes('2'), { sync: true })
      expect(await dump(store)).toEqual([['a', '1'], ['b', '1'], ['c', '1']])
      expect(store.failure).toBeUndefined()
    })

    it('keeps the current values when it is compacted', async () => {
      const store = await create()
      await store.batch([put('a', '1'), put('b', '1'), put('c', '1')], { sync: true })
      await store.batch([put('a', '2'), del('b')], { sync: true })
      await store.compact({ gte: bytes('a'), lt: bytes('c') }, { signal: new AbortController().signal })
      expect(await dump(store)).toEqual([['a', '2'], ['c', '1']])
    })

    it('copies keys and values, so that the caller may change them', async () => {
      const store = await create()
      const key = bytes('key')
      const value = bytes('value')
      const done = store.batch([{ type: 'put', key, value }], { sync: true })
      key.fill(0)
      value.fill(0)
      await done
      expect(await dump(store)).toEqual([['key', 'value']])
    })

    it('returns plain Uint8Arrays, whose slice is a copy', async () => {
      const store = await create()
      await store.batch([put('a', 'xyz')], { sync: false })
      const value = await store.get(bytes('a')) as Uint8Array
      value.slice(0, 1).fill(0)
      expect(text(value)).toBe('xyz')
    })

    it('returns ranges in byte order, with all options', async () => {
      const store = await create()
      const raw = [[0], [1], [1, 0], [1, 0xff], [0x7f], [0x80], [0xfe, 0xff], [0xff]].map(key => Uint8Array.from(key))
      await store.batch(raw.toReversed().map(key => ({ type: 'put', key, value: key })), { sync: false })
      const scan = async (options: object): Promise<number[][]> => (await collect(store.range({ ...ALL, ...options }))).flat().map(([key]) => [...key])
      expect(await scan({})).toEqual(raw.map(key => [...key]))
      expect(await scan({ gte: Uint8Array.of(1), lt: Uint8Array.of(0x80) })).toEqual([[1], [1, 0], [1, 0xff], [0x7f]])
      expect(await scan({ reverse: true, limit: 2 })).toEqual([[0xff], [0xfe, 0xff]])
      expect(await scan({ limit: 0 })).toEqual([])
      expect(await scan({ gte: Uint8Array.of(2), lt: Uint8Array.of(3) })).toEqual([])
      const [page] = await collect(store.range({ ...ALL, limit: 3, keysOnly: true }))
      expect(page.map(([key, value]) => [key.length, value.length])).toEqual([[1, 0], [1, 0], [2, 0]])
    })

    it('returns a long range in pages, each key once', async () => {
      const store = await create()
      const names = Array.from({ length: 3000 }, (_, i) => `k${String(i).padStart(5, '0')}`)
      await store.batch(names.map(key => put(key, 'v')), { sync: false })
      const pages = await collect(store.range(ALL))
      expect(pages.length).toBeGreaterThan(1)
      expect(pages.flat().map(([key]) => text(key))).toEqual(names)
    })

    it('returns the state at the start of a range, despite later writes', async () => {
      const store = await create()
      await store.batch(Array.from({ length: 2500 }, (_, i) => put(`k${String(i).padStart(5, '0')}`, 'old')), { sync: false })
      const seen: string[] = []
      for await (const page of store.range(ALL)) {
        if (seen.length === 0) await store.batch([put('k00001x', 'new'), put('k02400', 'new'), del('k02499')], { sync: false })
        seen.push(...page.map(([, value]) => text(value) ?? ''))
      }
      expect(seen).toHaveLength(2500)
      expect(new Set(seen)).toEqual(new Set(['old']))
    })

    it('does not change a range by writes after its first page was asked for', async () => {
      const store = await create()
      await store.batch([put('a', '1'), put('b', '1')], { sync: false })
      const [found] = await Promise.all([keys(store), store.batch([del('b'), put('c', '2')], { sync: false })])
      expect(found).toEqual(['a', 'b'])
    })

    it('does not change a snapshot by later writes', async () => {
      const store = await create()
      await store.batch([put('a', '1'), put('b', '1')], { sync: false })
      const snapshot = store.snapshot([ALL])
      await store.batch([put('a', '2'), del('b'), put('c', '2')], { sync: true })
      expect((await collect(snapshot.range(ALL))).flat().map(row => row.map(text))).toEqual([['a', '1'], ['b', '1']])
      expect(() => snapshot.range(ALL)).toThrow('has been read')
      expect(await keys(store)).toEqual(['a', 'c'])
      await snapshot.close()
      await snapshot.close()
    })

    it('stops a range when its signal aborts', async () => {
      const store = await create()
      await store.batch(Array.from({ length: 3000 }, (_, i) => put(`k${i}`, 'v')), { sync: false })
      const abort = new AbortController()
      const read = async (): Promise<void> => {
        for await (const page of store.range({ ...ALL, signal: abort.signal })) if (page.length > 0) abort.abort(new Error('enough'))
      }
      await expect(read()).rejects.toThrow('enough')
    })

    it('refuses a batch with an invalid operation', async () => {
      const store = await create()
      await expect(store.batch([put('a', '1'), { type: 'put', key: bytes('b'), value: undefined as never }], { sync: true })).rejects.toThrow(TypeError)
      await store.batch([put('c', '1')], { sync: true })
      expect(await dump(store)).toEqual([['c', '1']])
      expect(store.failure).toBeUndefined()
    })

    it('writes earlier batches when it is closed, and refuses later calls', async () => {
      const store = await create()
      const last = store.batch([put('a', '1')], { sync: true })
      await store.close()
      await last
      await expect(store.batch([put('b', '1')], { sync: true })).rejects.toThrow(ClosedError)
      await expect(store.get(bytes('a'))).rejects.toThrow(ClosedError)
      await expect(collect(store.range(ALL))).rejects.toThrow(ClosedError)
      expect(() => store.snapshot([ALL])).toThrow(ClosedError)
      await store.close()
    })

    it('behaves like a sorted map in random runs', async () => {
      const seed = 20260101
      const next = random(seed)
      const store = await create()
      const model = new Map<string, string>()
      for (let round = 0; round < 60; round++) {
        const ops = Array.from({ length: 1 + Math.floor(next() * 20) }, () => {
          const key = `k${Math.floor(next() * 50)}`
          return next() < 0.3 ? del(key) : put(key, String(Math.floor(next() * 1e6)))
        })
        await store.batch(ops, { sync: next() < 0.3 })
        for (const op of ops) {
          if (op.type === 'put') model.set(text(op.key) ?? '', text(op.value) ?? '')
          else model.delete(text(op.key) ?? '')
        }
        expect(await dump(store), `seed ${seed}, round ${round}`).toEqual([...model].sort(([a], [b]) => a < b ? -1 : 1))
      }
    })
  })
}
