import { describe, expect, it, vi } from 'vitest'
import { keyAfter } from '../../src/base/bytes.js'
import { ClosedError, MalformedFrameError, ProtocolVersionError, StoreCorruptError, StorePoisonedError } from '../../src/errors.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { encodeKvCommand } from '../../src/kv/definitions/kv-command.js'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { decodeKvResult } from '../../src/kv/definitions/kv-result.js'
import { RowCache } from '../../src/kv/rows/row-cache.js'
import { isRowKey, KvKeys } from '../../src/kv/rows/kv-rows.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { Runs } from '../../src/storage/segments/runs.js'
import { bytes, collect, diskStore, random, settled, text } from '../storage/support.js'
import { contents, entry, keysIn, kvDelete, kvPut, ManualTimers, metaAt, noop, pieces, randomLog, stateOf } from '../machine/support.js'
import { flipBit, storedBytes, storedPages, tinyStore } from '../storage/segments/support.js'
import { storedCells } from './store/support.js'
import type { KvMachineOptions } from '../../src/kv/kv-options.js'
import type { Entry } from '../../src/raft/types.js'
import type { OrderedStore } from '../../src/storage/types.js'

const NAMESPACE = '/raft/kv'
const keysOf = new KvKeys(NAMESPACE)

async function open (store: OrderedStore, options: Partial<KvMachineOptions> = {}): Promise<KvMachine> {
  const machine = new KvMachine({ store, namespace: NAMESPACE, clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

const fill = (from: number, to: number, value = 'v'): Entry[] => Array.from({ length: to - from + 1 }, (_, i) => entry(from + i, kvPut(`k${String(from + i).padStart(4, '0')}`, value)))
/** Returns the keys of all rows in all generations. Checks that no other segment is stored. */
async function rowsIn (store: MemoryOrderedStore): Promise<Uint8Array[]> {
  await settled()
  const stored = await storedCells(store, NAMESPACE)
  expect(await storedBytes(store)).toBe(stored.bytes)
  return stored.cells.map(([key]) => key).filter(isRowKey)
}
const get = async (machine: KvMachine, key: string): Promise<string | undefined> => text(await machine.get(bytes(key)))
const names = (keys: readonly Uint8Array[]): string[] => keys.map(key => text(key) ?? '')

describe('KvMachine', () => {
  it('numbers the commands that change something, and refuses unknown ones', async () => {
    const machine = await open(new MemoryOrderedStore())
    const results = await machine.apply([
      entry(1, kvPut('a', '1')), noop(2), entry(3, Uint8Array.of(77)), entry(4, Uint8Array.of(1, 9)), entry(5, kvDelete('nothing')),
      entry(6, { type: 'batch', ops: [kvPut('a', '2'), kvPut('b', '1'), kvDelete('a')] })
    ])
    expect(results[1]).toHaveLength(0)
    expect([0, 2, 3, 4, 5].map(i => decodeKvResult(results[i]))).toEqual([
      { ok: true, type: 'written', revision: 1 }, { ok: false, reason: 'unknown-command' }, { ok: false, reason: 'malformed' },
      { ok: true, type: 'written', revision: 1 }, { ok: true, type: 'written', revision: 2 }
    ])
    expect(await contents(machine)).toEqual([['b', '1']])
    expect(machine.appliedIndex).toBe(6)
  })

  it('stops where the log needs a newer version, which can go on from there', async () => {
    const store = new MemoryOrderedStore()
    const machine = await open(store)
    await machine.apply([entry(1, { type: 'require', version: COMMAND_SET }), entry(2, kvPut('a', '1'))])
    await machine.flush()
    expect(() => machine.apply([entry(3, { type: 'require', version: COMMAND_SET + 1 }), entry(4, kvPut('a', '2'))])).toThrow(ProtocolVersionError)
    await machine.close()
    const again = await open(store)
    expect([again.appliedIndex, await get(again, 'a')]).toEqual([2, '1'])
  })

  it('closes only when a running write has ended, also after a command has failed', async () => {
    const store = new MemoryOrderedStore()
    const machine = await open(store, { flushRows: 1 })
    const events: string[] = []
    let land = (): void => {}
    store.batch = async () => { await new Promise<void>(resolve => { land = resolve }) }
    await machine.apply(fill(1, 2))
    expect(() => machine.apply([entry(3, { type: 'require', version: COMMAND_SET + 1 })])).toThrow(ProtocolVersionError)
    const closed = machine.close().then(() => events.push('closed'))
    await new Promise(resolve => { setImmediate(resolve) })
    events.push('landed')
    land()
    await closed
    expect(events).toEqual(['landed', 'closed'])
  })

  it('keeps no memory of the log in its cache of rows', () => {
    const block = new ArrayBuffer(1 << 20)
    const cache = new RowCache()
    cache.written('kx', { key: new Uint8Array(block, 0, 1), value: new Uint8Array(block, 1, 9), createRevision: 1, modRevision: 2, version: 3, lease: 4 })
    const row = cache.metadata('kx')?.row
    expect(cache.whole('kx', bytes('kx'))).toBeUndefined()
    expect(row).toMatchObject({ createRevision: 1, version: 3, lease: 4 })
    expect([row?.key.buffer, row?.value.buffer]).not.toContain(block)
  })

  it('reads a key from the store once, and again after it was written', async () => {
    const machine = await open(new MemoryOrderedStore())
    using reads = vi.spyOn(Runs.prototype, 'get')
    const read = (key: string): Array<string | number | undefined> => {
      reads.mockClear()
      const values = [1, 2].map(() => text(machine.rowNow(bytes(key))?.value))
      return [...values, reads.mock.calls.length]
    }
    await machine.apply([entry(1, kvPut('a', '1')), entry(2, kvPut('large', 'x'.repeat(5_000)))])
    await machine.flush()
    expect([read('a'), read('none'), read('large')[2]]).toEqual([['1', '1', 1], [undefined, undefined, 1], 2])
    await machine.apply([entry(3, kvPut('a', '2')), entry(4, kvPut('none', '3'))])
    expect([read('a'), read('none')]).toEqual([['2', '2', 0], ['3', '3', 0]])
    await machine.flush()
    expect([read('a'), read('none')]).toEqual([['2', '2', 1], ['3', '3', 1]])
    await machine.apply([entry(5, kvDelete('a'))])
    await machine.flush()
    expect(read('a')).toEqual([undefined, undefined, 0])
  })

  it('limits the bytes of its cached rows', () => {
    const cache = new RowCache()
    for (let i = 0; i < 5_000; i++) cache.read(`k${i}`, { key: bytes('k'), value: new Uint8Array(4_096), createRevision: 1, modRevision: 2, version: 3, lease: 0 })
    const kept = Array.from({ length: 5_000 }, (_, i) => cache.metadata(`k${i}`)).filter(known => known !== undefined)
    expect(kept.length * 4_096).toBeLessThanOrEqual(8 << 20)
    expect(kept.length).toBeGreaterThan(900)
  })

  it('counts the leases of each client, also after restarts and snapshots', async () => {
    const store = new MemoryOrderedStore()
    const grantFor = (index: number, owner: string): Entry => entry(index, { type: 'owned', owner, command: encodeKvCommand({ type: 'grant', ttl: 1000 }) })
    const first = await open(store)
    await first.apply([grantFor(1, 'a'), grantFor(2, 'a'), grantFor(3, 'b'), entry(4, { type: 'grant', ttl: 1000 }), entry(5, { type: 'put', key: bytes('k'), value: bytes('v'), lease: 1 })])
    await first.apply([entry(6, { type: 'revoke', leases: [2, 3], expired: true }), grantFor(7, 'a')])
    await first.close()
    const restarted = await open(store)
    const restored = await open(new MemoryOrderedStore())
    const restore = await restored.prepareRestore(pieces(await stateOf(restarted), 10), metaAt(7))
    await restore.commit()
    for (const machine of [first, restarted, restored]) {
      expect([machine.leasesOf('a'), machine.leasesOf('b')]).toEqual([2, 0])
      await machine.close()
    }
  })

  it('answers a repeated join of a line alike, also after restarts and snapshots', async () => {
    const store = new MemoryOrderedStore()
    const join = (index: number, n: number): Entry => entry(index, {
      type: 'line-join', claim: new Uint8Array(16).fill(n), ttl: 1000, withValues: true, peer: 'p', prefix: bytes('\0l'), value: bytes('2')
    })
    const first = await open(store)
    const [, answer] = await first.apply([join(1, 1), join(2, 2)])
    await first.close()
    const restarted = await open(store)
    const restored = await open(new MemoryOrderedStore())
    const restore = await restored.prepareRestore(pieces(await stateOf(restarted), 10), metaAt(2))
    await restore.commit()
    for (const machine of [restarted, restored]) {
      expect(await machine.apply([join(3, 2)])).toEqual([answer])
      expect([machine.revision, machine.leasePeer(2)]).toEqual([2, 'p'])
      await machine.close()
    }
  })

  it('deletes the keys of ended leases from memory and from the store', async () => {
    const run = async (flush: boolean): Promise<string> => {
      const machine = await open(new MemoryOrderedStore())
      const leased = ['a', 'b', 'c'].flatMap(key => [1, 2].map(lease => ({ ...kvPut(`${key}${lease}`, 'v'), lease })))
      await machine.apply([entry(1, { type: 'grant', ttl: 1000 }), entry(2, { type: 'grant', ttl: 1000 }), ...leased.map((put, i) => entry(3 + i, put))])
      // Some members have these rows in their stores, others only in memory.
      if (flush) await machine.flush()
      await machine.apply([entry(9, { type: 'revoke', leases: [1, 2], expired: true })])
      expect(await contents(machine)).toEqual([])
      return await stateOf(machine)
    }
    expect(await run(true)).toBe(await run(false))
  })

  it('answers reads before, during and after a flush', async () => {
    let release = (): void => {}
    const store = new MemoryOrderedStore({ beforeWrite: async () => { await new Promise<void>(resolve => { release = resolve }) } })
    const machine = await open(store)
    await machine.apply([entry(1, kvPut('a', '1')), entry(2, { type: 'batch', ops: [kvPut('b', '1'), kvPut('d', '1')] })])
    expect(await get(machine, 'a')).toBe('1')
    const flushed = machine.flush()
    await machine.apply([entry(3, kvPut('b', '2')), entry(4, kvDelete('a')), entry(5, kvPut('c', '1'))])
    expect(await contents(machine)).toEqual([['b', '2'], ['c', '1'], ['d', '1']])
    expect(await get(machine, 'a')).toBeUndefined()
    expect(await get(machine, 'd')).toBe('1')
    expect(machine.durableIndex).toBe(0)
    await settled()
    release()
    await flushed
    expect(machine.durableIndex).toBe(2)
    expect(await contents(machine)).toEqual([['b', '2'], ['c', '1'], ['d', '1']])
  })

  it('flushes on enough rows, on enough bytes, and after a while', async () => {
    const timers = new ManualTimers()
    const store = new MemoryOrderedStore({ record: true })
    const machine = await open(store, { flushRows: 10, flushBytes: 5000, flushDelay: 33, clock: timers })
    const landed = async (): Promise<number> => {
      await settled()
      return machine.durableIndex
    }
    await machine.apply(fill(1, 9))
    expect(await landed()).toBe(0)
    expect(timers.pending.map(({ ms }) => ms)).toEqual([33])
    await machine.apply(fill(10, 10))
    expect(await landed()).toBe(10)
    expect(timers.pending).toEqual([])
    await machine.apply([entry(11, kvPut('big', 'x'.repeat(6000)))])
    expect(await landed()).toBe(11)
    await machine.apply([noop(12)])
    timers.fire()
    expect(await landed()).toBe(12)
    // Each flush is one synced batch with the list of runs, the pages of a new segment, history, applied index, and from the noop on the
    // fingerprint. Without the sync, a power cut could lose it and keep a later one.
    const flushes = store.history.filter(({ ops }) => ops.some(({ type }) => type === 'put'))
    expect(flushes.map(({ ops, sync }) => [ops.length, sync])).toEqual([[5, true], [5, true], [5, true]])
  })

  it('runs one flush at a time, and starts the next one automatically', async () => {
    const timers = new ManualTimers()
    const releases: Array<() => void> = []
    const store = new MemoryOrderedStore({ beforeWrite: async ({ sync }) => { if (sync) await new Promise<void>(resolve => { releases.push(resolve) }) } })
    const machine = await open(store, { flushRows: 5, clock: timers })
    await machine.apply(fill(1, 5))
    await machine.apply(fill(6, 20))
    await settled()
    expect(releases).toHaveLength(1)
    releases[0]()
    await settled()
    expect(releases).toHaveLength(2)
    expect(machine.durableIndex).toBe(5)
    releases[1]()
    await settled()
    expect(machine.durableIndex).toBe(20)
  })

  it('delays apply while too much is in memory', async () => {
    let release = (): void => {}
    const store = new MemoryOrderedStore({ beforeWrite: async () => { await new Promise<void>(resolve => { release = resolve }) } })
    const machine = await open(store, { flushRows: 10, maxPendingRows: 50 })
    expect(machine.apply(fill(1, 20))).toBeInstanceOf(Array)
    expect(machine.apply(fill(21, 40))).toBeInstanceOf(Array)
    expect(machine.apply(fill(41, 65))).toBeInstanceOf(Array)
    const waiting = machine.apply(fill(66, 80))
    expect(waiting).toBeInstanceOf(Promise)
    let answered = false
    void (waiting as Promise<unknown>).then(() => { answered = true })
    await settled()
    expect(answered).toBe(false)
    release()
    await expect(waiting).resolves.toHaveLength(15)
    expect(machine.durableIndex).toBe(20)
    await settled()
    release()
    await settled()
    expect(machine.durableIndex).toBe(80)
  })

  it('throws the error of a failed flush at the next apply', async () => {
    const timers = new ManualTimers()
    const store = new MemoryOrderedStore({ beforeWrite: () => { throw new Error('EIO') } })
    const machine = await open(store, { clock: timers })
    await machine.apply(fill(1, 3))
    timers.fire()
    await settled()
    expect(store.failure).toBeInstanceOf(StorePoisonedError)
    expect(() => machine.apply(fill(4, 4))).toThrow(StorePoisonedError)
    await expect(machine.flush()).rejects.toThrow(StorePoisonedError)
    await expect(machine.snapshot()).rejects.toThrow(StorePoisonedError)
    expect(machine.durableIndex).toBe(0)
    await machine.close()
  })

  it('flushes when it is closed, and refuses later calls', async () => {
    const store = new MemoryOrderedStore()
    const machine = await open(store)
    await machine.apply(fill(1, 3))
    await machine.close()
    await machine.close()
    expect(() => machine.apply(fill(4, 4))).toThrow(ClosedError)
    expect((await open(store)).appliedIndex).toBe(3)
  })

  it('refuses a damaged value and a damaged record of its progress', async () => {
    const store = new MemoryOrderedStore()
    const machine = await open(store)
    await machine.apply(fill(1, 3))
    await machine.flush()
    await flipBit(store, (await storedPages(store))[0])
    await expect(machine.get(bytes('k0001'))).rejects.toThrow(StoreCorruptError)
    await expect(stateOf(machine)).rejects.toThrow(/does not match its tag/)
    await store.batch([{ type: 'put', key: keysOf.meta, value: bytes('what') }], { sync: true })
    await expect(open(store)).rejects.toThrow(StoreCorruptError)
  })
})

describe.each([['memory', async () => new MemoryOrderedStore({ pageEntries: 3 })], ['a disk', async () => await diskStore()]] as const)('keys of the KV on %s', (_, create) => {
  it('merges stored and pending rows', async () => {
    const machine = await open(await create())
    await machine.apply(['b', 'd', 'f', 'h', 'j'].map((key, i) => entry(i + 1, kvPut(key, 'old'))))
    await machine.flush()
    await machine.apply([kvPut('a', '1'), kvDelete('b'), kvPut('d', 'new'), kvPut('e', '1'), kvDelete('j'), kvPut('k', '1'), kvDelete('zz')].map((command, i) => entry(6 + i, command)))
    expect(await contents(machine)).toEqual([['a', '1'], ['d', 'new'], ['e', '1'], ['f', 'old'], ['h', 'old'], ['k', '1']])
  })

  it('returns pages of any size, with stored, pending and deleted rows', async () => {
    const seed = 42
    const next = random(seed)
    const machine = await open(await create(), { flushRows: 1e6 })
    const model = new Set<string>()
    let index = 0
    for (let round = 0; round < 12; round++) {
      for (let i = 0; i < 20; i++) {
        const key = `${next() < 0.8 ? 'p/' : 'q/'}${Math.floor(next() * 60)}`
        const remove = next() < 0.4
        if (remove) model.delete(key)
        else model.add(key)
        await machine.apply([entry(++index, remove ? kvDelete(key) : kvPut(key, 'v'))])
      }
      if (next() < 0.5) await machine.flush()
      const limit = 1 + Math.floor(next() * 9)
      const paged: string[] = []
      for (let from = bytes('p/'); ;) {
        const { rows, more } = await machine.rows({ from, to: bytes('p0'), limit })
        expect(rows.length).toBeLessThanOrEqual(limit)
        paged.push(...names(rows.map(({ key }) => key)))
        if (!more) break
        from = keyAfter(rows[rows.length - 1].key)
      }
      expect(paged, `seed ${seed}, round ${round}`).toEqual([...model].filter(key => key.startsWith('p/')).sort())
    }
    expect((await machine.rows({ from: bytes('p/'), limit: 0 })).rows).toEqual([])
  })

  it('returns the state of one moment, despite later changes', async () => {
    const machine = await open(await create(), { flushRows: 1e6 })
    await machine.apply(fill(1, 200))
    await machine.flush()
    const reading = keysIn(machine)
    await machine.apply(Array.from({ length: 200 }, (_, i) => entry(201 + i, kvDelete(`k${String(i + 1).padStart(4, '0')}`))))
    await machine.flush()
    expect(await reading).toHaveLength(200)
    expect(await keysIn(machine)).toEqual([])
  })
})

describe('a crash of the KV', () => {
  it('after any batch leads to the same state after a replay', async () => {
    const log = randomLog(3, 240)
    const store = new MemoryOrderedStore({ record: true })
    const machine = await open(store, { flushRows: 12 })
    const applied = new Map<number, number>([[0, 0]])
    for (let at = 0; at < log.length; at += 4) {
      await machine.apply(log.slice(at, at + 4))
      applied.set(store.history.length, machine.appliedIndex)
    }
    await machine.flush()
    const whole = await contents(machine)
    for (let k = 0; k <= store.history.length; k++) {
      const again = await open(MemoryOrderedStore.replay(store.history.slice(0, k)))
      const from = again.appliedIndex
      expect(from).toBeLessThanOrEqual(240)
      // The state must be exactly that of its applied index.
      const straight = await open(new MemoryOrderedStore())
      await straight.apply(log.slice(0, from))
      expect(await contents(again), `batch ${k}`).toEqual(await contents(straight))
      await again.apply(log.slice(from))
      expect(await contents(again), `batch ${k}`).toEqual(whole)
    }
  })

  it('during a restore leaves the complete old or new state', async () => {
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(Array.from({ length: 2500 }, (_, i) => entry(i + 1, kvPut(`new${i}`, 'x'))))
    const state = await stateOf(leader)
    const newContents = await contents(leader)

    const store = new MemoryOrderedStore({ record: true })
    const machine = await open(store)
    await machine.apply(fill(1, 1200, 'old'))
    await machine.flush()
    const oldContents = await contents(machine)
    const start = store.history.length
    const restore = await machine.prepareRestore(pieces(state, 10_000), metaAt(2500))
    await store.batch(restore.ops, { sync: true })
    const flipped = store.history.length
    await restore.commit()
    await machine.cleaned()
    expect(await contents(machine)).toEqual(newContents)
    expect(await rowsIn(store)).toHaveLength(2500)

    for (let k = start; k <= store.history.length; k++) {
      for (const kept of [store.history.slice(0, k), store.history.slice(0, k).filter(({ sync }) => sync)]) {
        const after = MemoryOrderedStore.replay(kept)
        const again = await open(after)
        expect(again.appliedIndex, `batch ${k}`).toBe(k < flipped ? 1200 : 2500)
        expect(await contents(again), `batch ${k}`).toEqual(k < flipped ? oldContents : newContents)
        await again.cleaned()
        expect(await rowsIn(after), `batch ${k}`).toHaveLength(k < flipped ? 1200 : 2500)
      }
    }
    // The history, the rows with their list, and the switch. Tiny segments have a test of their own.
    expect(flipped - start).toBe(3)
  }, 30_000)

  it('never writes a restore over rows of one that was abandoned', async () => {
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(fill(1, 30))
    const state = await stateOf(leader)
    const store = new MemoryOrderedStore({ record: true })
    const first = await open(store)
    await first.prepareRestore(pieces(state, 1000), metaAt(30))
    // The process dies here. The next one deletes the rows. A power cut undoes the deletion, but not a later restore.
    const second = new MemoryOrderedStore({ record: true })
    await second.batch(store.history.flatMap(({ ops }) => ops), { sync: true })
    const machine = await open(second)
    const small = await open(new MemoryOrderedStore())
    await small.apply([entry(1, kvPut('only', '1'))])
    const restore = await machine.prepareRestore(pieces(await stateOf(small), 1000), metaAt(1))
    await second.batch(restore.ops, { sync: true })
    await restore.commit()
    const after = await open(MemoryOrderedStore.replay(second.history.filter(({ sync }) => sync)))
    expect(await contents(after)).toEqual([['only', '1']])
  })
})

describe('a restore of the KV', () => {
  it('refuses a damaged snapshot, and changes nothing', async () => {
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(fill(1, 30))
    const state = await stateOf(leader)
    const store = new MemoryOrderedStore()
    const machine = await open(store)
    await machine.apply(fill(1, 3, 'mine'))
    await expect(machine.prepareRestore(pieces(state.slice(0, -5), 100), metaAt(30))).rejects.toThrow(MalformedFrameError)
    await machine.cleaned()
    await machine.flush()
    expect(await rowsIn(store)).toHaveLength(3)
    expect(await get(machine, 'k0001')).toBe('mine')
    await machine.apply(fill(4, 4))
    await machine.flush()
  })

  it('delays flushes between its preparation and its commit', async () => {
    const timers = new ManualTimers()
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(fill(1, 30))
    const store = new MemoryOrderedStore({ record: true })
    const machine = await open(store, { flushRows: 5, clock: timers })
    await machine.apply(fill(1, 4, 'mine'))
    const restore = await machine.prepareRestore(pieces(await stateOf(leader), 100), metaAt(30))
    const before = store.history.length
    await machine.apply(fill(5, 20, 'mine'))
    timers.fire()
    await store.batch([], { sync: false })
    expect(store.history.slice(before).filter(({ ops }) => ops.length > 0)).toEqual([])
    await expect(machine.flush()).rejects.toThrow('commit or abort')
    await expect(machine.prepareRestore(pieces(await stateOf(leader), 100), metaAt(30))).rejects.toThrow('already prepared')
    await store.batch(restore.ops, { sync: true })
    await restore.commit()
    expect(await contents(machine)).toEqual(await contents(leader))
    await machine.apply(fill(31, 40))
    await machine.flush()
    const again = await open(store)
    expect(again.appliedIndex).toBe(40)
    expect(await contents(again)).toEqual(await contents(machine))
  })

  it('works while entries are applied and flushed', async () => {
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(fill(1, 3000))
    const state = await stateOf(leader)
    const store = new MemoryOrderedStore()
    const machine = await open(store, { flushRows: 3 })
    let index = 0
    const slow = async function * (): AsyncGenerator<Uint8Array> {
      for await (const piece of pieces(state, 5000)) {
        await machine.apply([entry(++index, kvPut(`mine${index}`, 'x'))])
        await machine.flush()
        yield piece
      }
    }
    const restore = await machine.prepareRestore(slow(), metaAt(3000))
    expect(index).toBeGreaterThan(5)
    await store.batch(restore.ops, { sync: true })
    await restore.commit()
    expect(await contents(machine)).toEqual(await contents(leader))
    await machine.cleaned()
    expect(await rowsIn(store)).toHaveLength(3000)
  })

  it('lets a read return the old or the new state during the commit', async () => {
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(fill(1, 30, 'new'))
    const store = await diskStore()
    const machine = await open(store)
    await machine.apply(fill(1, 30, 'old'))
    await machine.flush()
    const restore = await machine.prepareRestore(pieces(await stateOf(leader), 100), metaAt(30))
    await store.batch(restore.ops, { sync: true })
    const reads = Array.from({ length: 30 }, async (_, i) => await get(machine, `k${String(i + 1).padStart(4, '0')}`))
    const listed = keysIn(machine)
    await restore.commit()
    await machine.cleaned()
    for (const value of await Promise.all(reads)) expect(['old', 'new']).toContain(value)
    expect(await listed).toHaveLength(30)
  })

  it('finishes a read in the generation in which it has begun, and deletes that afterwards', async () => {
    const leader = await open(new MemoryOrderedStore())
    await leader.apply(fill(1, 1_000, 'new'))
    const store = tinyStore()
    const machine = await open(store)
    await machine.apply(fill(1, 1_000, 'old'))
    await machine.flush()
    const restore = await machine.prepareRestore(pieces(await stateOf(leader), 10_000), metaAt(1_000))
    await store.batch(restore.ops, { sync: true })
    const [read, snapshot] = [machine.rows({ from: new Uint8Array(0), limit: 1_000, maxBytes: Infinity }), await machine.snapshot()]
    const old = await stateOf(machine)
    await restore.commit()
    await machine.cleaned()
    expect(await get(machine, 'k0007')).toBe('new')
    expect((await read).rows.map(({ value }) => text(value))).toEqual(Array(1_000).fill('old'))
    expect(Buffer.concat(await collect(snapshot.source)).toString('latin1') === old).toBe(true)
    await snapshot.close()
    expect(await rowsIn(store)).toHaveLength(1_000)
  })
})

describe('a key that is deleted while it is pending', () => {
  it('leaves no tombstone if the store never had it, and stays in the history', async () => {
    const store = new MemoryOrderedStore({ record: true })
    const machine = await open(store)
    await machine.apply([entry(1, kvPut('a', '1')), entry(2, kvPut('b', '1'))])
    expect(await contents(machine)).toHaveLength(2)
    await machine.apply([entry(3, kvDelete('a'))])
    expect(await contents(machine)).toEqual([['b', '1']])
    await machine.close()
    expect(store.history.flatMap(({ ops }) => ops).filter(({ type }) => type === 'del')).toEqual([])
    const { changes } = await (await open(store)).changes({ from: 1, span: { from: bytes('') }, maxBytes: 1_000 })
    expect(changes.map(({ events }) => events[0].type)).toEqual(['put', 'put', 'delete'])
  })

  it.each(['stored', 'being stored'])('does not return with an older value that is %s', async state => {
    const disk = Promise.withResolvers<void>()
    const store = new MemoryOrderedStore({ beforeWrite: async () => { if (state === 'being stored') await disk.promise } })
    const machine = await open(store)
    await machine.apply([entry(1, kvPut('a', 'old'))])
    const flushed = machine.flush()
    if (state === 'stored') await flushed
    await machine.apply([entry(2, kvPut('a', 'new')), entry(3, kvDelete('a'))])
    expect(await get(machine, 'a')).toBeUndefined()
    disk.resolve()
    await flushed
    await machine.close()
    expect(await rowsIn(store)).toEqual([])
  })
})
