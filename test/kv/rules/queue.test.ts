import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeCounters, decodeItem, encodeCounters, MAX_QUEUE_ITEMS, queueKeys, sequenceOf, takenItem } from '../../../src/kv/rules/queue-rows.js'
import { prefixEnd } from '../../../src/base/bytes.js'
import { u64 } from '../../../src/base/codec.js'
import { bytes } from '../../storage/support.js'
import { MemoryKv, MemoryView } from '../../machine/memory-view.js'
import { QueueModel } from '../../machine/queue-model.js'
import type { KvAnswer, KvResult, KvRow, QueueCommand } from '../../../src/kv/commands/kv-types.js'
import type { QueueCounters, QueueSettings } from '../../../src/kv/rules/queue-rows.js'

type ItemTable = 'ready' | 'taken' | 'dead'

const text = (value: Uint8Array): string => Buffer.from(value).toString()
const keys = queueKeys('q')

class Driver {
  readonly kv: MemoryKv
  constructor (view?: MemoryView) { this.kv = new MemoryKv(view) }

  run (command: QueueCommand): KvResult { return this.kv.apply(command).result }
  ok<T extends KvAnswer['type']> (command: QueueCommand, _type: T): Extract<KvAnswer, { type: T }> {
    const result = this.run(command)
    if (!result.ok) throw new Error(`refused: ${result.reason}`)
    return result as Extract<KvAnswer, { type: T }>
  }

  push (value: string, id?: string): number {
    return this.ok({ type: 'queue-push', queue: 'q', value: bytes(value), ...(id === undefined ? {} : { id: bytes(id) }) }, 'pushed').sequence
  }

  take (limit = 1, visibility = 1_000): { lease: number, items: string[], sequences: number[], attempts: number[] } {
    const { items, revision } = this.ok({ type: 'queue-take', queue: 'q', limit, visibility }, 'taken')
    return { lease: revision, items: items.map(({ value }) => text(value)), sequences: items.map(({ sequence }) => sequence), attempts: items.map(({ attempts }) => attempts) }
  }

  ack (lease: number, ...items: number[]): KvResult { return this.run({ type: 'queue-ack', queue: 'q', lease, items }) }
  release (lease: number, ...items: number[]): KvResult { return this.run({ type: 'queue-release', queue: 'q', lease, items }) }
  expire (...leases: number[]): void { this.kv.apply({ type: 'revoke', leases, expired: true }) }
  configure (settings: Partial<QueueSettings>): KvResult { return this.run({ type: 'queue-configure', queue: 'q', ...settings }) }

  rows (table: ItemTable): KvRow[] { return this.kv.rows({ from: keys.items(table), to: prefixEnd(keys.items(table)) }) }
  counters (): QueueCounters { return decodeCounters(this.kv.row(keys.counters)?.value) }
  all (): Record<ItemTable, number[]> {
    const of = (table: ItemTable): number[] => this.rows(table).map(row => sequenceOf(row.key) ?? -1)
    return { ready: of('ready'), taken: of('taken'), dead: of('dead') }
  }
}

const counted = (count: number): unknown => expect.objectContaining({ ok: true, type: 'counted', count })
const refused = (reason: string): KvResult => ({ ok: false, reason }) as KvResult

