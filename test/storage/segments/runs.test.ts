import { randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { byteString } from '../../../src/base/bytes.js'
import { DiskFullError, StoreCorruptError, StorePoisonedError } from '../../../src/errors.js'
import { finishSteps } from '../../../src/scheduling/steps.js'
import { CopyOnWriteStore, MemoryOrderedStore } from '../../../src/storage/index.js'
import { MAX_RUNS } from '../../../src/storage/segments/fold-plan.js'
import { sizeOfRow, writeRow } from '../../../src/storage/segments/page.js'
import { SegmentBuilder } from '../../../src/storage/segments/segment-builder.js'
import { bytes, diskStore, dump, filesOf, filesWith, random, temporaryDirectory } from '../support.js'
import { changed, contents, NEVER, noise, openRuns, randomChanges, readAll, sorted, storedBytes, TINY, tinyStore, write } from './support.js'
import type { RowView } from '../../../src/storage/index.js'
import type { Changes } from './support.js'

const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1)
const keyOf = (i: number): string => `k${String(i).padStart(6, '0')}`
const rowsOf = (count: number, value: (i: number) => string | undefined, key = keyOf): Changes =>
  new Map(Array.from({ length: count }, (_, i) => [key(i), value(i)]))
const randomText = (length: number): string => randomBytes(length).toString('latin1')

describe('runs, against a Map', () => {
  it.each(seeds(3))('return what was written to every lookup, range and view (seed %d)', async seed => {
    const next = random(seed)
    const store = tinyStore({ beforeWrite: async () => { for (let turns = next() * 20; turns > 0; turns--) await Promise.resolve() } })
    let { rows, runs, failures } = await openRuns(store)
    let model = new Map<string, string>()
    const views: Array<[RowView, Array<[string, string]>]> = []
    const checkViews = async (): Promise<void> => {
      for (const [view, expected] of views.splice(0)) {
        expect(await readAll(view)).toEqual(expected)
        view[Symbol.dispose]()
      }
    }
    for (let round = 0; round < 60; round++) {
      const changes = randomChanges(next)
      await write(runs, changes)
      model = changed(model, changes)
      const probes = [...changes.keys(), ...randomChanges(next).keys()]
      expect(probes.map(key => runs.get(bytes(key))).map(value => value && byteString(value))).toEqual(probes.map(key => model.get(key)))
      const [gte, lt] = [probes[0], probes[probes.length - 1]].sort()
      const [reverse, limit] = [next() < 0.5, next() < 0.5 ? Math.floor(next() * 50) : undefined]
      const within = sorted(model).filter(([key]) => key >= gte && key < lt)
      views.push([runs.view(), sorted(model)])
      expect(await readAll(views[views.length - 1][0], { gte: bytes(gte), lt: bytes(lt), reverse, limit, isBorrowed: true }))
        .toEqual((reverse ? within.reverse() : within).slice(0, limit))
      if (next() < 0.1) runs.tidy()
      if (next() < 0.2) await checkViews()
      if (next() > 0.08) continue
      await checkViews()
      await rows.release()
      expect(failures).toEqual([])
      ;({ rows, runs, failures } = await openRuns(store))
    }
    await checkViews()
    await runs.foldAll({ signal: NEVER })
    await runs.settled()
    expect([await contents(runs), runs.version, failures]).toEqual([sorted(model), 60, []])
    expect(await storedBytes(store)).toBe(runs.bytes)
  })

  /** Writes until the store fails. Returns the state after each write that has begun, and the number of those that have ended. */
  async function workload (store: MemoryOrderedStore): Promise<{ states: Array<Map<string, string>>, confirmed: number }> {
    const [next, states, { runs }] = [random(1), [new Map<string, string>()], await openRuns(store)]
    try {
      for (let round = 0; round < 12; round++) {
        const changes = randomChanges(next)
        states.push(changed(states[round], changes))
        await write(runs, changes)
        if (round % 5 === 4) runs.tidy()
      }
    } catch (error) {
      if (!(error instanceof StorePoisonedError)) throw error
    }
    await runs.settled()
    return { states, confirmed: runs.version ?? 0 }
  }

  it('have exactly the confirmed writes after a failed write and a crash at every step', async () => {
    const whole = tinyStore({ record: true })
    await workload(whole)
    expect(whole.history.filter(({ files }) => files !== undefined).length).toBeGreaterThan(20)
    for (let step = 0; step < whole.history.length; step++) {
      let isBroken = true
      const store = tinyStore({ beforeWrite: (_, number) => { if (isBroken && number === step) throw new Error('EIO') } })
      const { states, confirmed } = await workload(store)
      expect(store.failure).toBeInstanceOf(StorePoisonedError)
      isBroken = false
      // A loss of power, the death of the process, and a disk that has kept the unsynced work of only one of the two.
      for (const [keep, keepsFiles] of [[0, false], [Infinity, true], [0, true], [Infinity, false]] as const) {
        const after = store.crash(keep, keepsFiles)
        const { runs } = await openRuns(after)
        expect([runs.version ?? 0, await contents(runs)], `step ${step}`).toEqual([confirmed, sorted(states[confirmed])])
        expect(await storedBytes(after)).toBe(runs.bytes)
        if (keep === 0 && !keepsFiles) {
          await runs.foldAll({ signal: NEVER })
          expect(await contents(runs)).toEqual(sorted(states[confirmed]))
        }
      }
    }
  })
})

