import { describe, expect, it, vi } from 'vitest'
import { prefixRange } from '../../../src/base/bytes.js'
import { CompactedError } from '../../../src/errors.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { decodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { KvKeys } from '../../../src/kv/rows/kv-rows.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { Runs } from '../../../src/storage/segments/runs.js'
import { bytes, collect, diskStore, random, text } from '../../storage/support.js'
import { entry, keysIn, kvDelete, kvPut, ManualTimers, metaAt, pieces, randomLog, stateOf } from '../../machine/support.js'
import type { KvMachineOptions } from '../../../src/kv/kv-options.js'
import type { KvChange, KvCommand, TxnOp } from '../../../src/kv/commands/kv-types.js'
import type { KeySpan } from '../../../src/machine/types.js'
import type { Entry } from '../../../src/raft/types.js'
import type { OrderedStore } from '../../../src/storage/types.js'

const NAMESPACE = '/raft/kv'
const ALL: KeySpan = { from: new Uint8Array(0) }

async function open (store: OrderedStore, options: Partial<KvMachineOptions> = {}): Promise<KvMachine> {
  const machine = new KvMachine({ store, namespace: NAMESPACE, clock: new ManualTimers(), ...options })
  await machine.open()
  return machine
}

/** Counts the synchronous reads during commands. */
/** Formats changes as text, for example `12: a=1 -b`. */
const told = (changes: readonly KvChange[]): string[] => changes.map(({ revision, events }) =>
  `${revision}: ${events.map(event => event.type === 'put' ? `${text(event.row.key)}=${text(event.row.value)}` : `-${text(event.key)}`).join(' ')}`)

/** Reads all changes from a revision on, page by page. */
async function follow (machine: KvMachine, from: number, options: { maxBytes?: number, span?: KeySpan } = {}): Promise<string[]> {
  const found: string[] = []
  const begun = from
  while (from <= machine.revision) {
    const { changes, next } = await machine.changes({ span: ALL, maxBytes: 1_000, ...options, from })
    expect(next).toBeGreaterThan(from)
    for (const { revision } of changes) expect(revision >= from && revision < next, `${revision} in ${from}…${next}`).toBe(true)
    found.push(...told(changes))
    from = next
  }
  expect(from, 'future changes must not be skipped').toBeLessThanOrEqual(Math.max(begun, machine.revision + 1))
  return found
}

/** Returns the expected changes, computed with a plain map. */
function naive (log: readonly Entry[], commands: ReadonlyMap<number, KvCommand>): string[] {
  const map = new Map<string, string>()
  let revision = 0
  return log.flatMap(({ index }) => {
    const command = commands.get(index)
    if (command === undefined) return []
    const touched = new Map<string, string | undefined>()
    const before = new Map(map)
    for (const op of command.type === 'batch' ? command.ops : [command as Extract<KvCommand, { type: 'put' | 'delete' }>]) {
      const key = text(op.key) as string
      const value = op.type === 'put' ? text(op.value) as string : undefined
      if (value === undefined && !map.has(key)) continue
      touched.delete(key)
      touched.set(key, value)
      if (value === undefined) map.delete(key)
      else map.set(key, value)
    }
    if (touched.size > 0) revision++
    const events = [...touched].flatMap(([key, value]) => value !== undefined ? [`${key}=${value}`] : before.has(key) ? [`-${key}`] : [])
    return events.length === 0 ? [] : [`${revision}: ${events.join(' ')}`]
  })
}

function randomCommands (seed: number, length: number): { log: Entry[], commands: Map<number, KvCommand> } {
  const next = random(seed)
  const pick = (n: number): number => Math.floor(next() * n)
  const op = (): Extract<KvCommand, { type: 'put' | 'delete' }> => next() < 0.7 ? kvPut(`k${pick(12)}`, `${pick(1000)}`) : kvDelete(`k${pick(12)}`)
  const commands = new Map<number, KvCommand>()
  for (let index = 1; index <= length; index++) commands.set(index, next() < 0.3 ? { type: 'batch', ops: Array.from({ length: pick(5) }, op) } : op())
  return { log: [...commands].map(([index, command]) => entry(index, command)), commands }
}

