import { describe, expect, it, vi } from 'vitest'
import { prefixEnd } from '../../../src/base/bytes.js'
import { MAX_VALUE_BYTES } from '../../../src/base/size-limits.js'
import { MAX_RESULT_BYTES } from '../../../src/kv/commands/result-codec.js'
import { withoutResults } from '../../../src/kv/definitions/dropped-results.js'
import { decodeKvCommand, encodeKvCommand, takesSpace } from '../../../src/kv/definitions/kv-command.js'
import { DUE_ROWS, dueOf, TIMES } from '../../../src/kv/rules/clock.js'
import { decodeExtras, encodeExtras } from '../../../src/kv/rules/queue-extras.js'
import { MAX_PRUNED_ITEMS } from '../../../src/kv/rules/queue-ages.js'
import { decodeFinished, decodeFinishedCounters, encodeFinishedCounters, encodeKeep } from '../../../src/kv/rules/queue-finished-rows.js'
import { MAX_PURGED_ITEMS, queueKeys, sequenceOf } from '../../../src/kv/rules/queue-rows.js'
import { quotaAt } from '../../../src/kv/rules/quota-record.js'
import { Random } from '../../simulation/random.js'
import { bytes } from '../../storage/support.js'
import { MemoryKv } from '../../machine/memory-view.js'
import type { ItemResult, KvCommand, KvResult, KvRow, TxnOp } from '../../../src/kv/commands/kv-types.js'

const queue = 'q'
const keys = queueKeys(queue)
const txn = (...then: TxnOp[]): KvCommand => ({ type: 'txn', compare: [], then, else: [] })
const ack = (lease: number, sequence: number, result?: ItemResult): KvCommand => ({ type: 'queue-ack', queue, lease, items: [sequence], result })
const progress = (lease: number, sequence: number): KvCommand => ({ type: 'queue-progress', queue, lease, sequence, value: bytes('1') })
const NOT_HELD = { ok: false, reason: 'not-held' }

class Driver {
  readonly kv = new MemoryKv()

  constructor (keep?: { count?: number, age?: number }) { if (keep !== undefined) this.run({ type: 'queue-keep', queue, ...keep }) }

  run (command: KvCommand): KvResult { return this.kv.apply(command).result }

  take (): [lease: number, sequence: number] {
    const result = this.run({ type: 'queue-take', queue, limit: 1, visibility: 1_000 })
    if (!result.ok || result.type !== 'taken') throw new Error('the take was refused')
    return [result.revision, result.items[0].sequence]
  }

  hold (value = bytes('item')): [lease: number, sequence: number] {
    this.run({ type: 'queue-push', queue, value })
    return this.take()
  }

  finish (count: number): void { for (let i = 0; i < count; i++) this.run(ack(...this.hold())) }

  /** Ticks if an entry is due, as a leader does. */
  tick (now: number): void {
    if (!this.under(DUE_ROWS).some(({ key }) => dueOf(key, TIMES) <= now)) return
    this.run({ type: 'stamped', stamp: { now, wall: 0, term: 1 }, command: encodeKvCommand({ type: 'tick' }) })
  }

  under (prefix: Uint8Array): KvRow[] { return this.kv.rows({ from: prefix, to: prefixEnd(prefix) }) }
  get done (): Array<number | undefined> { return this.under(keys.finished(0).slice(0, -8)).map(({ key }) => sequenceOf(key)) }

  result (sequence: number): string | undefined {
    const { result } = decodeFinished((this.kv.row(keys.finished(sequence)) as KvRow).value)
    return result instanceof Uint8Array ? `=${Buffer.from(result).toString()}` : result
  }
}

