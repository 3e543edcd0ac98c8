import { cp, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { markFreeable } from '../../../src/base/memory/free.js'
import { StoreCorruptError } from '../../../src/errors.js'
import { FILE_HEADER, JournalFile } from '../../../src/storage/node/journal/journal-file.js'
import { LevelBatch } from '../../../src/storage/node/level-batch.js'
import { KeyLayout } from '../../../src/storage/keys.js'
import { byteString } from '../../../src/base/bytes.js'
import { orderedStoreSuite } from '../ordered-store.suite.js'
import { bytes, collect, diskStore, filesOf, random, temporaryDirectory, text } from '../support.js'
import type { JournaledStore } from '../../../src/storage/node/journaled-store.js'
import type { StoreOp } from '../../../src/storage/types.js'

/** Small files, so that a test fills, clears and reuses many. */
const FILE_BYTES = 4_096

const open = async (path: string, fileBytes = FILE_BYTES): Promise<JournaledStore> => await diskStore(path, { fileBytes })

const ALL = { gte: Uint8Array.of(0), lt: new Uint8Array(16).fill(0xff) }
const groups = ['/raft/a', '/raft/b', '/raft/b/log'].map(name => new KeyLayout(name))
const [a] = groups
const put = (key: Uint8Array, value: string): StoreOp => ({ type: 'put', key, value: bytes(value) })
const journalFiles = async (path: string): Promise<string[]> => (await filesOf(path)).map(([name]) => name).filter(name => name.startsWith('journal-')).sort()

orderedStoreSuite('JournaledStore', async () => await open(await temporaryDirectory()))

describe('JournaledStore', () => {
  it('lets a batch that logs wait for pass the large writes of other groups, but not those of its own', async () => {
    const store = await open(await temporaryDirectory())
    const [, b, c] = groups
    const large = new Uint8Array(4 << 20)
    const landed: string[] = []
    const write = async (name: string, ops: StoreOp[]): Promise<void> => {
      await store.batch(ops, { sync: true })
      landed.push(name)
    }
    const flush = async (name: string, key: Uint8Array): Promise<void> => { await write(name, [{ type: 'put', key, value: large }]) }
    const sizes: number[] = []
    const levelWrite = Reflect.get(LevelBatch.prototype, 'write')
    using spy = vi.spyOn(LevelBatch.prototype, 'write').mockImplementation(async function (this: LevelBatch, options) {
      sizes.push(this.bytes)
      await levelWrite.call(this, options)
    })
    await Promise.all([
      flush('running', b.checkpoint), flush('own', a.checkpoint), flush('other', b.checkpoint), flush('other', c.checkpoint),
      write('install', [put(a.checkpoint, 'installed'), put(a.hardState, 'vote')])
    ])
    expect(spy).toHaveBeenCalledTimes(5)
    expect(sizes.map(size => size > large.length)).toEqual([true, true, false, true, true])
    expect(landed.slice(0, 2)).toEqual(['running', 'own'])
    expect(text(store.getNow(a.checkpoint) as Uint8Array)).toBe('installed')
  })

  it('does not open unless the records that it found are on the disk', async () => {
    const path = await temporaryDirectory()
    const store = await open(path)
    await store.batch([put(a.hardState, 'vote')], { sync: true })
    await store.close()
    using sync = vi.spyOn(JournalFile.prototype, 'writeAgain')
    sync.mockRejectedValue(new Error('the disk has failed'))
    await expect(open(path)).rejects.toThrow('the disk has failed')
  })

  it.each([1, 3])('writes the last of %d records again at its start, because a failed sync leaves it only in the cache', async count => {
    const path = await temporaryDirectory()
    const store = await open(path)
    for (let n = 1; n <= count; n++) await store.batch([put(a.hardState, `vote ${n}`)], { sync: true })
    await store.close()
    const [name] = await journalFiles(path)
    const cached = await readFile(join(path, name))
    // The disk lacks the last write. The first one of a file has its header, too.
    const disk = Buffer.from(cached).fill(0, count === 1 ? 0 : cached.indexOf('vote 2') + 'vote 2'.length)
    using writes = vi.spyOn(JournalFile.prototype, 'writeAgain')
    await (await open(path)).close()
    for (const [written, at] of writes.mock.calls) disk.set(written, at)
    expect(disk.equals(cached)).toBe(true)
  })

  it('behaves like a sorted map in random runs, also after a restart', async () => {
    const seed = 20261224
    const next = random(seed)
    const pick = (n: number): number => Math.floor(next() * n)
    const path = await temporaryDirectory()
    let store = await open(path)
    const model = new Map<string, string>()
    const keyOf = (): Uint8Array => {
      const group = groups[pick(3)]
      return [group.logRecord(1 + pick(30)), group.hardState, group.logStart, group.epochs, group.named('x'), bytes(`n/${pick(9)}`)][pick(6)]
    }
    for (let round = 0; round < 600; round++) {
      const where = `seed ${seed}, round ${round}`
      const ops = Array.from({ length: 1 + pick(6) }, (): StoreOp => next() < 0.3 ? { type: 'del', key: keyOf() } : put(keyOf(), 'x'.repeat(pick(300)) + round))
      if (next() < 0.2) {
        const keys = ops.map(({ key }) => key).filter((key, i, all) => all.findIndex(other => Buffer.compare(key, other) === 0) === i)
        await store.rewrite(keys, (_, value) => bytes(`${text(value)}+`), { sync: true })
        for (const key of keys) if (model.has(byteString(key))) model.set(byteString(key), `${model.get(byteString(key))}+`)
      } else {
        await store.batch(ops, { sync: next() < 0.5 })
        for (const op of ops) {
          if (op.type === 'put') model.set(byteString(op.key), text(op.value) ?? '')
          else model.delete(byteString(op.key))
        }
      }
      if (next() < 0.02) await store.compact(groups[pick(3)].all, { signal: new AbortController().signal })
      if (next() < 0.05) {
        await store.close()
        store = await open(path)
      }
      const [gte, lt] = next() < 0.5 ? [ALL.gte, ALL.lt] : [keyOf(), keyOf()].sort(Buffer.compare)
      const expected = [...model].filter(([key]) => key >= byteString(gte) && key < byteString(lt)).sort(([x], [y]) => x < y ? -1 : 1)
      const reverse = next() < 0.3
      const limit = next() < 0.3 ? pick(20) : undefined
      const found = (await collect(store.range({ gte, lt, reverse, ...(limit === undefined ? {} : { limit }) }))).flat()
      if (reverse) expected.reverse()
      expect(found.map(([key, value]) => [byteString(key), text(value)]).filter(([key]) => key !== 'n/split-batch'), where)
        .toEqual(expected.slice(0, found.some(([key]) => text(key) === 'n/split-batch') && limit !== undefined ? limit - 1 : limit))
      const one = keyOf()
      expect(text(await store.get(one)), where).toBe(model.get(byteString(one)))
    }
    expect((await journalFiles(path)).length).toBeLessThan(20)
  })

  it('loses only the record that was being written when the machine stopped', async () => {
    const path = await temporaryDirectory()
    const store = await open(path, 64 * 1024)
    for (let index = 1; index <= 20; index++) await store.batch([put(a.logRecord(index), `entry ${index}`), put(a.hardState, String(index))], { sync: true })
    await store.close()
    const file = join(path, 'journal-0')
    const whole = await readFile(file)
    const last = whole.lastIndexOf('entry 20')
    for (let cut = last - 40; cut < last + 24; cut += 8) {
      const torn = Buffer.from(whole)
      // Not with zeros. At one place they differ from the record in a single bit, which is damage and not a torn write.
      torn.fill(0xff, cut, cut + 8)
      await writeFile(file, torn)
      const next = await open(path, 64 * 1024)
      expect([text(await next.get(a.hardState)), text(await next.get(a.logRecord(19))), text(await next.get(a.logRecord(20)))]).toEqual(['19', 'entry 19', undefined])
      // What is written now must not be mixed with the rest of that record.
      await next.batch([put(a.logRecord(20), 'other')], { sync: true })
      await next.close()
      const again = await open(path, 64 * 1024)
      expect(text(await again.get(a.logRecord(20)))).toBe('other')
      await again.close()
      for (const name of await journalFiles(path)) if (name !== 'journal-0') await rm(join(path, name))
    }
  })

  it('refuses to start if a record before the last one is damaged', async () => {
    const path = await temporaryDirectory()
    const store = await open(path, 64 * 1024)
    for (let index = 1; index <= 5; index++) await store.batch([put(a.logRecord(index), `entry ${index}`)], { sync: true })
    await store.close()
    const file = join(path, 'journal-0')
    const damaged = await readFile(file)
    damaged[damaged.indexOf('entry 3')] ^= 1
    await writeFile(file, damaged)
    await expect(open(path)).rejects.toThrow(/record 3 cannot be read/)
  })

  it('refuses to start if the beginning of the newest file is damaged', async () => {
    const path = await temporaryDirectory()
    const store = await open(path, 64 * 1024)
    for (let index = 1; index <= 5; index++) await store.batch([put(a.logRecord(index), `entry ${index}`)], { sync: true })
    await store.close()
    const file = join(path, 'journal-0')
    const damaged = await readFile(file)
    damaged[9] ^= 0xff
    await writeFile(file, damaged)
    await expect(open(path)).rejects.toThrow(/its newest file is missing or damaged/)
  })

  it('has all earlier batches or refuses to start, whichever sector or file is lost', async () => {
    const path = await temporaryDirectory()
    const store = await open(path, 2_048)
    // The first files are freed, so that the oldest one does not begin with record 1.
    for (let term = 1; term <= 100; term++) await store.batch([put(a.hardState, String(term))], { sync: true })
    for (let index = 1; index <= 60; index++) await store.batch([put(a.logRecord(index), `entry ${index}`)], { sync: true })
    // These two may be lost unnoticed, because damage that reaches the last record looks like a crash.
    await store.batch([put(a.logRecord(61), 'x'.repeat(300))], { sync: true })
    await store.batch([put(a.logRecord(62), 'x'.repeat(300))], { sync: true })
    await store.close()
    const check = async (name: string, damage: (file: string) => Promise<void>): Promise<void> => {
      const copy = await temporaryDirectory()
      await cp(path, copy, { recursive: true })
      await damage(join(copy, name))
      const opened = await open(copy).catch((error: unknown) => { expect(error).toBeInstanceOf(StoreCorruptError) })
      if (opened === undefined) return
      expect(text(await opened.get(a.hardState)), name).toBe('100')
      for (let index = 1; index <= 60; index++) expect(text(await opened.get(a.logRecord(index))), name).toBe(`entry ${index}`)
    }
    for (const name of await journalFiles(path)) {
      await check(name, rm)
      for (const at of [0, FILE_HEADER, 256, 1_024, 1_792]) await check(name, async file => { await writeFile(file, (await readFile(file)).fill(0, at, at + 256)) })
    }
  })

  it('does not take large values for garbage, which it would copy again and again', async () => {
    const store = await open(await temporaryDirectory(), 8 << 20)
    const value = new Uint8Array(7 << 20)
    for (let index = 1; index <= 8; index++) await store.batch([{ type: 'put', key: a.logRecord(index), value }], { sync: true })
    using append = vi.spyOn(JournalFile.prototype, 'append')
    await store.batch([put(a.hardState, 'vote')], { sync: true })
    expect(append.mock.calls[0][0]).toBeLessThan(100)
    expect(await store.get(a.logRecord(1))).toHaveLength(value.length)
  })

  it('starts again after several power cuts that each left only the header of a new file', async () => {
    const path = await temporaryDirectory()
    const store = await open(path, 64 * 1024)
    await store.batch([put(a.logRecord(1), 'entry'), put(a.epochs, 'me')], { sync: true })
    await store.batch([{ type: 'del', key: a.logRecord(1) }], { sync: true })
    await store.close()
    for (let cut = 1; cut <= 4; cut++) {
      const next = await open(path, 64 * 1024)
      const before = await filesOf(path)
      await next.batch([put(a.logRecord(1), `lost ${cut}`)], { sync: true })
      await next.close()
      const [name, content] = (await filesOf(path)).find(([, content]) => content.includes(`lost ${cut}`)) as [string, Buffer]
      const old = before.find(([known]) => known === name)?.[1] ?? Buffer.alloc(0)
      await writeFile(join(path, name), Buffer.concat([content.subarray(0, FILE_HEADER), old.subarray(FILE_HEADER)]))
    }
    expect(await (await open(path)).get(a.logRecord(1))).toBeUndefined()
  })

  it('keeps few files if it is often opened and little is written', async () => {
    const path = await temporaryDirectory()
    const first = await open(path, 1024 * 1024)
    for (let index = 1; index <= 9; index++) await first.batch([put(a.logRecord(index), 'x'.repeat(100_000))], { sync: true })
    await first.close()
    for (let start = 0; start < 40; start++) {
      const store = await open(path, 1024 * 1024)
      await store.batch([put(a.hardState, String(start))], { sync: true })
      await store.close()
    }
    expect((await journalFiles(path)).length).toBeLessThan(16)
    expect(text(await (await open(path)).get(a.hardState))).toBe('39')
  })

  it('finishes a batch that LevelDB has and the journal lacks', async () => {
    const [path, before] = [await temporaryDirectory(), await temporaryDirectory()]
    const store = await open(path)
    await store.batch([put(a.logRecord(1), 'first')], { sync: true })
    await cp(join(path, 'journal-0'), join(before, 'journal-0'))
    await store.batch([put(a.logRecord(1), 'second'), put(a.epochs, 'me')], { sync: true })
    await store.close()
    await cp(join(before, 'journal-0'), join(path, 'journal-0'))
    const again = await open(path)
    expect([text(await again.get(a.logRecord(1))), text(await again.get(a.epochs))]).toEqual(['second', 'me'])
    await again.batch([put(a.logRecord(1), 'third')], { sync: true })
    await again.close()
    expect(text(await (await open(path)).get(a.logRecord(1)))).toBe('third')
  })

  it('refuses to start without a part of the journal', async () => {
    const path = await temporaryDirectory()
    const store = await open(path)
    for (let index = 1; index <= 50; index++) await store.batch([put(a.logRecord(index), 'x'.repeat(400)), put(a.epochs, String(index))], { sync: true })
    await store.close()
    const names = await journalFiles(path)
    expect(names.length).toBeGreaterThan(3)
    const other = await temporaryDirectory()
    await cp(path, other, { recursive: true })
    await rm(join(path, names[2]))
    await expect(open(path)).rejects.toThrow(/1 of its files is missing/)
    for (const name of names) await rm(join(other, name))
    await expect(open(other)).rejects.toThrow(StoreCorruptError)
  })

  it('removes old values of logs from the disk', async () => {
    const path = await temporaryDirectory()
    const store = await open(path, 64 * 1024)
    await store.batch([put(a.logRecord(1), 'secret'), put(a.logRecord(2), 'kept'), put(a.epochs, 'me')], { sync: true })
    await store.batch([put(a.logRecord(1), 'public')], { sync: true })
    // A record that needs a file of its own, and a vote that does not wait for the end.
    await store.batch([put(a.logRecord(3), 'x'.repeat(100_000))], { sync: true })
    const done = store.compact(a.all, { signal: new AbortController().signal })
    await store.batch([put(a.hardState, 'vote')], { sync: true })
    await done
    const files = (await filesOf(path)).filter(([, content]) => content.includes('secret'))
    expect(files.map(([name]) => name)).toEqual([])
    expect([text(await store.get(a.logRecord(1))), text(await store.get(a.logRecord(2)))]).toEqual(['public', 'kept'])
  })
})

it('frees the values of logs that are marked as freeable, and stores them whole', async () => {
  const store = await open(await temporaryDirectory())
  const values = [markFreeable(new Uint8Array(20_000).fill(1)), new Uint8Array(20_000).fill(2)]
  await store.batch(values.map((value, i) => ({ type: 'put', key: groups[0].logRecord(1 + i), value })), { sync: true })
  expect(values.map(({ length }) => length)).toEqual([0, 20_000])
  expect(await store.get(groups[0].logRecord(1))).toEqual(new Uint8Array(20_000).fill(1))
})
