import { describe, expect, it } from 'vitest'
import { decodeCounters, encodeCounters, MAX_COUNT } from '../../../src/kv/rules/queue-rows.js'
import { Driver, keys, push, queue, txn, value } from '../../machine/queue-driver.js'

const HIGH = 4e15
const restore = { type: 'raise', revision: HIGH, sequences: true } as const

function pushTo (q: Driver, name = queue): number {
  const result = q.run({ type: 'queue-push', queue: name, value })
  if (!result.ok || result.type !== 'pushed') throw new Error('the push was refused')
  return result.sequence
}

function deleteQueue (q: Driver, name = queue): void {
  q.run({ type: 'queue-purge', queue: name, table: 'ready', from: 0, to: MAX_COUNT })
  q.run({ type: 'queue-delete', queue: name, to: MAX_COUNT })
}

describe('the floor of sequences', () => {
  it.each([[8, 1], [9, 3]])('with command set %i, lets a deleted queue go on at %i', (commandSet, next) => {
    const q = new Driver()
    q.kv.commandSet = commandSet
    q.run(txn(push(), push()))
    deleteQueue(q)
    expect(q.kv.rows()).toEqual([])
    expect(pushTo(q)).toBe(next)
    expect(q.take(5).sequences).toEqual([next])
  })

  it('leaves no gap in other queues at a deletion, and never falls', () => {
    const q = new Driver()
    pushTo(q, 'other')
    q.run(txn(push(), push(), push(), push()))
    deleteQueue(q)
    q.run({ type: 'compact', revision: q.kv.revision })
    expect(pushTo(q, 'other')).toBe(2)
    deleteQueue(q, 'other')
    expect(pushTo(q)).toBe(5)
  })

  it('holds for old and new queues after a restore, which keep their order and their ids', () => {
    const q = new Driver()
    q.run(txn(push(0, 0, 'known'), push(1), push(1)))
    q.run(restore)
    expect(q.take(1).sequences).toEqual([2])
    q.run(txn(push(0, 0, 'known'), push(), push(1)))
    expect(q.take(10).sequences).toEqual([3, HIGH + 1, 1, HIGH])
    expect(pushTo(q, 'new')).toBe(HIGH)
    deleteQueue(q, 'new')
    expect(pushTo(q, 'new')).toBe(HIGH + 1)
  })

  it('never lowers the sequences of a queue', () => {
    const q = new Driver()
    q.run(txn(push(), push(), push()))
    q.run({ ...restore, revision: 2 })
    expect(pushTo(q)).toBe(4)
  })

  it('stays as it is at the raise of an earlier release', () => {
    const q = new Driver()
    const earlier = { type: 'raise', revision: HIGH } as const
    q.run(earlier)
    expect(pushTo(q)).toBe(1)
  })

  it('rises in a namespace that is over its quota', () => {
    const q = new Driver()
    for (const name of [queue, 'other']) pushTo(q, name)
    q.run({ type: 'quota-set', limits: { keys: 1 } })
    deleteQueue(q)
    q.run({ type: 'quota-set', limits: {} })
    expect(pushTo(q)).toBe(2)
  })

  it('ignores counters that would make other queues overflow', () => {
    const q = new Driver()
    q.run({ type: 'put', key: keys.counters, value: encodeCounters({ ...decodeCounters(undefined), next: MAX_COUNT }) })
    deleteQueue(q)
    expect(pushTo(q, 'other')).toBe(1)
  })
})
