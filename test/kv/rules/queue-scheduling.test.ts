import { describe, expect, it } from 'vitest'
import { ITEM_TABLES } from '../../../src/kv/commands/queue-codec.js'
import { DUE_ROWS } from '../../../src/kv/rules/clock.js'
import { decodeExtras, decodeNotes } from '../../../src/kv/rules/queue-extras.js'
import { decodeCounters, MAX_PURGED_ITEMS } from '../../../src/kv/rules/queue-rows.js'
import { Random } from '../../simulation/random.js'
import { bytes } from '../../storage/support.js'
import { MemoryKv, MemoryView } from '../../machine/memory-view.js'
import { Driver, fail, keys, push, queue, txn, value, wakes } from '../../machine/queue-driver.js'
import { ScheduledQueueModel } from '../../machine/scheduled-queue-model.js'
import type { Applied } from '../../machine/memory-view.js'
import type { TakeClaim, TxnOp } from '../../../src/kv/commands/kv-types.js'
import type { ItemTable } from '../../../src/kv/commands/queue-codec.js'

/** Runs a random command on the machine and on the model. */
function step (q: Driver, model: ScheduledQueueModel, random: Random): void {
  const below = (n: number): number => Math.floor(random.next() * n)
  const any = (state: ItemTable): number | undefined => model.in(state).at(below(model.in(state).length))
  const delay = below(3) === 0 ? 1 + below(50) : 0
  const due = delay === 0 ? 0 : q.now + delay + 1
  const held = any('taken')
  const lease = held === undefined ? 0 : model.at(held).lease
  const choice = below(20)
  if (choice < 6) {
    const priority = [0, 0, 1, 7, 255][below(5)]
    q.run(priority + delay === 0 ? { type: 'queue-push', queue, value } : txn(push(priority, delay)))
    model.push(priority, due)
  } else if (choice < 9) {
    const limit = 1 + below(14)
    const taken = q.take(limit)
    expect(taken.sequences).toEqual(model.take(limit, taken.lease))
  } else if (choice < 11) {
    q.now += below(30)
    q.run({ type: 'tick' })
    model.tick(q.now)
  } else if (choice === 11) {
    Object.assign(model, { paused: below(4) === 0, concurrency: below(2) * below(6) })
    q.run({ type: 'queue-limit', queue, paused: Number(model.paused), concurrency: model.concurrency })
  } else if (choice === 12) {
    const sequence = 1 + below(model.next)
    q.run({ type: 'queue-remove', queue, items: [sequence] })
    if (['ready', 'delayed'].includes(model.items.get(sequence)?.state ?? '')) model.items.delete(sequence)
  } else if (choice === 13) {
    const sequence = any('dead') ?? model.next
    q.run({ type: 'queue-retry', queue, items: [sequence] })
    if (model.items.has(sequence)) Object.assign(model.at(sequence), { state: 'ready', attempts: 0 })
  } else if (choice === 14) {
    const [table, from] = [ITEM_TABLES[below(4)], below(2) * below(model.next)]
    const to = from + below(model.next)
    q.run({ type: 'queue-purge', queue, table, from, to })
    for (const sequence of model.in(table)) if (sequence >= from && sequence < to) model.items.delete(sequence)
  } else if (held === undefined) {
    expect(q.run(fail(1, 1))).toEqual({ ok: false, reason: 'not-held' })
  } else if (choice === 15) {
    q.run(below(2) === 0 ? { type: 'queue-ack', queue, lease, items: [held] } : txn({ type: 'ack', queue, lease, sequence: held }))
    model.items.delete(held)
  } else if (choice === 16) {
    q.run({ type: 'queue-release', queue, lease, items: [held] })
    model.back(held, { noted: false })
  } else if (choice === 17) {
    q.run({ type: 'revoke', leases: [lease], expired: true, noted: true })
    for (const sequence of model.in('taken')) if (model.at(sequence).lease === lease) model.back(sequence)
  } else {
    const final = below(5) === 0
    q.run(fail(lease, held, delay, final))
    model.back(held, { final, due })
  }
}

