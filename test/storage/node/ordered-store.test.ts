import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { describe, expect, it, vi } from 'vitest'
import { LevelBatch } from '../../../src/storage/node/level-batch.js'
import { ClosedError, StorePoisonedError } from '../../../src/errors.js'
import { LevelOrderedStore } from '../../../src/storage/node/level-store.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { orderedStoreSuite } from '../ordered-store.suite.js'
import { bytes, closeAfterTest, dump, openLevel, put, temporaryDirectory, text } from '../support.js'
import type { ClassicLevel } from 'classic-level'

async function levelStore (path?: string): Promise<LevelOrderedStore> {
  const store = new LevelOrderedStore(await openLevel(path ?? await temporaryDirectory()))
  closeAfterTest(async () => { await store.close() })
  return store
}

orderedStoreSuite('MemoryOrderedStore', async () => new MemoryOrderedStore())
orderedStoreSuite('LevelOrderedStore', async () => await levelStore())

describe('LevelOrderedStore', () => {
  it('has all data after it is opened again', async () => {
    const path = await temporaryDirectory()
    const first = await levelStore(path)
    await first.batch([put('a', '1')], { sync: true })
    await first.batch([put('b', '2')], { sync: false })
    await first.close()
    expect(await dump(await levelStore(path))).toEqual([['a', '1'], ['b', '2']])
  })

  // With two versions in its tables, LevelDB 1.20 can move the newer one below the older one.
  it.each(['snapshot', 'range'])('lets a compaction drop replaced values while a %s still reads them', async kind => {
    const level = await openLevel(await temporaryDirectory())
    const store = new LevelOrderedStore(level)
    closeAfterTest(async () => { await store.close() })
    const native = level as unknown as ClassicLevel<Uint8Array, Uint8Array>
    const all = { gte: bytes('a'), lt: bytes('z') }
    const write = async (): Promise<string[]> => {
      const values = Array.from({ length: 4 }, () => randomBytes(200_000).toString('hex'))
      await store.batch(values.map((value, i) => put(`k${i}`, value)), { sync: false })
      await native.compactRange(all.gte, all.lt)
      return values
    }
    const [old, size] = [await write(), await native.approximateSize(all.gte, all.lt)]
    const read: Array<string | undefined> = []
    for await (const page of (kind === 'range' ? store : store.snapshot([all])).range(all)) {
      read.push(...page.map(([, value]) => text(value)))
      await write()
      expect(await native.approximateSize(all.gte, all.lt)).toBeLessThan(size * 1.1)
    }
    expect(read).toEqual(old)
  })

  it('writes the batches of one turn together', async () => {
    const store = await levelStore(await temporaryDirectory())
    using write = vi.spyOn(LevelBatch.prototype, 'write')
    await Promise.all(Array.from({ length: 500 }, async (_, i) => { await store.batch([put(`k${i}`, 'v')], { sync: true }) }))
    // The first batch is written at once. All others are written together after it.
    expect(write).toHaveBeenCalledTimes(2)
    expect(await dump(store)).toHaveLength(500)
  })

  it('syncs a write only if one of its batches needs it', async () => {
    const level = await openLevel(await temporaryDirectory())
    const store = new LevelOrderedStore(level)
    const synced: boolean[] = []
    const batch = level.batch.bind(level) as unknown as () => { _write: (options: { sync: boolean }) => Promise<void> }
    level.batch = (() => {
      const native = batch()
      const write = native._write.bind(native)
      native._write = async options => { synced.push(options.sync); await write(options) }
      return native
    }) as unknown as typeof level.batch
    await Promise.all([false, false, true, false].map(async (sync, i) => { await store.batch([put(`k${i}`, 'v')], { sync }) }))
    await store.batch([put('later', 'v')], { sync: false })
    await store.batch([], { sync: true })
    expect(synced).toEqual([false, true, false, true])
  })

  it('uses the same native batches again, without the operations of earlier writes', async () => {
    const level = await openLevel(await temporaryDirectory())
    const store = new LevelOrderedStore(level)
    const created = vi.spyOn(level, 'batch')
    const options = { sync: false }
    await store.batch([put('a', 'old')], options)
    await store.batch([put('a', 'new'), put('b', 'old')], options)
    await store.batch([put('b', 'new')], options)
    await expect(store.batch([put('lost', 'v'), put('', 'v')], options)).rejects.toThrow(TypeError)
    await store.batch([put('c', 'new')], options)
    expect(await dump(store)).toEqual([['a', 'new'], ['b', 'new'], ['c', 'new']])
    expect(created).toHaveBeenCalledTimes(1)
  })

  it('writes nothing after a failed write, and reports the failure once', async () => {
    const path = await temporaryDirectory()
    // With its directory gone, LevelDB fails as soon as its small log file is full and it needs another.
    const store = new LevelOrderedStore(await openLevel(path, { writeBufferSize: 64 * 1024 }))
    closeAfterTest(async () => { await store.close() })
    const heard: Error[] = []
    store.onFailure(error => heard.push(error))
    await store.batch([put('a', '1')], { sync: true })
    await rm(path, { recursive: true })
    const value = new Uint8Array(32 * 1024)
    const write = async (): Promise<void> => { await store.batch([{ type: 'put', key: bytes('big'), value }], { sync: true }) }
    const results = await Promise.allSettled(Array.from({ length: 400 }, async () => { await write() }))
    const failures = results.flatMap(result => result.status === 'rejected' ? [result.reason as Error] : [])
    expect(failures.length).toBeGreaterThan(0)
    for (const failure of failures) expect(failure).toBeInstanceOf(StorePoisonedError)
    expect((failures[0] as StorePoisonedError).outcome).toBe('unknown')
    expect(failures[0].message).toContain(path)
    expect(heard).toEqual([store.failure])
    await expect(store.batch([], { sync: false })).rejects.toBe(store.failure)
    // Reads go on for a backup, but only if the cause is a lost directory.
    expect(await store.get(bytes('a'))).toEqual(bytes('1'))
  })

  it('reads nothing after a write has failed for another reason', async () => {
    const store = new LevelOrderedStore(await openLevel(await temporaryDirectory(), {}))
    closeAfterTest(async () => { await store.close() })
    store.fail(new StorePoisonedError('The disk has failed'))
    await expect(store.get(bytes('a'))).rejects.toBe(store.failure)
    expect(() => store.snapshot([])).toThrow(StorePoisonedError)
  })
})