describe.each([
  ['in memory', async (): Promise<OrderedStore> => new MemoryOrderedStore()],
  ['on a disk', async (): Promise<OrderedStore> => await diskStore()]
])('the history of the KV, %s', (_, create) => {
  it('returns every change once and in order, from memory and from the store', async () => {
    const { log, commands } = randomCommands(5, 400)
    const expected = naive(log, commands)
    const store = await create()
    const machine = await open(store, { flushRows: 25 })
    for (let at = 0; at < log.length; at += 7) await machine.apply(log.slice(at, at + 7))
    const from = (revision: number): string[] => expected.filter(line => parseInt(line) >= revision)
    for (const revision of [1, 2, 150, 399, 400]) expect(await follow(machine, revision)).toEqual(from(revision))
    await machine.close()
    const again = await open(store, { flushRows: 25 })
    for (const revision of [1, 57, 400]) expect(await follow(again, revision, { maxBytes: 1 })).toEqual(from(revision))
    const span = { from: bytes('k3'), to: bytes('k5') }
    expect((await follow(again, 1, { span })).join(' ')).not.toMatch(/k[0-2]|k[6-9]|k5=/)
    expect((await follow(again, 1, { span })).length).toBeGreaterThan(50)
  })

  it('reports compacted revisions, and deletes them from the store', async () => {
    const { log, commands } = randomCommands(6, 200)
    const store = await create()
    const machine = await open(store, { flushRows: 10 })
    for (let at = 0; at < log.length; at += 20) {
      await machine.apply(log.slice(at, at + 20))
      await machine.flush()
    }
    const chunks = async (): Promise<number> =>
      (await collect(store.range({ ...prefixRange(new KvKeys(NAMESPACE).history(1)), keysOnly: true }))).flat().length
    const before = await chunks()
    await machine.apply([entry(201, { type: 'compact', revision: 150 })])
    await expect(machine.changes({ span: ALL, from: 150, maxBytes: 100 })).rejects.toThrow(CompactedError)
    await expect(machine.changes({ span: ALL, from: 1, maxBytes: 100 })).rejects.toMatchObject({ compacted: 150 })
    const expected = naive(log, commands).filter(line => parseInt(line) > 150)
    expect(await follow(machine, 151)).toEqual(expected)
    await machine.flush()
    expect(await chunks()).toBeLessThan(before / 2)
    expect(await chunks()).toBeGreaterThan(0)
    await machine.close()
    const again = await open(store)
    expect(again.compacted).toBe(150)
    await expect(again.changes({ span: ALL, from: 150, maxBytes: 100 })).rejects.toThrow(CompactedError)
    expect(await follow(again, 151)).toEqual(expected)
    // A compaction up to an earlier revision changes nothing.
    await again.apply([entry(202, { type: 'compact', revision: 10 })])
    expect(again.compacted).toBe(150)
  })

  it('returns many small writes in one page', async () => {
    const store = new MemoryOrderedStore()
    const writer = await open(store)
    for (let i = 1; i <= 300; i++) {
      await writer.apply([entry(i, kvPut('k', String(i)))])
      await writer.flush()
    }
    const machine = await open(store)
    const { changes, next } = await machine.changes({ span: ALL, from: 1, maxBytes: 1 << 20 })
    expect([changes.length, next]).toEqual([300, 301])
    await machine.close()
    // Large changes are returned in several pages.
    const large = new MemoryOrderedStore()
    const another = await open(large)
    for (let i = 1; i <= 6; i++) {
      await another.apply([entry(i, kvPut('k', 'x'.repeat(400_000)))])
      await another.flush()
    }
    const reread = await open(large)
    const first = await reread.changes({ span: ALL, from: 1, maxBytes: 1 << 30 })
    expect([first.changes.length, first.next]).toEqual([3, 4])
    expect(await follow(reread, 1)).toHaveLength(6)
  })

  it('is part of a snapshot', async () => {
    const { log, commands } = randomCommands(8, 300)
    const leader = await open(await create(), { flushRows: 20 })
    for (let at = 0; at < log.length; at += 9) await leader.apply(log.slice(at, at + 9))
    await leader.apply([entry(301, { type: 'compact', revision: 120 })])
    const store = await create()
    const follower = await open(store)
    await follower.apply(log.slice(0, 30))
    let replaced = 0
    follower.observe({ replaced: () => { replaced++ } })
    const restore = await follower.prepareRestore(pieces(await stateOf(leader), 777), metaAt(301))
    await store.batch(restore.ops, { sync: true })
    await restore.commit()
    expect(replaced).toBe(1)
    expect(follower.compacted).toBe(120)
    const expected = naive(log, commands).filter(line => parseInt(line) > 120)
    expect(await follow(follower, 121)).toEqual(expected)
    await expect(follower.changes({ span: ALL, from: 120, maxBytes: 1 })).rejects.toThrow(CompactedError)
    expect(await stateOf(follower)).toBe(await stateOf(leader))
    await follower.apply([entry(302, kvPut('more', '1'))])
    expect((await follow(follower, 121)).at(-1)).toBe(`${follower.revision}: more=1`)
    const again = await open(store)
    expect(await follow(again, 121)).toEqual(expected)
  })
})