describe('queues with priorities, delays and limits', () => {
  it('behave like their model, and leave no row behind when they are deleted', () => {
    for (let seed = 1; seed <= 8; seed++) {
      const [q, model, random] = [new Driver(), new ScheduledQueueModel(3), new Random(seed)]
      q.run({ type: 'queue-configure', queue, maxAttempts: 3 })
      for (let i = 0; i < 250; i++) {
        step(q, model, random)
        const counts = { ...decodeCounters(q.kv.row(keys.counters)?.value), ...decodeExtras(q.kv.row(keys.extras)?.value) }
        expect(ITEM_TABLES.map(table => [q.in(table), counts[table]]), `seed ${seed}`).toEqual(ITEM_TABLES.map(table => [model.in(table), model.in(table).length]))
      }
      for (const [sequence, { failures }] of model.items) expect(decodeNotes(q.kv.row(keys.notes(sequence))?.value).failures).toHaveLength(Math.min(5, failures))
      for (const table of ITEM_TABLES) q.run({ type: 'queue-purge', queue, table, from: 0, to: model.next })
      q.run({ type: 'queue-delete', queue, to: model.next })
      expect([q.under(keys.prefix), q.under(DUE_ROWS), [...q.kv.leases()]]).toEqual([[], [], []])
    }
  })

  it('never hand out more than the rate in any period, and wake consumers when they may', () => {
    const [q, random] = [new Driver(), new Random(1)]
    q.run({ type: 'queue-limit', queue, rate: 10, period: 1_000 })
    q.run(txn(...Array.from({ length: 100 }, () => push())))
    const times: number[] = []
    for (let isAwake = true; times.length < 100 && q.now < 20_000; q.now += Math.floor(random.next() * 20)) {
      isAwake = wakes(q.apply({ type: 'tick' })) || isAwake
      if (!isAwake) continue
      const { sequences } = q.take(1 + Math.floor(random.next() * 3))
      times.push(...sequences.map(() => q.now))
      isAwake = sequences.length > 0
    }
    expect(times).toHaveLength(100)
    for (let i = 10; i < 100; i++) expect(times[i] - times[i - 10]).toBeGreaterThan(1_000)
    expect(q.now).toBeLessThan(10_000)
  })

  it('rewrite the counters when a pause ends or an item is due', () => {
    const q = new Driver()
    q.run(txn(push(0, 10)))
    expect(wakes(q.apply({ type: 'queue-limit', queue, paused: 0 }))).toBe(true)
    q.now += 10
    expect(wakes(q.apply({ type: 'tick' }))).toBe(false)
    q.now++
    expect(wakes(q.apply({ type: 'tick' }))).toBe(true)
  })

  it('refuse a whole transaction if its item is not held or its queue is full', () => {
    const q = new Driver()
    q.run({ type: 'queue-configure', queue, maxLength: 2 })
    q.run(txn(push()))
    const { lease } = q.take(1)
    const before = q.kv.view.state()
    const put: TxnOp = { type: 'put', key: value, value }
    expect(q.run(txn(put, push(), { type: 'ack', queue, lease: lease + 1, sequence: 1 }))).toEqual({ ok: false, reason: 'not-held' })
    expect(q.run(txn(put, push(0, 5), push()))).toEqual({ ok: false, reason: 'queue-full' })
    expect(q.kv.view.state()).toBe(before)
  })

  it.each([[15, 3], [16, 0]])('purge a limited number of items in one command, and with set %i keep %i of their ids', (commandSet, kept) => {
    const q = new Driver()
    q.kv.commandSet = commandSet
    q.run({ type: 'queue-configure', queue, dedupe: 3 })
    q.run(txn(...Array.from({ length: MAX_PURGED_ITEMS + 5 }, (_, i) => push(0, 0, `${i}`))))
    const ids = (): number => decodeCounters(q.kv.row(keys.counters)?.value).ids
    expect(ids()).toBe(MAX_PURGED_ITEMS + 5)
    expect(q.run({ type: 'queue-purge', queue, table: 'ready', from: 0, to: 9_999 })).toMatchObject({ count: MAX_PURGED_ITEMS, next: MAX_PURGED_ITEMS + 1 })
    expect(ids()).toBe(5 + kept)
    q.run({ type: 'queue-take', queue, limit: 5, visibility: 1_000 })
    const lease = q.kv.revision
    q.run(txn(...[1, 2, 3, 4, 5].map((i): TxnOp => ({ type: 'ack', queue, lease, sequence: MAX_PURGED_ITEMS + i }))))
    expect(ids()).toBe(3)
  })

  it('read as many rows for a take, however many items wait', () => {
    const readsWith = (items: number): number => {
      let reads = 0
      const q = new Driver(new MemoryKv(new MemoryView(() => { reads++ })))
      q.run(txn(...Array.from({ length: items }, (_, i) => push(i % 3, i % 2 * 1_000))))
      reads = 0
      q.take(3)
      return reads
    }
    expect(readsWith(3_000)).toBe(readsWith(30))
  })

  it('keep their head when old items become ready again, and hand them out in order', () => {
    const q = new Driver()
    q.run(txn(push(), push(0, 5), push(), push(), push()))
    const { lease } = q.take(3)
    q.now += 10
    q.run({ type: 'tick' })
    q.run({ type: 'queue-release', queue, lease, items: [3, 1] })
    expect(decodeCounters(q.kv.row(keys.counters)?.value).head).toBe(5)
    expect(q.take(9).sequences).toEqual([1, 2, 3, 5])
  })

  it('accept any bytes in their rows', () => {
    const random = new Random(1)
    const junk = (): Uint8Array => Uint8Array.from({ length: Math.floor(random.next() * 9) }, () => Math.floor(random.next() * 3))
    const q = new Driver()
    for (let i = 0; i < 300; i++) {
      q.run(txn(push(i % 3, i % 2), ...[keys.extras, keys.limits, keys.notes(i), keys.priority(1, i)].map((key): TxnOp => ({ type: 'put', key, value: junk() }))))
      const { lease, sequences: [sequence = 0] } = q.take(2)
      q.run(fail(lease, sequence, 1))
      q.now++
      expect(q.run({ type: 'tick' }).ok).toBe(true)
    }
  })
})

