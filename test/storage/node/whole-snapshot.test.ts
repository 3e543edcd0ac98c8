import { randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { ClosedError, openNodeStore } from '../../../src/index.js'
import { bytes, closeAfterTest, put, temporaryDirectory, text } from '../support.js'
import type { NodeStore } from '../../../src/index.js'
import type { ClassicLevel } from 'classic-level'

type Store = NodeStore['store']
type Range = Parameters<Store['range']>[0]

async function open (): Promise<NodeStore> {
  const node = await openNodeStore(await temporaryDirectory())
  closeAfterTest(async () => { await node.close() })
  return node
}

async function read (store: Store, range: Range): Promise<string[]> {
  const rows: string[] = []
  for await (const page of store.range(range)) rows.push(...page.map(([key, value]) => `${text(key)}=${text(value)}`))
  return rows
}

const all = { gte: bytes('x'), lt: bytes('y') }

describe('the deprecated snapshot() of a node\'s store', () => {
  it('gives get the values of its moment, also in a call that began just before its end', async () => {
    const { store } = await open()
    await store.batch([put('x/changed', 'old'), put('x/deleted', 'old')], { sync: false })
    const snapshot: ReturnType<Store['snapshot']> = store.snapshot()
    await store.batch([put('x/changed', 'new'), put('x/added', 'new'), { type: 'del', key: bytes('x/deleted') }], { sync: false })
    const values = ['x/changed', 'x/added', 'x/deleted', 'z', 'x/changed'].map(async key => text(await store.get(bytes(key), { snapshot })))
    await snapshot.close()
    expect(await Promise.all(values)).toEqual(['old', undefined, 'old', undefined, 'old'])
    expect(text(await store.get(bytes('x/changed'), {}))).toBe('new')
    await expect(store.get(bytes('x/changed'), { snapshot })).rejects.toThrow(ClosedError)
    await snapshot.close()
  })

  it('gives ranges of every kind, read at the same time, what they had at its moment', async () => {
    const { store } = await open()
    const keys = Array.from({ length: 2_500 }, (_, i) => `x/${String(i).padStart(4, '0')}`)
    await store.batch(keys.map(key => put(key, 'old')), { sync: false })
    const spans = [['x', 'y'], ['x/0007', 'x/2055'], ['x/00071', 'x/00091'], ['x/0007', 'x/0007'], ['y', 'z'], ['', 'a'], ['', 'z']]
    const kinds = [{}, { limit: 0 }, { limit: 1 }, { limit: 1_030 }, { keysOnly: true }]
    const ranges = spans.flatMap(([gte, lt]) => kinds.flatMap(kind => {
      return [false, true].map((reverse): Range => ({ gte: bytes(gte), lt: bytes(lt), reverse, ...kind }))
    }))
    const expected = await Promise.all(ranges.map(async range => await read(store, range)))
    const snapshot = store.snapshot()
    await store.batch(keys.flatMap((key, i) => [i % 2 === 0 ? put(key, 'new') : { type: 'del', key: bytes(key) }, put(`${key}a`, 'new')]), { sync: false })
    // A preloaded range has newer values.
    await store.preload({ gte: bytes('x/0007'), lt: bytes('x/0010') })
    expect(await Promise.all(ranges.map(async range => await read(store, { ...range, snapshot })))).toEqual(expected)
    expect(expected[0]).toHaveLength(keys.length)
    await snapshot.close()
  })

  it('does not cover logs', async () => {
    const { store } = await open()
    const [log, row] = ['g/raft/a\0log/1', 'g/raft/a\0row']
    await store.batch([put(log, 'old'), put(row, 'old')], { sync: true })
    const snapshot = store.snapshot()
    await store.batch([put(log, 'new'), put(row, 'new')], { sync: true })
    expect(text(await store.get(bytes(log), { snapshot }))).toBe('new')
    expect(await read(store, { gte: bytes('g/'), lt: bytes('g0'), snapshot })).toEqual([`${log}=new`, `${row}=old`])
    await snapshot.close()
  })

  it('holds no LevelDB snapshot, so a compaction keeps only one version of a key', async () => {
    const { store, level } = await open()
    const native = level as unknown as ClassicLevel<Uint8Array, Uint8Array>
    const write = async (): Promise<string> => {
      const value = randomBytes(200_000).toString('hex')
      await store.batch([put('x/1', value)], { sync: false })
      await native.compactRange(all.gte, all.lt)
      return value
    }
    const [old, size] = [await write(), await native.approximateSize(all.gte, all.lt)]
    const snapshot = store.snapshot()
    await write()
    expect(await native.approximateSize(all.gte, all.lt)).toBeLessThan(size * 1.1)
    expect(text(await store.get(bytes('x/1'), { snapshot }))).toBe(old)
    await snapshot.close()
    // This would wait for ever for a snapshot that still counts as open.
    await store.compact(all, { signal: new AbortController().signal })
  })

  it('is the only kind that the option snapshot takes', async () => {
    const { store } = await open()
    const snapshot = store.snapshot([all])
    await expect(read(store, { ...all, snapshot })).rejects.toThrow('takes only the result of snapshot() without ranges')
    await snapshot.close()
  })
})