describe('applying', () => {
  it('has the same results for pages of any size, from memory and from the store', async () => {
    const log = randomLog(11, 600)
    const extra: KvCommand[] = [
      { type: 'grant', ttl: 5_000 },
      { type: 'txn', compare: [], then: [{ type: 'delete-range', from: bytes('k1'), to: bytes('k2') }, { type: 'append', prefix: bytes('log/'), value: bytes('x') }], else: [] }
    ]
    const [lease] = await open(new MemoryOrderedStore()).then(async machine => {
      await machine.apply([...log.slice(0, 20), entry(21, Uint8Array.of(250)), ...log.slice(21, 39), entry(40, extra[0])])
      return machine.leases().keys()
    })
    const all = log.map((one, i) => i % 40 === 39 ? entry(one.index, extra[(i / 40 | 0) % 2]) : i % 40 === 20
      ? entry(one.index, { type: 'put', key: bytes(`leased${i}`), value: bytes('v'), lease })
      : i === 510 ? entry(one.index, { type: 'revoke', leases: [lease], expired: true }) : one)
    const states: string[] = []
    const answers: string[] = []
    for (const { step, flushRows } of [{ step: 1, flushRows: 1e6 }, { step: 600, flushRows: 1e6 }, { step: 100, flushRows: 5 }, { step: 33, flushRows: 1 }]) {
      const machine = await open(await diskStore(), { flushRows })
      const results: Uint8Array[] = []
      for (let at = 0; at < all.length; at += step) results.push(...await machine.apply(all.slice(at, at + step)))
      states.push(await stateOf(machine))
      answers.push(Buffer.concat(results).toString('hex'))
      expect(machine.leases().size).toBe(7)
    }
    expect(new Set(states).size).toBe(1)
    expect(new Set(answers).size).toBe(1)
  })

  it('ends many leases without repeated reads', async () => {
    const reads = async (leases: number): Promise<number> => {
      const store = new MemoryOrderedStore()
      using lookups = vi.spyOn(Runs.prototype, 'get')
      const machine = await open(store)
      const ids = Array.from({ length: leases }, (_, i) => i + 1)
      const puts = ids.flatMap(lease => Array.from({ length: 50 }, (_, i) => ({ ...kvPut(`${lease}/${i}`, 'v'), lease })))
      await machine.apply([...ids.map(id => entry(id, { type: 'grant', ttl: 1_000 })), ...puts.map((put, i) => entry(leases + 1 + i, put))])
      await machine.flush()
      lookups.mockClear()
      await machine.apply([entry(leases * 51 + 1, { type: 'revoke', leases: ids, expired: true })])
      expect(machine.leases().size).toBe(0)
      return lookups.mock.calls.length
    }
    // Each lease has 50 keys. Together they are too many for the index of names.
    expect(await reads(90)).toBeLessThan(90 * 125)
  })

  it('needs few reads for a transaction with many ranges', async () => {
    const reads = async (ranges: number): Promise<number> => {
      const store = new MemoryOrderedStore()
      using lookups = vi.spyOn(Runs.prototype, 'get')
      const machine = await open(store)
      const keys = Array.from({ length: 200 }, (_, i) => bytes(`c${i}`))
      await machine.apply([entry(1, {
        type: 'txn',
        compare: keys.map(key => ({ target: 'version', key, relation: '=', operand: 0 })),
        then: [
          ...keys.map(key => ({ type: 'put' as const, key, value: bytes('v') })),
          ...Array.from({ length: ranges }, (_, i) => ({ type: 'delete-range' as const, from: bytes(`r${i}`), to: bytes(`r${i}x`) }))
        ],
        else: []
      })])
      expect((await keysIn(machine, 'c')).length).toBe(200)
      return lookups.mock.calls.length
    }
    expect(await reads(32)).toBeLessThan(2 * await reads(2))
  })

  it('deletes overlapping ranges with limits, from memory and from the store', async () => {
    const machine = await open(await diskStore())
    await machine.apply([entry(1, { type: 'batch', ops: Array.from({ length: 100 }, (_, i) => kvPut(`k${100 + i}`, '')) })])
    await machine.flush()
    const range = (from: string, limit?: number): TxnOp => ({ type: 'delete-range', from: bytes(from), to: bytes('l'), ...(limit === undefined ? {} : { limit }) })
    const [result] = await machine.apply([entry(2, {
      type: 'txn', compare: [],
      then: [kvDelete('k101'), kvPut('k1005', ''), range('k', 3), kvPut('k100', ''), range('k', 4), range('k150', 10), range('k140', 15)], else: []
    })])
    expect(decodeKvResult(result)).toMatchObject({ ok: true, results: [{ deleted: 1 }, {}, { deleted: 3 }, {}, { deleted: 4 }, { deleted: 10 }, { deleted: 15 }] })
    expect((await keysIn(machine, 'k')).map(text)).toEqual([...Array.from({ length: 34 }, (_, i) => `k${106 + i}`), ...Array.from({ length: 35 }, (_, i) => `k${165 + i}`)])
  })

  it('sees earlier entries that are written to the store during a read', async () => {
    const timers = new ManualTimers()
    const store = new MemoryOrderedStore()
    const machine = await open(store, { clock: timers })
    await machine.apply([entry(1, kvPut('a', '1')), ...Array.from({ length: 40 }, (_, i) => entry(i + 2, kvPut(`x${i}`, '0')))])
    await machine.flush()
    await machine.apply([entry(42, kvPut('y', '1'))])
    const [cell] = timers.pending
    const page = [
      entry(43, kvPut('a', '2')),
      entry(44, { type: 'txn', compare: [], then: [{ type: 'delete-range', from: bytes('x'), to: bytes('y') }], else: [] }),
      entry(45, kvPut('a', '3')),
      ...Array.from({ length: 40 }, (_, i) => entry(i + 46, kvPut(`z${i}`, '0')))
    ]
    const applied = machine.apply(page)
    // The flush begins and ends after the values were read and before they are used.
    for (let turn = 0; turn < 20; turn++) {
      cell.fire()
      await Promise.resolve()
    }
    await applied
    expect(await machine.row(bytes('a'))).toMatchObject({ version: 3, createRevision: 1, modRevision: 45 })
    expect((await machine.rows({ from: bytes('x'), to: bytes('y'), limit: 100 })).rows).toEqual([])
  })

  it('reports changes and leases to observers', async () => {
    const machine = await open(new MemoryOrderedStore())
    const heard: string[] = []
    const stop = machine.observe({
      changed: changes => { heard.push(...told(changes)) },
      leases: ({ granted, ended }) => { heard.push(...granted.map(({ id, ttl }) => `granted ${id} ${ttl}`), ...ended.map(id => `ended ${id}`)) }
    })
    await machine.apply([entry(1, { type: 'grant', ttl: 500 }), entry(2, { type: 'put', key: bytes('a'), value: bytes('1'), lease: 1 })])
    await machine.apply([entry(3, kvDelete('nothing'))])
    await machine.apply([entry(4, { type: 'revoke', leases: [1, 7], expired: false })])
    expect(await machine.leaseKeys(1, 10)).toEqual([])
    stop()
    await machine.apply([entry(5, kvPut('b', '1'))])
    expect(heard).toEqual(['2: a=1', 'granted 1 500', '3: -a', 'ended 1'])
  })

  it('returns pages of rows in both directions, with and without values, at one revision', async () => {
    for (const store of [new MemoryOrderedStore(), await diskStore()]) {
      const machine = await open(store, { flushRows: 1e6 })
      await machine.apply(Array.from({ length: 30 }, (_, i) => entry(i + 1, kvPut(`k${String(i).padStart(2, '0')}`, 'v'))))
      await machine.flush()
      await machine.apply([entry(31, kvDelete('k05')), entry(32, kvPut('k055', 'w')), entry(33, kvDelete('k29'))])
      const names = (rows: ReadonlyArray<{ key: Uint8Array }>): string[] => rows.map(({ key }) => text(key) as string)
      const forward = await machine.rows({ from: bytes('k04'), to: bytes('k08'), limit: 10 })
      expect(names(forward.rows)).toEqual(['k04', 'k055', 'k06', 'k07'])
      expect(forward).toMatchObject({ more: false, revision: 33 })
      const back = await machine.rows({ from: bytes('k04'), limit: 3, reverse: true })
      expect(names(back.rows)).toEqual(['k28', 'k27', 'k26'])
      expect(back.more).toBe(true)
      const bare = await machine.rows({ from: new Uint8Array(0), limit: 100, keysOnly: true })
      expect(bare.rows).toHaveLength(29)
      expect(bare.rows.every(({ value }) => value.length === 0)).toBe(true)
      const whole = await machine.rows({ from: new Uint8Array(0), limit: 100 })
      expect(bare.rows).toEqual(whole.rows.map(row => ({ ...row, value: new Uint8Array(0) })))
      expect(bare.rows.every(({ version, modRevision }) => version > 0 && modRevision > 0)).toBe(true)
      expect(await keysIn(machine, 'k')).toEqual(whole.rows.map(({ key }) => key))
      const small = await machine.rows({ from: bytes('k'), limit: 100, maxBytes: 9 })
      expect(small).toMatchObject({ more: true })
      expect(small.rows).toHaveLength(2)
    }
  })

  it('limits the bytes that are read for a page of keys, and does not keep them', async () => {
    const machine = await open(await diskStore())
    for (let i = 1; i <= 10; i++) await machine.apply([entry(i, { type: 'put', key: bytes(`k${i - 1}`), value: new Uint8Array(2 << 20) })])
    for (const flush of [async () => {}, async () => { await machine.flush() }]) {
      await flush()
      const first = await machine.rows({ from: bytes('k'), limit: 100, keysOnly: true })
      expect([first.rows.length, first.more]).toEqual([4, true])
      const rest = await machine.rows({ from: bytes('k4'), limit: 100, keysOnly: true })
      expect([...first.rows, ...rest.rows].map(({ key, modRevision }) => [text(key), modRevision])).toEqual(Array.from({ length: 8 }, (_, i) => [`k${i}`, i + 1]))
      expect(first.rows.every(({ key, value }) => key.buffer.byteLength < 100 && value.buffer.byteLength === 0)).toBe(true)
    }
  })
})