describe('a fold', () => {
  it('keeps a deletion as long as an older run has the key', async () => {
    const { runs } = await openRuns(tinyStore())
    await write(runs, rowsOf(2_000, () => 'old'))
    for (let round = 0; round < 12; round++) await write(runs, rowsOf(20, () => undefined, i => keyOf(20 * round + i)))
    await runs.settled()
    expect(runs.count).toBeGreaterThan(1)
    expect(runs.count).toBeLessThan(6)
    expect(await contents(runs)).toHaveLength(2_000 - 240)
  })

  it('deletes no segment that a view reads, and deletes it when the view ends', async () => {
    const store = tinyStore()
    const { runs } = await openRuns(store)
    await write(runs, rowsOf(300, () => randomText(20)))
    const [view, before] = [runs.view(), await contents(runs)]
    await write(runs, rowsOf(300, () => undefined))
    await runs.settled()
    expect([runs.bytes, store.segments.held]).toEqual([0, { bytes: await storedBytes(store), namespaces: ['/raft/test'] }])
    expect(await readAll(view)).toEqual(before)
    view[Symbol.dispose]()
    await runs.settled()
    expect(await storedBytes(store)).toBe(0)
  })

  it('copies a row only a few times, and a row of a rising series hardly ever', async () => {
    const copies = async (key: (i: number) => string): Promise<number> => {
      const store = tinyStore({ record: true, segmentSizes: { pageBytes: 128, segmentBytes: 4096, fileBytes: 0 } })
      const { runs } = await openRuns(store)
      for (let round = 0; round < 64; round++) {
        await write(runs, rowsOf(16, () => randomText(256), i => key(16 * round + i)))
        await runs.settled()
      }
      return store.history.reduce((sum, { files }) => sum + (files !== undefined && 'bytes' in files ? files.bytes?.length ?? 0 : 0), 0) / runs.bytes
    }
    expect(await copies(i => keyOf(i * 7919 % 100_003))).toBeLessThan(6)
    expect(await copies(keyOf)).toBeLessThan(1.5)
  })

  it('needs little space beside a large state', async () => {
    let most = 0
    const store: MemoryOrderedStore = tinyStore({ beforeWrite: async () => { most = Math.max(most, await storedBytes(store)) } })
    const { runs } = await openRuns(store, { folds: false })
    for (let round = 0; round < 3; round++) await write(runs, rowsOf(150, () => randomText(100), i => keyOf(3 * i + round)))
    const [before, { workingBytes }] = [runs.bytes, runs]
    await runs.foldAll({ signal: NEVER })
    expect(workingBytes).toBeLessThan(before / 10)
    // Tags and footers are a large part of such small pages.
    expect(most).toBeLessThan(before + 2 * workingBytes)
  })

  it('lets writes go on while it lacks room, and catches up later', async () => {
    const store = tinyStore()
    store.segments.hasRoom = async () => false
    const { runs, failures } = await openRuns(store)
    for (let round = 0; round < 3 * MAX_RUNS; round++) await write(runs, rowsOf(30, () => `${round} ${randomText(20)}`))
    await expect(runs.foldAll({ signal: NEVER })).rejects.toThrow(DiskFullError)
    expect([runs.count, failures]).toEqual([3 * MAX_RUNS, []])
    const before = await contents(runs)
    store.segments.hasRoom = async () => true
    await store.segments.tidy({ thorough: true, random: random(1) }, NEVER)
    await runs.settled()
    expect([runs.count, await contents(runs)]).toEqual([1, before])
  })

  it('makes writes wait that would leave it behind for ever', async () => {
    const store = tinyStore()
    store.segments.hasRoom = async () => await new Promise(resolve => setImmediate(resolve, true))
    const [{ runs }, next] = [await openRuns(store), random(1)]
    let most = 0
    for (let round = 0; round < 300; round++) {
      await write(runs, rowsOf(10, () => noise(next, 30), () => keyOf(Math.floor(next() * 5_000))))
      most = Math.max(most, runs.count)
    }
    expect(most).toBeLessThanOrEqual(3 * MAX_RUNS)
  })

  it('frees a few large values among many small ones in the next round, and any deleted row once the rows are quiet', async () => {
    const store = new MemoryOrderedStore()
    const { runs } = await openRuns(store)
    const round = async (): Promise<void> => {
      await store.segments.tidy({ thorough: false, random: random(1) }, NEVER)
      await runs.settled()
    }
    await write(runs, new Map([...rowsOf(2_000, () => randomText(20)), ...rowsOf(8, () => randomText(200_000), i => `large${i}`)]))
    await write(runs, rowsOf(8, () => undefined, i => `large${i}`))
    await round()
    expect(await storedBytes(store)).toBeLessThan(100_000)
    await write(runs, rowsOf(1, () => undefined))
    await round()
    expect(runs.count).toBe(2)
    for (let rounds = 0; rounds < 12; rounds++) await round()
    expect(runs.count).toBe(1)
  })
})

