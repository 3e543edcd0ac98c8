import { expect, it } from 'vitest'
import { quotaAt } from '../../../src/kv/rules/quota-record.js'
import { bytes } from '../../storage/support.js'
import { Driver, fail, keys, push, queue, txn, value } from '../../machine/queue-driver.js'
import type { KvCommand, TxnOp } from '../../../src/kv/commands/kv-types.js'

const take: KvCommand = { type: 'queue-take', queue, limit: 10, visibility: 1_000 }
const ack = (lease: number, ...items: number[]): KvCommand => ({ type: 'queue-ack', queue, lease, items })
const tags = (driver: Driver): string => driver.under(keys.prefix).map(({ key }) => String.fromCharCode(key[keys.prefix.length])).join('')

function inSet (commandSet: number): Driver {
  const driver = new Driver()
  driver.kv.commandSet = commandSet
  return driver
}

it('a plain job writes the same keys and values as before set 10', () => {
  const [before, after] = [9, 10].map(inSet).map(({ kv }) => {
    kv.apply(txn(push()), 100)
    kv.apply(ack(kv.apply(take, 200).revision), 300)
    return kv.history.flatMap(({ events }) => events).map(event => event.type === 'put' ? [event.row.key, event.row.value] : event.key)
  })
  expect(after).toEqual(before)
})

it('the counters have the time of the last take that got items', () => {
  const { kv } = new Driver()
  const times = [txn(push()), take, take, txn(push()), take].map((command, i) => {
    kv.apply(command, 100 * (i + 1))
    return kv.row(keys.counters)?.modTime
  })
  expect(times).toEqual([undefined, 200, 200, 200, 500])
})

it('members that disagree about the times of older rows store the same values', () => {
  const [one, other] = [0, 100].map(time => {
    const { kv } = inSet(9)
    kv.apply({ type: 'queue-keep', queue, count: 5 })
    kv.apply(txn(push(), push()), time)
    const early = kv.apply({ ...take, limit: 1 }, time).revision
    kv.commandSet = 10
    kv.apply(fail(early, 1), 200)
    kv.apply(ack(kv.apply(take, 300).revision), 400)
    return kv.rows().map(({ key, value }) => [key, value])
  })
  expect(one).toEqual(other)
})

it('a group without set 10 neither writes nor deletes a timeline', () => {
  const driver = inSet(9)
  const own = [keys.timeline(1), keys.finishedTimeline(1)]
  driver.run(txn(push(), ...own.map((key): TxnOp => ({ type: 'put', key, value }))))
  driver.run({ type: 'queue-keep', queue, count: 1 })
  driver.run(fail(driver.take(1).lease, 1))
  expect(driver.kv.row(keys.item('ready', 1))?.version).toBe(1)
  driver.run(ack(driver.take(1).lease))
  driver.run({ type: 'queue-erase', queue, sequence: 1 })
  expect(own.map(key => driver.kv.row(key)?.value)).toEqual([value, value])
})

it('timelines are deleted with their items', () => {
  const driver = new Driver()
  driver.run({ type: 'queue-keep', queue, count: 1 })
  driver.run(txn(push(), push(), push()))
  driver.run({ type: 'queue-release', queue, lease: driver.take(3).lease, items: [] })
  driver.run(ack(driver.take(2).lease))
  expect(tags(driver)).toBe('cefgjkrvx')
  driver.run({ type: 'queue-erase', queue, sequence: 2 })
  driver.run({ type: 'queue-remove', queue, items: [3] })
  expect(tags(driver)).toBe('cegkx')
})

it.each([10, 11])('a full quota does not refuse an ack in a transaction for the timelines that it adds (set %i)', commandSet => {
  const driver = inSet(commandSet)
  const keyed: TxnOp = { type: 'push', queue, value, priority: 0, delay: 0, key: bytes('k') }
  driver.run({ type: 'queue-keep', queue, count: 5 })
  driver.run(txn(keyed, keyed, push()))
  const { lease } = driver.take(2)
  driver.run({ type: 'quota-set', limits: { keys: 1, bytes: 1 } })
  expect(quotaAt(driver.kv.view)?.keys).toBeGreaterThan(1)
  expect([3, 1].map(sequence => driver.run(txn({ type: 'ack', queue, lease, sequence })))).toMatchObject([{ ok: true }, { ok: true }])
})