describe('finished items', () => {
  it('leave no row in a queue without keep, and none before set 7', () => {
    const [plain, old] = [new Driver(), new Driver()]
    plain.run(ack(...plain.hold(), bytes('r')))
    expect(plain.under(keys.prefix).map(({ key }) => key)).toEqual([keys.counters])
    old.kv.commandSet = 6
    old.run({ type: 'put', key: keys.keep, value: encodeKeep({ count: 5, age: 0 }) })
    old.run({ type: 'put', key: keys.extras, value: encodeExtras({ ...decodeExtras(undefined), isFollowed: true }) as Uint8Array })
    old.finish(1)
    expect(old.done).toEqual([])
  })

  it('are announced to a take with a claim and to its repetition, and not to the take of an older client', () => {
    for (const [q, keepsResults] of [[new Driver(), undefined], [new Driver({ count: 1 }), true]] as const) {
      q.run(txn(...[1, 2].map((): TxnOp => ({ type: 'push', queue, value: bytes('item'), priority: 0, delay: 0 }))))
      const take = { type: 'queue-take', queue, limit: 1, visibility: 1_000 } as const
      const claimed = { ...take, taker: { claim: new Uint8Array(16), repeated: false, worker: 'w' } }
      const lease = q.kv.revision + 1
      const results = [claimed, claimed, take].map(command => q.run(command) as { lease?: number, keepsResults?: true })
      expect(results.map(result => [result.lease, result.keepsResults])).toEqual([[undefined, keepsResults], [lease, keepsResults], [undefined, undefined]])
    }
  })

  it('cost an ordinary job no read, also after the queue has had the setting and a progress', () => {
    const q = new Driver({ count: 1 })
    const held = q.hold()
    q.run(progress(...held))
    q.run(ack(...held))
    q.run({ type: 'queue-keep', queue, count: 0 })
    q.tick(10)
    const row = vi.spyOn(q.kv.view, 'row')
    q.finish(1)
    expect(row.mock.calls.flat()).toContainEqual(keys.counters)
    for (const key of [keys.keep, keys.finishedCounters]) expect(row.mock.calls.flat()).not.toContainEqual(key)
  })

  it('are erased one by one, and a purge goes on past their places', () => {
    const q = new Driver({ count: 2_000 })
    const erased = MAX_PURGED_ITEMS - 1
    q.run({ type: 'put', key: keys.finishedCounters, value: encodeFinishedCounters({ ...decodeFinishedCounters(undefined), next: erased, erased }) })
    q.finish(3)
    expect([...[0, 1].map(() => q.run({ type: 'queue-erase', queue, sequence: 1 })), q.done]).toMatchObject([{ count: 1 }, { count: 0 }, [2, 3]])
    const to = MAX_PURGED_ITEMS + 2
    expect([0, 1].map(() => q.run({ type: 'queue-prune', queue, to }))).toMatchObject([{ count: 0, next: MAX_PURGED_ITEMS }, { count: 2, next: to }])
    expect(decodeFinishedCounters(q.kv.row(keys.finishedCounters)?.value)).toMatchObject({ first: to, next: to, erased: 0 })
  })

  it('can be erased, purged and pruned beyond the quota, which refuses a progress', () => {
    const q = new Driver({ count: 10 })
    q.finish(5)
    const held = q.hold()
    q.run({ type: 'quota-set', limits: { bytes: 1, keys: 1 } })
    expect(q.run(progress(...held))).toMatchObject({ reason: 'quota-exceeded' })
    const steps: KvCommand[] = [{ type: 'queue-erase', queue, sequence: 5 }, { type: 'queue-prune', queue, to: 1 }, { type: 'queue-keep', queue, count: 3, age: 1_000 }]
    expect(steps.map(step => q.run(step).ok)).toEqual([true, true, true])
    expect([10, 2_000].map(now => { q.tick(now); return q.done })).toEqual([[3, 4], []])
    expect(quotaAt(q.kv.view)?.keys).toBe(q.under(keys.prefix).length)
  })

  it.each([1, 2, 3])('have the result of the one ack that succeeded, and the last to finish stay (seed %i)', seed => {
    const [q, random] = [new Driver({ count: 7 }), new Random(seed)]
    q.run({ type: 'queue-configure', queue, maxAttempts: 0 })
    const takes: Array<[number, number]> = []
    const held = new Set<number>()
    const model = new Map<number, string | undefined>()
    for (let step = 0; step < 300; step++) {
      if (takes.length === 0 || random.chance(0.3)) held.add(takes[takes.push(q.hold()) - 1][0])
      const [lease, sequence] = takes[random.int(Math.max(0, takes.length - 6), takes.length - 1)]
      const choice = random.int(0, 4)
      const result = choice === 0 ? undefined : bytes(`r${step}`)
      const command = [ack(lease, sequence), ack(lease, sequence, result), txn({ type: 'ack', queue, lease, sequence, result }),
        { type: 'queue-release', queue, lease, items: [sequence] } as const, progress(lease, sequence)][choice]
      const { ok } = q.run(command)
      expect(ok).toBe(held.has(lease))
      if (!ok || choice === 4) continue
      held.delete(lease)
      expect(q.kv.row(keys.progress(sequence))).toBeUndefined()
      if (choice === 3) held.add(takes[takes.push(q.take()) - 1][0])
      else model.set(sequence, result === undefined ? undefined : `=r${step}`)
      expect(new Map(q.done.map(done => [done, q.result(done ?? 0)]))).toEqual(new Map([...model].slice(-7)))
    }
    expect(model.size).toBeGreaterThan(20)
  })

  it('are pruned after their age and never before, although a plain ack has no time', () => {
    const q = new Driver({ age: 64_000 })
    q.finish(1)
    q.tick(500_000)
    q.finish(1)
    q.tick(502_000)
    const seen = [564_000, 564_001, 566_000, 566_001].map(now => { q.tick(now); return q.done })
    expect(seen).toEqual([[1, 2], [2], [2], []])
    expect(q.under(DUE_ROWS)).toEqual([])
  })

  it('are pruned in bounded steps when the setting is lowered or removed', () => {
    const q = new Driver({ count: 1_000 })
    q.finish(MAX_PRUNED_ITEMS + 20)
    q.run({ type: 'queue-keep', queue, count: 5 })
    expect([10, 20].map(now => { q.tick(now); return q.done.length })).toEqual([20, 5])
    q.run({ type: 'queue-keep', queue, count: 0 })
    q.tick(30)
    expect([q.under(keys.prefix).map(({ key }) => key), q.under(DUE_ROWS)]).toEqual([[keys.counters], []])
  })

  it('are deleted with their queue, also by the commands of an older client', () => {
    const q = new Driver({ count: 10, age: 1_000 })
    q.finish(3)
    expect(q.run({ type: 'queue-prune', queue, to: 1 })).toMatchObject({ count: 1 })
    expect([0, 1].map(() => q.run({ type: 'queue-delete', queue, to: 4 }))).toMatchObject([{ count: 2 }, { count: 0 }])
    expect([q.under(keys.prefix), q.under(DUE_ROWS)]).toEqual([[], []])
  })

  it('lose a result that is too large or exceeds the quota, and the ack succeeds', () => {
    const q = new Driver({ count: 10 })
    q.run(ack(...q.hold(), new Uint8Array(MAX_RESULT_BYTES + 1)))
    const [a, b, c, d] = [q.hold(), q.hold(), q.hold(), q.hold()]
    const inTxn = ([lease, sequence]: number[]): TxnOp => ({ type: 'ack', queue, lease, sequence, result: bytes('r'.repeat(100)) })
    q.run({ type: 'quota-set', limits: { bytes: 1_000_000 } })
    const used = (): number => quotaAt(q.kv.view)?.bytes ?? 0
    const before = used()
    q.run({ type: 'quota-set', limits: { bytes: before + 150, keys: 1 } })
    expect(q.run(txn(inTxn(a), inTxn(b))).ok).toBe(true)
    expect(q.run(txn(inTxn(c), { type: 'put', key: bytes('k'), value: bytes('v') }))).toMatchObject({ reason: 'quota-exceeded' })
    expect([q.run(txn(inTxn(c))).ok, q.run(ack(...d, bytes('r'))).ok]).toEqual([true, true])
    expect([1, 2, 3, 4, 5].map(sequence => q.result(sequence)?.slice(0, 9))).toEqual(['too-large', '=rrrrrrrr', 'quota', 'quota', 'quota'])
    expect(used()).toBe(q.under(keys.prefix).reduce((sum, { key, value }) => sum + key.length + value.length, 0))
  })

  it('lose a result with which their row would not fit into the command of a merge', () => {
    const q = new Driver({ count: 1 })
    q.run(ack(...q.hold(new Uint8Array(MAX_VALUE_BYTES)), new Uint8Array(MAX_RESULT_BYTES)))
    expect(q.result(1)?.slice(0, 9)).toBe('too-large')
  })

  it('refuse a transaction that would copy too many bytes, which a queue without keep accepts', () => {
    const q = new Driver({ count: 10 })
    const acks = Array.from({ length: 5 }, (): TxnOp => {
      const [lease, sequence] = q.hold(new Uint8Array(MAX_VALUE_BYTES))
      return { type: 'ack', queue, lease, sequence }
    })
    expect([q.run(txn(...acks)), q.done]).toEqual([{ ok: false, reason: 'too-large' }, []])
    q.run({ type: 'queue-keep', queue, count: 0 })
    expect(q.run(txn(...acks)).ok).toBe(true)
  })

  it('lose their large results on a short disk, so that the ack takes no space', () => {
    const large = new Uint8Array(1_025)
    const inTxn = txn({ type: 'ack', queue, lease: 1, sequence: 1, result: large })
    const session: KvCommand = { type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encodeKvCommand(inTxn) }
    for (const command of [ack(1, 1, large), inTxn, session]) {
      expect([command, decodeKvCommand(withoutResults(command) as Uint8Array)].map(takesSpace)).toEqual([true, false])
    }
    expect(decodeKvCommand(withoutResults(ack(1, 1, large)) as Uint8Array)).toMatchObject({ result: 'disk' })
    const small = large.subarray(1)
    for (const command of [ack(1, 1), ack(1, 1, small), txn({ type: 'ack', queue, lease: 1, sequence: 1, result: small })]) {
      expect([withoutResults(command), takesSpace(command)]).toEqual([undefined, false])
    }
  })
})

it('progress is written only by the holder, and ends with its lease', () => {
  const q = new Driver()
  const [lease, sequence] = q.hold()
  expect([q.run(progress(lease + 1, sequence)), q.run(progress(0, sequence))]).toEqual([NOT_HELD, NOT_HELD])
  q.run(progress(lease, sequence))
  expect(q.kv.row(keys.progress(sequence))).toBeDefined()
  q.run({ type: 'revoke', leases: [lease], expired: true })
  expect([q.kv.row(keys.progress(sequence)), q.run(progress(lease, sequence))]).toEqual([undefined, NOT_HELD])
})