describe('MemoryOrderedStore', () => {
  it('loses unsynced batches in a crash, except for the first ones', async () => {
    const build = async (): Promise<MemoryOrderedStore> => {
      const store = new MemoryOrderedStore()
      await store.batch([put('a', '1')], { sync: false })
      await store.batch([put('b', '1')], { sync: true })
      await store.batch([put('a', '2'), put('c', '1')], { sync: false })
      await store.batch([put('a', '3'), { type: 'del', key: bytes('b') }], { sync: false })
      return store
    }
    expect(await dump((await build()).crash())).toEqual([['a', '1'], ['b', '1']])
    expect(await dump((await build()).crash(1))).toEqual([['a', '2'], ['b', '1'], ['c', '1']])
    expect(await dump((await build()).crash(2))).toEqual([['a', '3'], ['c', '1']])
    expect((await build()).unsynced).toBe(2)
  })

  it('loses a running write in a crash, and refuses later calls', async () => {
    let release = (): void => {}
    const store = new MemoryOrderedStore({ beforeWrite: async () => { await new Promise<void>(resolve => { release = resolve }) } })
    const lost = store.batch([put('a', '1')], { sync: true })
    await Promise.resolve()
    await Promise.resolve()
    const next = store.crash()
    release()
    await expect(lost).rejects.toThrow(ClosedError)
    await expect(store.get(bytes('a'))).rejects.toThrow(ClosedError)
    expect(await next.get(bytes('a'))).toBeUndefined()
  })

  it('can simulate a failed write', async () => {
    const store = new MemoryOrderedStore({ beforeWrite: (_, number) => { if (number === 1) throw new Error('ENOSPC') } })
    const heard: Error[] = []
    store.onFailure(error => heard.push(error))
    await store.batch([put('a', '1')], { sync: true })
    await expect(store.batch([put('b', '1')], { sync: true })).rejects.toThrow(StorePoisonedError)
    await expect(store.batch([put('c', '1')], { sync: true })).rejects.toThrow(/ENOSPC/)
    expect(heard).toEqual([store.failure])
    expect(text(await store.crash().get(bytes('a')))).toBe('1')
  })

  it('replays its recorded batches', async () => {
    const store = new MemoryOrderedStore({ record: true })
    await store.batch([put('a', '1')], { sync: true })
    await store.batch([put('a', '2')], { sync: false })
    await store.batch([put('b', '3')], { sync: true })
    expect(await dump(MemoryOrderedStore.replay(store.history.slice(0, 1)))).toEqual([['a', '1']])
    expect(await dump(MemoryOrderedStore.replay(store.history.filter(({ sync }) => sync)))).toEqual([['a', '1'], ['b', '3']])
  })
})