describe('segments', () => {
  it('give a small namespace no file, and one batch for each write', async () => {
    const store = new MemoryOrderedStore({ record: true })
    const { runs } = await openRuns(store)
    for (let round = 0; round < 50; round++) await write(runs, rowsOf(3, () => randomText(50), i => keyOf(round + i)))
    await runs.settled()
    expect([runs.count, store.files.contents.size, store.history.filter(({ sync }) => sync).length]).toEqual([1, 0, 50])
    expect(await dump(store)).toHaveLength(3)
  })

  it('compress text, and add little to random bytes', async () => {
    const sizeOf = async (value: (i: number) => string): Promise<number> => {
      const { runs } = await openRuns(new MemoryOrderedStore())
      await write(runs, rowsOf(2_000, value))
      return runs.bytes / (2_000 * value(0).length)
    }
    expect(await sizeOf(i => JSON.stringify({ id: 1_000 + i, name: `user ${1_000 + i}`, roles: ['reader', 'writer'], isActive: true }))).toBeLessThan(0.3)
    expect(await sizeOf(() => randomText(500))).toBeLessThan(1.06)
  })

  it('never seal two texts with one key and nonce, even if a process is resumed twice with one secret', () => {
    const build = (last: string) => {
      const builder = new SegmentBuilder(TINY)
      for (const [key, value] of [['a', 'x'.repeat(100)], ['b', 'x'.repeat(100)], ['c', last]]) {
        const at = builder.reserve(sizeOfRow(bytes(key), [bytes(value)]))
        writeRow(builder.bytes, at, bytes(key), [bytes(value)])
        builder.added()
      }
      return finishSteps(builder.finish(new Uint8Array(32), bytes('place')))
    }
    const [one, other] = [build('1'), build('2')]
    // With the same key and nonce, equal bytes of two texts would have equal ciphertexts.
    const middleOf = ({ stored, ends }: typeof one, page: number): string => byteString(stored.subarray(ends[page - 1]).subarray(20, 60))
    expect(new Set([middleOf(one, 0), middleOf(one, 1), middleOf(other, 0), middleOf(other, 1)]).size).toBe(4)
  })

  it('report every changed byte, and a file that is missing, cut or exchanged, as damage', async () => {
    const store = tinyStore()
    const { rows, runs } = await openRuns(store)
    await write(runs, rowsOf(60, () => randomText(20)))
    await rows.release()
    const [[path, intact], [, other]] = store.files.contents
    const flipped = Array.from(intact, (byte, at) => intact.with(at, byte ^ 1 << at % 8))
    for (const damaged of [...flipped, intact.subarray(0, -1), new Uint8Array(0), other, undefined]) {
      const copy = store.crash()
      copy.files.land({ path, bytes: damaged })
      await expect(openRuns(copy).then(async opened => await contents(opened.runs))).rejects.toThrow(StoreCorruptError)
    }
  })

  it('are neither swept nor folded through a store that is only read', async () => {
    const store = tinyStore({ record: true })
    const { rows, runs } = await openRuns(store, { folds: false })
    for (let round = 0; round < 6; round++) await write(runs, rowsOf(60, () => randomText(20)))
    const expected = await contents(runs)
    await rows.release()
    const [path] = store.files.contents.keys()
    store.files.land({ path: path.replace(/\d+\.rows$/, '999.rows') as typeof path, bytes: bytes('left by a crash') })
    const writes = store.history.length
    const read = await openRuns(new CopyOnWriteStore(store))
    expect(await contents(read.runs)).toEqual(expected)
    await read.rows.release()
    expect(store.history).toHaveLength(writes)
  })

  it('show no key and no value in real files, and open again', async () => {
    const path = await temporaryDirectory()
    const store = await diskStore(path)
    const { rows, runs } = await openRuns(store)
    let model = new Map<string, string>()
    for (let round = 0; round < 3; round++) {
      const changes = rowsOf(6_000, () => `secret ${randomText(300)}`, i => `k/session/${(i * 7 + round * 1_000) % 20_000}`)
      await write(runs, changes)
      model = changed(model, changes)
    }
    await runs.foldAll({ signal: NEVER })
    await rows.release()
    const reopened = await openRuns(store)
    expect((await contents(reopened.runs)).join() === sorted(model).join()).toBe(true)
    const files = (await filesOf(path)).filter(([name]) => name.endsWith('.rows'))
    expect(files.reduce((sum, [, { length }]) => sum + length, 0)).toBeGreaterThan(0.9 * runs.bytes)
    expect([...await filesWith(path, 'secret'), ...await filesWith(path, 'session')].filter(name => name.endsWith('.rows'))).toEqual([])
    await reopened.rows.release()
  })
})