describe('queues', () => {
  it('return items in the order of their pushes', () => {
    const q = new Driver()
    expect(['a', 'b', 'c'].map(value => q.push(value))).toEqual([1, 2, 3])
    expect(q.take().items).toEqual(['a'])
    expect(q.take(5).items).toEqual(['b', 'c'])
    expect(q.take().items).toEqual([])
  })

  it('give an item to one consumer, and delete it after its ack', () => {
    const q = new Driver()
    q.push('a')
    const { lease, sequences: [a] } = q.take()
    expect(q.ack(lease + 1, a)).toEqual(refused('not-held'))
    expect(q.ack(0, a)).toEqual(refused('not-held'))
    expect(q.ack(lease, a)).toEqual(counted(1))
    expect(q.ack(lease, a)).toEqual(refused('not-held'))
    expect(q.all()).toEqual({ ready: [], taken: [], dead: [] })
  })

  it('change nothing if a take finds no item', () => {
    const q = new Driver()
    const { changes, granted } = q.kv.apply({ type: 'queue-take', queue: 'q', limit: 1, visibility: 1_000 })
    expect([changes, granted]).toEqual([[], []])
  })

  it('return an item to its place when its lease ends', () => {
    const q = new Driver()
    for (const value of ['a', 'b', 'c']) q.push(value)
    const first = q.take(2)
    q.expire(first.lease)
    expect(q.ack(first.lease, ...first.sequences)).toEqual(refused('not-held'))
    const second = q.take(3)
    expect(second).toMatchObject({ items: ['a', 'b', 'c'], attempts: [2, 2, 1] })
    expect(second.lease).toBeGreaterThan(first.lease)
  })

  it('return a released item to its place, and end a lease without items', () => {
    const q = new Driver()
    for (const value of ['a', 'b', 'c']) q.push(value)
    const { lease, sequences: [a, b, c] } = q.take(3)
    expect(q.release(lease, b)).toEqual(counted(1))
    expect(q.ack(lease, a, b, a)).toEqual(counted(1))
    expect([...q.kv.leases().keys()]).toEqual([lease])
    expect(q.ack(lease)).toEqual(counted(1))
    expect(q.kv.leases().size).toBe(0)
    expect(q.all()).toEqual({ ready: [b], taken: [], dead: [] })
    expect(c).toBe(3)
  })

  it('keep a lease that has other keys', () => {
    const q = new Driver()
    q.push('a')
    const { lease } = q.take()
    q.kv.apply({ type: 'put', key: bytes('mine'), value: bytes(''), lease })
    expect(q.ack(lease)).toEqual(counted(1))
    expect([...q.kv.leases().keys()]).toEqual([lease])
    q.expire(lease)
    expect(q.kv.row(bytes('mine'))).toBeUndefined()
  })

  it('make an item a dead letter after its attempts, and reset them with a redrive', () => {
    const q = new Driver()
    q.configure({ maxAttempts: 2 })
    q.push('a')
    q.push('b')
    q.release(q.take().lease)
    expect(q.all().dead).toEqual([])
    q.expire(q.take().lease)
    expect(q.all()).toEqual({ ready: [2], taken: [], dead: [1] })
    expect(q.run({ type: 'queue-redrive', queue: 'q', limit: 10 })).toEqual(counted(1))
    expect(q.take(2)).toMatchObject({ items: ['a', 'b'], attempts: [1, 1] })
  })

  it('do not count an untried release as an attempt', () => {
    const q = new Driver()
    q.configure({ maxAttempts: 2 })
    q.push('a')
    q.release(q.take().lease)
    for (let i = 0; i < 5; i++) {
      const { lease, attempts } = q.take()
      expect(attempts).toEqual([2])
      expect(q.run({ type: 'queue-release', queue: 'q', lease, items: [], untried: true })).toEqual(counted(1))
    }
    q.release(q.take().lease)
    expect(q.all()).toEqual({ ready: [], taken: [], dead: [1] })
  })

  it('never make an item a dead letter with maxAttempts 0', () => {
    const q = new Driver()
    q.configure({ maxAttempts: 0 })
    q.push('a')
    for (let i = 0; i < 20; i++) q.release(q.take().lease)
    expect(q.all().ready).toEqual([1])
  })

  it('discard dead letters by number', () => {
    const q = new Driver()
    q.configure({ maxAttempts: 1 })
    for (const value of ['a', 'b', 'c']) q.push(value)
    q.release(q.take(2).lease)
    expect(q.run({ type: 'queue-discard', queue: 'q', items: [2, 2, 3, 9] })).toEqual(counted(1))
    expect(q.all()).toEqual({ ready: [3], taken: [], dead: [1] })
  })

  it.each([0, 2])('recognize an id as long as its item is in the queue, with dedupe %d', dedupe => {
    const q = new Driver()
    q.configure({ dedupe, maxAttempts: 1 })
    const pushAll = (): number[] => ['dead', 'taken', 'ready', 'a', 'b', 'c'].map(id => q.push(id, id))
    const first = pushAll()
    q.release(q.take().lease)
    q.take()
    expect(pushAll()).toEqual(first)
  })

  it('keep the ids of the items that have finished last', () => {
    const q = new Driver()
    q.configure({ dedupe: 2 })
    for (const id of ['slow', 'a', 'b', 'c']) q.push(id, id)
    const { lease } = q.take()
    q.ack(q.take(3).lease)
    expect(q.push('again', 'slow')).toBe(1)
    q.ack(lease)
    expect(q.counters().ids).toBe(2)
    expect(['slow', 'c', 'b'].map(id => q.push(id, id))).toEqual([1, 4, 5])
  })

  it('keep the ids of items from before set 15, and forget them after their ends', () => {
    const q = new Driver()
    q.kv.commandSet = 14
    q.configure({ dedupe: 3 })
    for (const id of ['done', 'a', 'b']) q.push(id, id)
    q.ack(q.take().lease)
    q.kv.commandSet = 15
    const { lease } = q.take(2)
    expect(q.push('again', 'done')).toBe(1)
    for (let i = 0; i < 9; i++) {
      q.push('v', `id${i}`)
      q.ack(q.take().lease)
    }
    expect(['a', 'b', 'id8'].map(id => q.push(id, id))).toEqual([2, 3, 12])
    q.ack(lease)
    const ids = q.kv.rows({ from: keys.id(bytes('')), to: prefixEnd(keys.id(bytes(''))) })
    expect(ids.map(({ key }) => text(key.subarray(keys.prefix.length + 1)))).toEqual(['a', 'b', 'id8'])
    expect(q.counters().ids).toBe(3)
  })

  it('leave no id after their deletion, even if a program has deleted its item', () => {
    const q = new Driver()
    for (const id of ['done', 'orphan', 'waiting']) q.push(id, id)
    q.ack(q.take().lease)
    q.kv.apply({ type: 'delete', key: keys.item('ready', 2) })
    q.run({ type: 'queue-purge', queue: 'q', table: 'ready', from: 0, to: 4 })
    q.push('later', 'later')
    while (q.ok({ type: 'queue-delete', queue: 'q', to: 4 }, 'counted').count > 0);
    expect(['later', 'done', 'orphan', 'waiting'].map(id => q.push(id, id))).toEqual([4, 5, 6, 7])
  })

  it('recognize an id until enough others were pushed, before set 15', () => {
    const q = new Driver()
    q.kv.commandSet = 14
    q.configure({ dedupe: 2 })
    expect([q.push('a', 'x'), q.push('again', 'x'), q.push('b', 'y')]).toEqual([1, 1, 2])
    q.ack(q.take(2).lease)
    expect(q.push('a', 'x')).toBe(1)
    expect(q.push('c', 'z')).toBe(3)
    expect([q.push('b', 'y'), q.push('a', 'x')]).toEqual([2, 4])
    expect(q.take(9).items).toEqual(['c', 'a'])
  })

  it('forget ids step by step after the limit was lowered, before set 15', () => {
    const q = new Driver()
    q.kv.commandSet = 14
    for (let i = 0; i < 250; i++) q.push('v', `id${i}`)
    q.configure({ dedupe: 10 })
    expect(q.counters().ids).toBe(250)
    q.push('v')
    q.push('v')
    expect(q.counters().ids).toBe(50)
    expect([q.push('v', 'id200'), q.push('v', 'id199')]).toEqual([201, 253])
    expect(q.counters().ids).toBe(10)
    q.configure({ dedupe: 0 })
    q.push('v', 'fresh')
    expect(q.counters().ids).toBe(0)
    expect(q.kv.rows({ from: keys.id(bytes('')), to: prefixEnd(keys.id(bytes(''))) })).toEqual([])
  })

  it('ignore ids with dedupe 0, before set 15', () => {
    const q = new Driver()
    q.kv.commandSet = 14
    for (let i = 0; i < 150; i++) q.push('v', `id${i}`)
    q.configure({ dedupe: 20 })
    expect(q.push('v', 'id149')).toBe(150)
    expect(q.counters().ids).toBe(50)
    q.configure({ dedupe: 0 })
    expect([q.push('v', 'id149'), q.push('v', 'id149')]).toEqual([151, 152])
  })

  it('refuse a push when they are full, but recognize known ids', () => {
    const q = new Driver()
    q.configure({ maxLength: 3, maxAttempts: 1 })
    for (const value of ['a', 'b', 'c']) q.push(value, value)
    q.release(q.take().lease)
    const { lease } = q.take()
    expect(q.run({ type: 'queue-push', queue: 'q', value: bytes('d') })).toEqual(refused('queue-full'))
    expect(q.push('c', 'c')).toBe(3)
    q.ack(lease)
    expect(q.push('d')).toBe(4)
  })

  it('limit a take to 1 MiB, but return at least one item', () => {
    const q = new Driver()
    for (const kib of [1_500, 600, 400, 100, 1]) q.push('x'.repeat(kib * 1024))
    expect(q.take(9).sequences).toEqual([1])
    expect(q.take(9).sequences).toEqual([2, 3])
    expect(q.take(9).sequences).toEqual([4, 5])
  })

  it('limit a redrive to 1 MiB, but move at least one item', () => {
    const q = new Driver()
    q.configure({ maxAttempts: 1 })
    for (const kib of [1_500, 600, 400, 100, 1]) q.push('x'.repeat(kib * 1024))
    for (let i = 0; i < 5; i++) q.release(q.take().lease)
    const redriven = (): number => q.ok({ type: 'queue-redrive', queue: 'q', limit: 100 }, 'counted').count
    expect([redriven(), redriven(), redriven(), redriven()]).toEqual([1, 2, 2, 0])
  })

  it('find items after a key that a program has written by hand', () => {
    const q = new Driver()
    const junk = (table: ItemTable): void => { q.kv.apply({ type: 'put', key: Buffer.concat([keys.item(table, 2), Uint8Array.of(0)]), value: bytes('junk') }) }
    for (const value of ['a', 'b', 'c']) q.push(value)
    const [first, second] = [q.take().lease, q.take().lease]
    junk('ready')
    q.release(first)
    expect([q.take().items, q.take().items]).toEqual([['a'], ['c']])

    q.configure({ maxAttempts: 1 })
    junk('dead')
    q.release(second)
    q.push('d')
    q.release(q.take().lease)
    for (let i = 0; i < 2; i++) expect(q.run({ type: 'queue-redrive', queue: 'q', limit: 1 })).toEqual(counted(1))
    expect(q.take(9).items).toEqual(['b', 'd'])
  })

  it('return many items in order', () => {
    const q = new Driver()
    for (let i = 0; i < 130; i++) q.push(`${i}`)
    expect(q.take(MAX_QUEUE_ITEMS).sequences).toEqual(Array.from({ length: 100 }, (_, i) => i + 1))
    expect(q.take(25).sequences).toEqual(Array.from({ length: 25 }, (_, i) => i + 101))
  })

  it.each<[string, QueueCommand]>([
    ['a name with a zero byte', { type: 'queue-push', queue: 'a\0b', value: bytes('') }],
    ['no name', { type: 'queue-push', queue: '', value: bytes('') }],
    ['an id of no bytes', { type: 'queue-push', queue: 'q', id: bytes(''), value: bytes('') }],
    ['a long id', { type: 'queue-push', queue: 'q', id: bytes('x'.repeat(256)), value: bytes('') }],
    ['a limit of 0', { type: 'queue-take', queue: 'q', limit: 0, visibility: 1_000 }],
    ['too high a limit', { type: 'queue-take', queue: 'q', limit: 101, visibility: 1_000 }],
    ['too short a visibility', { type: 'queue-take', queue: 'q', limit: 1, visibility: 99 }],
    ['too long a visibility', { type: 'queue-take', queue: 'q', limit: 1, visibility: 86_400_001 }],
    ['too many acked', { type: 'queue-ack', queue: 'q', lease: 1, items: Array.from({ length: 101 }, (_, i) => i) }],
    ['nothing to discard', { type: 'queue-discard', queue: 'q', items: [] }],
    ['a queue of no length', { type: 'queue-configure', queue: 'q', maxAttempts: 1, maxLength: 0, dedupe: 1 }],
    ['too much to remember', { type: 'queue-configure', queue: 'q', maxAttempts: 1, maxLength: 1, dedupe: 1e7 }]
  ])('refuse %s', (_, command) => {
    const q = new Driver()
    q.push('a')
    const before = q.kv.view.state()
    expect(q.run(command)).toEqual(refused('malformed'))
    expect(q.kv.view.state()).toBe(before)
  })

  it('separate queues whose names begin alike', () => {
    const q = new Driver()
    q.push('a')
    for (const queue of ['q/', 'q/r', 'q/\u0001']) q.ok({ type: 'queue-push', queue, value: bytes('other') }, 'pushed')
    expect(q.take(9).items).toEqual(['a'])
    expect(q.ok({ type: 'queue-take', queue: 'q/r', limit: 9, visibility: 500 }, 'taken').items.map(({ value }) => text(value))).toEqual(['other'])
  })

  it('recognize only the keys of taken items as such', () => {
    expect(takenItem(keys.item('taken', 7))).toMatchObject({ sequence: 7 })
    expect(takenItem(keys.item('taken', 7))?.keys.prefix).toEqual(keys.prefix)
    const others = [
      keys.item('ready', 7), keys.counters, keys.id(bytes('t')), keys.prefix, bytes('\0queue/'), bytes('\0queue/q'), bytes('t'),
      Uint8Array.of(...keys.item('taken', 7), 0), keys.item('taken', 7).subarray(0, -1)
    ]
    for (const key of others) expect(takenItem(key)).toBeUndefined()
  })

  it('never throw, even if a program has changed their rows by hand', async () => {
    const hand = fc.oneof(fc.constantFrom(keys.counters, keys.settings, keys.items('ready'), keys.id(bytes('x'))),
      fc.tuple(fc.constantFrom<ItemTable>('ready', 'taken', 'dead'), fc.nat(4)).map(([table, sequence]) => keys.item(table, sequence)), fc.nat(4).map(keys.order))
    const edit = fc.record({ key: hand, value: fc.uint8Array({ maxLength: 60 }), command: fc.nat(6) })
    await fc.assert(fc.property(fc.array(edit, { maxLength: 12 }), edits => {
      const q = new Driver()
      q.push('a', 'x')
      q.push('b')
      let lease = q.take().lease
      for (const { key, value, command } of edits) {
        q.kv.apply({ type: 'put', key, value, lease: command === 0 ? lease : 0 })
        if (command === 1) q.run({ type: 'queue-push', queue: 'q', id: bytes('x'), value })
        if (command === 2) lease = q.take(9).lease
        if (command === 3) q.expire(lease)
        if (command === 4) q.release(lease)
        if (command === 5) q.run({ type: 'queue-redrive', queue: 'q', limit: 9 })
        if (command === 6) q.run({ type: 'queue-discard', queue: 'q', items: [1, 2, 3] })
      }
    }))
  })

  it('never throw because of very high counters that were written by hand', () => {
    const most = Number.MAX_SAFE_INTEGER
    const fresh = { next: 1, head: 1, ready: 0, taken: 0, dead: 0, ids: 0, firstId: 1 }
    for (const name of Object.keys(fresh) as Array<keyof QueueCounters>) {
      for (const value of [most, most - 1, 2 ** 52]) {
        const driver = new Driver()
        driver.push('a')
        driver.kv.apply({ type: 'put', key: keys.counters, value: encodeCounters({ ...driver.counters(), [name]: value }) })
        driver.run({ type: 'queue-push', queue: 'q', id: bytes('id'), value: bytes('b') })
        const { lease, sequences } = driver.take(2)
        driver.release(lease, ...sequences)
        driver.expire(driver.take(2).lease)
      }
    }
    // The place of the first id is read from a key, and may be very high, too.
    const driver = new Driver()
    driver.kv.commandSet = 14
    driver.configure({ dedupe: 1 })
    driver.push('a', 'first')
    driver.kv.apply({ type: 'put', key: Buffer.concat([keys.order(1), u64(most)]), value: bytes('nobody') })
    driver.kv.apply({ type: 'delete', key: keys.order(1) })
    for (const id of ['b', 'c', 'd', 'e']) driver.push('x', id)
    expect(driver.counters().firstId).toBeLessThan(10)
  })

  it('behave like a simple model, and their counters match their rows', async () => {
    await fc.assert(fc.property(fc.array(step, { maxLength: 80 }), steps => {
      const q = new Driver()
      const model = new QueueModel()
      const leases: number[] = [999_999, 1]
      for (const { kind, a, b } of steps) {
        const command = commandOf(kind, a, b, leases)
        const before = q.kv.view.state()
        const { result } = q.kv.apply(command)
        expect(result).toEqual(model.run(command, q.kv.revision))
        if (!result.ok) expect(q.kv.view.state()).toBe(before)
        if (result.ok && result.type === 'taken' && q.kv.leases().has(result.revision)) leases.push(result.revision)
        const { ready, taken, dead, ids } = q.counters()
        expect({ ready, taken, dead, ids }).toEqual({ ready: q.rows('ready').length, taken: q.rows('taken').length, dead: q.rows('dead').length, ids: model.ids.size })
        expect(q.all()).toEqual(model.all())
        expect([...q.kv.leases().keys()]).toEqual(model.leases())
        for (const row of q.rows('taken')) expect(model.items.get(sequenceOf(row.key) ?? 0)).toMatchObject({ lease: row.lease, attempts: decodeItem(row.value).attempts })
      }
    }), { numRuns: 100 })
  })

  it('have the same result if a command is repeated after a missing row was loaded', async () => {
    await fc.assert(fc.property(fc.array(step, { maxLength: 40 }), fc.array(fc.nat(9), { maxLength: 200 }), (steps, misses) => {
      const plain = new Driver()
      const left = [...misses]
      const missing = new Error('not in memory')
      const flaky = new Driver(new MemoryView(() => { if ((left.pop() ?? 0) > 6) throw missing }))
      const leases: number[] = [1]
      for (const { kind, a, b } of steps) {
        const command = commandOf(kind, a, b, leases)
        const { answer, result } = plain.kv.apply(command)
        expect(untilLoaded(() => flaky.kv.apply(command), missing).answer).toEqual(answer)
        if (result.ok && result.type === 'taken') leases.push(result.revision)
      }
      left.length = 0
      expect(flaky.kv.view.state()).toBe(plain.kv.view.state())
    }))
  })
})

