import { describe, expect, it, vi } from 'vitest'
import { hasPrefix, prefixEnd } from '../../../src/base/bytes.js'
import { u64 } from '../../../src/base/codec.js'
import { ITEM_TABLES } from '../../../src/kv/commands/queue-codec.js'
import { decodeKvCommand, encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { decodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { KvMachine } from '../../../src/kv/kv-machine.js'
import { DUE_ROWS } from '../../../src/kv/rules/clock.js'
import { decodeCount, decodeExtras } from '../../../src/kv/rules/queue-extras.js'
import { decodeLinkCounts, encodeLink, encodeLinkCounts } from '../../../src/kv/rules/queue-link-rows.js'
import { decodeCounters, MAX_TAKE_BYTES } from '../../../src/kv/rules/queue-rows.js'
import { quotaAt } from '../../../src/kv/rules/quota-record.js'
import { rightsForCommand } from '../../../src/access/kv-rights.js'
import { MemoryOrderedStore } from '../../../src/storage/index.js'
import { Random } from '../../simulation/random.js'
import { bytes } from '../../storage/support.js'
import { KeyedQueueModel } from '../../machine/keyed-queue-model.js'
import { Driver, fail, keys, push, queue, txn, value, wakes } from '../../machine/queue-driver.js'
import { entry, metaAt, pieces, stateOf } from '../../machine/support.js'
import type { KvCommand, KvResult, OpOf, TxnOp } from '../../../src/kv/commands/kv-types.js'
import type { ItemTable } from '../../../src/kv/commands/queue-codec.js'

const optional = (text: string | undefined): Uint8Array | undefined => text === undefined ? undefined : bytes(text)
const keyed = (key: string | undefined, more: Partial<OpOf<'push'>> = {}): TxnOp =>
  ({ type: 'push', queue, value, priority: 0, delay: 0, key: optional(key), ...more })
const ack = (lease: number): KvCommand => ({ type: 'queue-ack', queue, lease, items: [] })
const put = (key: Uint8Array, value: Uint8Array): TxnOp => ({ type: 'put', key, value })

/** Runs a random command on the machine and on the model. */
function step (q: Driver, model: KeyedQueueModel, random: Random): void {
  const pick = <T>(list: readonly T[]): T | undefined => list.length === 0 ? undefined : list[random.int(0, 999) % list.length]
  const delay = random.chance(0.2) ? random.int(1, 50) : 0
  const due = delay === 0 ? 0 : q.now + delay + 1
  const [held, dead] = [pick(model.in('taken')), pick(model.in('dead'))]
  const lease = held === undefined ? 0 : model.at(held).lease
  const together = model.in('taken').filter(sequence => model.at(sequence).lease === lease)
  const choice = random.int(0, 23)
  if (choice < 8) {
    const [key, pendingId] = [pick(['a', 'a', 'b', 'c', undefined]), pick(['p', 'q', undefined, undefined, undefined])]
    const priority = pick([0, 0, 0, 1, 9]) ?? 0
    const pushed = model.push({ key, pendingId, priority, due })
    expect(q.run(txn(keyed(key, { pendingId: optional(pendingId), priority, delay }))))
      .toMatchObject(pushed === undefined ? { reason: 'queue-full' } : { results: [pushed] })
  } else if (choice < 12) {
    const limit = random.int(1, 4)
    const taken = q.take(limit)
    expect(taken.sequences).toEqual(model.take(limit, taken.lease))
  } else if (choice < 14) {
    q.now += random.int(0, 40)
    q.run({ type: 'tick' })
    model.tick(q.now)
  } else if (choice === 14) {
    const items = [...model.in('ready'), ...model.in('delayed')].filter(() => random.chance(0.15)).reverse()
    q.run({ type: 'queue-remove', queue, items })
    for (const sequence of items) model.items.delete(sequence)
  } else if (choice === 15) {
    const [table, from] = [pick(ITEM_TABLES) as ItemTable, random.int(Math.max(0, model.next - 20), model.next)]
    q.run({ type: 'queue-purge', queue, table, from, to: from + 6 })
    for (const sequence of model.in(table)) if (sequence >= from && sequence < from + 6) model.items.delete(sequence)
  } else if (choice === 16 && dead !== undefined) {
    const isRetried = random.chance(0.7)
    q.run({ type: isRetried ? 'queue-retry' : 'queue-discard', queue, items: [dead] })
    if (isRetried) model.retry(dead)
    else model.items.delete(dead)
  } else if (choice === 17) {
    q.run({ type: 'queue-redrive', queue, limit: 2 })
    for (const sequence of model.in('dead').slice(0, 2)) model.retry(sequence)
  } else if (held === undefined) return
  else if (choice < 20) {
    const final = random.chance(0.2)
    q.run(fail(lease, held, delay, final))
    model.giveBack(held, due, final)
  } else if (choice === 20) {
    q.run(random.chance(0.5) ? { type: 'revoke', leases: [lease], expired: true, noted: true } : { type: 'queue-release', queue, lease, items: [] })
    for (const sequence of together) model.giveBack(sequence)
  } else {
    q.run(random.chance(0.5) ? ack(lease) : txn(...together.map((sequence): TxnOp => ({ type: 'ack', queue, lease, sequence }))))
    for (const sequence of together) model.items.delete(sequence)
  }
}

describe('items with keys and pending ids', () => {
  it.each([[15, 1], [16, 1], [16, 2]])('behave like the model of set %i, and leave no rows behind (seed %i)', (commandSet, seed) => {
    const [q, model, random] = [new Driver(), new KeyedQueueModel(3, 25, commandSet >= 16), new Random(seed)]
    q.kv.commandSet = commandSet
    q.run({ type: 'queue-configure', queue, maxAttempts: 3, maxLength: 25 })
    for (let i = 0; i < 500; i++) {
      step(q, model, random)
      const tables = ITEM_TABLES.map(table => model.in(table))
      const { ready, taken, dead } = decodeCounters(q.kv.row(keys.counters)?.value)
      expect([
        ITEM_TABLES.map(table => q.in(table)),
        [ready, decodeExtras(q.kv.row(keys.extras)?.value).delayed, taken, dead],
        decodeLinkCounts(q.kv.row(keys.linkCounts)?.value).blocked,
        decodeCount(q.kv.row(keys.heldKeys)?.value)
      ]).toEqual([
        tables, tables.map(({ length }) => length), [...model.items.keys()].filter(at => model.isBlocked(at)).length,
        model.in('dead').filter(at => model.holdsKey(model.at(at))).length
      ])
    }
    for (const table of ['taken', 'delayed', 'ready', 'dead'] as const) q.run({ type: 'queue-purge', queue, table, from: 0, to: model.next })
    q.run({ type: 'queue-delete', queue, to: model.next })
    expect([...q.under(keys.prefix), ...q.under(DUE_ROWS)]).toEqual([])
  })

  it('cost a take and an ack the same number of reads, however many wait behind the key', () => {
    const reads = (count: number): number[] => {
      const q = new Driver()
      q.run(txn(...Array.from({ length: count }, () => keyed('a')), push()))
      const spies = [vi.spyOn(q.kv.view, 'row'), vi.spyOn(q.kv.view, 'rows')]
      const { lease, sequences } = q.take(10)
      expect(sequences).toEqual([1, count + 1])
      expect(wakes(q.apply(ack(lease)))).toBe(true)
      expect(q.take(10).sequences).toEqual([2])
      return spies.map(spy => spy.mock.calls.length)
    }
    expect(reads(300)).toEqual(reads(5))
  })

  it('cost an ordinary job no read', () => {
    const q = new Driver()
    const spies = (['row', 'rowMetadata', 'valueBytes'] as const).map(method => vi.spyOn(q.kv.view, method))
    /** Returns the letters of the queue's rows that were read since the last call. */
    const reads = (): string => {
      const read = spies.flatMap(spy => spy.mock.calls.splice(0).map(([key]) => key)).filter(key => hasPrefix(key, keys.prefix))
      return [...new Set(read.map(key => String.fromCharCode(key[keys.prefix.length])))].sort().join('')
    }
    q.run({ type: 'queue-push', queue, value })
    expect(reads()).toBe('crsx')
    const { lease } = q.take(1, { claim: new Uint8Array(16), repeated: false, worker: 'w' })
    expect(reads()).toBe('chlrtx')
    q.run(ack(lease))
    expect(reads()).toBe('chtx')
  })

  it('are in a snapshot, and keep their order after it', async () => {
    const [from, to] = [0, 1].map(() => new MemoryOrderedStore()).map(store => ({ store, machine: new KvMachine({ store, namespace: '/raft/t' }) }))
    await Promise.all([from, to].map(async ({ machine }) => await machine.open()))
    const run = async ({ machine }: typeof to, command: KvCommand): Promise<KvResult> =>
      decodeKvResult((await machine.apply([entry(machine.appliedIndex + 1, command)]))[0])
    const take: KvCommand = { type: 'queue-take', queue, limit: 10, visibility: 1_000 }
    await run(from, txn(keyed('a'), keyed('a', { pendingId: value }), keyed('a', { priority: 9 })))
    await run(from, take)
    const restore = await to.machine.prepareRestore(pieces(await stateOf(from.machine), 100), metaAt(2))
    await to.store.batch(restore.ops, { sync: true })
    await restore.commit()
    expect(await run(to, txn(keyed('b', { pendingId: value }), keyed('a')))).toMatchObject({ results: [{ sequence: 2, fresh: false }, { sequence: 4 }] })
    for (const sequence of [2, 3, 4]) {
      await run(to, ack([...to.machine.leases().keys()][0]))
      expect(await run(to, take)).toMatchObject({ items: [{ sequence }] })
    }
  })

  it('count for the quota, and a full one stops only fresh pushes', () => {
    const q = new Driver()
    const used = (): unknown[] => [quotaAt(q.kv.view)?.bytes, q.under(keys.prefix).reduce((sum, row) => sum + row.key.length + row.value.length, 0)]
    q.run({ type: 'quota-set', limits: { bytes: 1_000_000 } })
    q.run(txn(keyed('a'), keyed('a', { pendingId: value }), keyed('a')))
    const [counted, stored] = used()
    expect(counted).toBe(stored)
    q.run({ type: 'quota-set', limits: { bytes: 1 } })
    expect(q.run(txn(keyed('a')))).toMatchObject({ reason: 'quota-exceeded' })
    expect(q.run(txn(keyed('a', { pendingId: value })))).toMatchObject({ results: [{ sequence: 2, fresh: false }] })
    for (const sequence of [1, 2, 3]) {
      const { lease, sequences } = q.take(5)
      expect(sequences).toEqual([sequence])
      expect(q.run(txn({ type: 'ack', queue, lease, sequence })).ok).toBe(true)
    }
    expect(new Set(used()).size).toBe(1)
  })

  it('need the right to write their queue, which covers all their rows', () => {
    const span = { from: keys.prefix, to: prefixEnd(keys.prefix) }
    expect(rightsForCommand(txn(keyed('a', { pendingId: value })))).toMatchObject([{ role: 'write', span }])
    const { changes } = new Driver().apply(txn(keyed('a', { pendingId: value })))
    expect(changes.filter(change => change.type !== 'put' || !hasPrefix(change.row.key, keys.prefix))).toEqual([])
  })

  it('wait for both their date and their key', () => {
    const q = new Driver()
    q.run(txn(keyed('a'), keyed('a', { at: 100 }), keyed('a', { at: 200 })))
    q.run({ type: 'date-tick', date: 100 })
    for (const expected of [[1], [2], []]) {
      const { lease, sequences } = q.take(5)
      expect(sequences).toEqual(expected)
      q.run(ack(lease))
    }
    q.run({ type: 'date-tick', date: 200 })
    expect(q.take(5).sequences).toEqual([3])
  })

  it('become ready with the next tick if one command would have to move too many bytes', () => {
    const q = new Driver()
    q.run(txn(keyed('a'), keyed('b'), ...['a', 'b'].map(key => keyed(key, { value: new Uint8Array(MAX_TAKE_BYTES) }))))
    const { lease, sequences } = q.take(2)
    q.run(txn(...sequences.map((sequence): TxnOp => ({ type: 'ack', queue, lease, sequence }))))
    expect(q.in('ready')).toEqual([3])
    q.run({ type: 'tick' })
    expect(q.in('ready')).toEqual([3, 4])
  })

  it('share that limit among all items whose leases one command ends', () => {
    const q = new Driver()
    q.run({ type: 'queue-configure', queue, maxAttempts: 1 })
    const names = ['a', 'b', 'c']
    q.run(txn(...names.map(key => keyed(key, { pendingId: bytes(key) })), ...names.map(key => keyed(key, { value: new Uint8Array(MAX_TAKE_BYTES) }))))
    q.run({ type: 'revoke', leases: [q.take(2).lease, q.take(1).lease], expired: true })
    const ready = [q.in('ready'), ...names.slice(1).map(() => { q.run({ type: 'tick' }); return q.in('ready') })]
    expect(ready).toEqual([[4], [4, 5], [4, 5, 6]])
  })

  it('go on without a dead letter from before set 16, which comes last when it is retried', () => {
    const q = new Driver()
    q.kv.commandSet = 15
    q.run(txn(keyed('a'), keyed('a'), keyed('a')))
    q.run(fail(q.take(1).lease, 1, 0, true))
    q.kv.commandSet = 16
    q.run(fail(q.take(1).lease, 2, 0, true))
    expect([q.in('ready'), decodeCount(q.kv.row(keys.heldKeys)?.value)]).toEqual([[], 1])
    q.run({ type: 'queue-retry', queue, items: [1, 2] })
    for (const sequence of [2, 3, 1]) {
      const { lease, sequences } = q.take(5)
      expect([sequences, q.kv.row(keys.heldKeys)]).toEqual([[sequence], undefined])
      q.run(ack(lease))
    }
  })

  it('survive the log', () => {
    for (const ties of [{ key: value }, { pendingId: value, at: 5 }, { key: value, pendingId: bytes('p'), id: bytes('i'), delay: 3 }]) {
      const command = txn({ type: 'push', queue, value, priority: 2, delay: 0, ...ties })
      expect(decodeKvCommand(encodeKvCommand(command))).toEqual(command)
    }
  })
})

describe('links that a program has written', () => {
  it('are ignored and left alone before command set 7', () => {
    const q = new Driver()
    q.kv.commandSet = 6
    q.run(txn(
      push(1, 5), put(keys.link(1), encodeLink({ key: value, before: 7, after: 0 })), put(keys.linkCounts, encodeLinkCounts({ links: 1, blocked: 1 }))
    ))
    q.now += 10
    q.run({ type: 'tick' })
    expect(q.run(ack(q.take(1).lease))).toMatchObject({ count: 1 })
    expect([keys.link(1), keys.linkCounts].map(key => q.kv.row(key)?.version)).toEqual([1, 1])
  })

  it('make no command throw or loop', () => {
    const [q, random] = [new Driver(), new Random(1)]
    for (let i = 1; i < 120; i++) {
      const near = (): number => random.chance(0.05) ? Number.MAX_SAFE_INTEGER : Math.max(0, i + random.int(-4, 2))
      const junk = [
        put(keys.link(near()), encodeLink({ key: bytes('a'), pendingId: value, before: near(), after: near() })),
        put(keys.link(near()), Uint8Array.of(random.int(0, 3), 0, 1)), put(keys.last(bytes('a')), u64(near())), put(keys.pending(value), u64(near())),
        put(keys.linkCounts, encodeLinkCounts({ links: near(), blocked: near() })), put(keys.extras, value),
        { type: 'delete', key: keys.item('delayed', near()) } as const
      ].filter(() => random.chance(0.2))
      expect(q.run(txn(...junk, keyed('a', { pendingId: i % 3 === 0 ? value : undefined, delay: i % 2 }))).ok).toBe(true)
      const { lease, sequences: [sequence = 0] } = q.take(2)
      q.run(random.chance(0.5) ? ack(lease) : fail(lease, sequence, 0, true))
      q.run(random.chance(0.5) ? { type: 'queue-redrive', queue, limit: 3 } : { type: 'queue-remove', queue, items: [near(), near()] })
      q.now += 2
      expect(q.run({ type: 'tick' }).ok).toBe(true)
    }
  })
})