describe('items that are given back untried', () => {
  let claims = 0
  const taker = (): TakeClaim => ({ claim: bytes(String(++claims).padStart(16)), repeated: false, worker: 'w' })
  const giveBack = (q: Driver, lease: number, ...items: number[]): Applied => q.apply({ type: 'queue-release', queue, lease, items, untried: true })

  function limited (commandSet = 6): Driver {
    const q = new Driver()
    q.kv.commandSet = commandSet
    q.run({ type: 'queue-limit', queue, rate: 5, period: 1_000 })
    q.run(txn(...Array.from({ length: 100 }, () => push())))
    return q
  }

  it('do not use up the rate, also across a pause, and wake consumers', () => {
    const q = limited()
    const { lease } = q.take(5, taker())
    for (const paused of [1, 0]) q.run({ type: 'queue-limit', queue, paused })
    q.run({ type: 'queue-release', queue, lease, items: [1] })
    expect(wakes(giveBack(q, lease, 2, 3))).toBe(true)
    giveBack(q, lease, 2, 3)
    expect(q.take(5, taker()).sequences).toHaveLength(2)
  })

  it.each([[15, undefined, 5], [15, 10, 5], [16, undefined, 0], [16, 10, 0], [16, 0, 5]])(
    'with set %i and the delay %s make room for %i items', (commandSet, delay, room) => {
      const q = limited(commandSet)
      q.run({ type: 'queue-release', queue, lease: q.take(5, taker()).lease, items: [], untried: true, delay })
      expect(q.take(5, taker()).sequences).toHaveLength(room)
    })

  it('use it up before set 6', () => {
    const q = limited(5)
    giveBack(q, q.take(5).lease)
    expect(q.take(5).sequences).toEqual([])
  })

  it.each<[string, (q: Driver) => void]>([
    ['their period is over', q => { q.now += 1_001 }],
    ['the rate was removed and set again', q => { for (const rate of [0, 5]) q.run({ type: 'queue-limit', queue, rate }) }]
  ])('free nothing of later takes if %s', (_, between) => {
    const q = limited()
    const { lease } = q.take(5, taker())
    between(q)
    expect(q.take(5, taker()).sequences).toHaveLength(5)
    giveBack(q, lease)
    expect(q.take(5, taker()).sequences).toEqual([])
  })

  it('never let more tried items through in a period than the rate', () => {
    const [q, random] = [limited(), new Random(2)]
    const held: Array<{ lease: number, sequence: number, time: number }> = []
    for (; q.now < 15_000; q.now += random.int(0, 40)) {
      const { lease, sequences } = q.take(random.int(1, 3), taker())
      held.push(...sequences.map(sequence => ({ lease, sequence, time: q.now })))
      if (!random.chance(0.05)) continue
      for (const item of held.splice(Math.max(0, held.length - random.int(1, 8)), 1)) giveBack(q, item.lease, item.sequence)
    }
    expect(held.length).toBeGreaterThan(20)
    for (let i = 5; i < held.length; i++) expect(held[i].time - held[i - 5].time).toBeGreaterThan(1_000)
  })
})