const step = fc.record({
  kind: fc.constantFrom('push', 'push', 'push-id', 'take', 'claim', 'claim', 'ack', 'ack-all', 'release', 'untried', 'expire', 'redrive', 'discard', 'configure'),
  a: fc.nat(11), b: fc.nat(3)
})

function commandOf (kind: string, a: number, b: number, leases: readonly number[]): QueueCommand | { type: 'revoke', leases: number[], expired: boolean } {
  const lease = leases[Math.max(0, leases.length - 1 - b)]
  const items = [a + 1, a + 2, a + 1]
  switch (kind) {
    case 'push': return { type: 'queue-push', queue: 'q', value: Uint8Array.of(a) }
    case 'push-id': return { type: 'queue-push', queue: 'q', id: Uint8Array.of(a), value: Uint8Array.of(b) }
    case 'take': return { type: 'queue-take', queue: 'q', limit: b + 1, visibility: 500 }
    case 'claim': return { type: 'queue-take', queue: 'q', limit: b + 1, visibility: 500, taker: { claim: new Uint8Array(16).fill(a % 3), repeated: a > 7, worker: 'w' } }
    case 'ack': return { type: 'queue-ack', queue: 'q', lease, items }
    case 'ack-all': return { type: 'queue-ack', queue: 'q', lease, items: [] }
    case 'release': return { type: 'queue-release', queue: 'q', lease, items: b === 0 ? items : [] }
    case 'untried': return { type: 'queue-release', queue: 'q', lease, items: b === 0 ? items : [], untried: true }
    case 'expire': return { type: 'revoke', leases: [lease], expired: true }
    case 'redrive': return { type: 'queue-redrive', queue: 'q', limit: b + 1 }
    case 'discard': return { type: 'queue-discard', queue: 'q', items }
    // The bits of `b` select the given settings.
    default: return { type: 'queue-configure', queue: 'q', ...((b & 1) === 0 ? {} : { maxAttempts: a % 4 }), ...((b & 2) === 0 ? {} : { maxLength: a + 3 }), ...(a < 6 ? {} : { dedupe: b }) }
  }
}

function untilLoaded<T> (run: () => T, missing: Error): T {
  for (;;) {
    try {
      return run()
    } catch (error) {
      if (error !== missing) throw error
    }
  }
}
