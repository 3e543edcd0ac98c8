import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import type { Ledger, Side } from './ledger.js'
import type { Step } from '../support/steps.js'

const key = fc.constantFrom('colour', 'size')
const counter = fc.constantFrom('stock', 'visits')
const amount = fc.constantFrom(1, 1, 3, 20)

/** A write in one group, or in both, as when they run the same program. `fresh` returns values that no other write has. */
function write<T> (
  name: string, drawn: fc.Arbitrary<T>, run: (side: Side, drawn: T, fresh: () => string) => Promise<unknown>
): fc.Arbitrary<Step<Ledger>> {
  return step(name, fc.tuple(fc.constantFrom([0], [1], [0, 1], [0, 1], [0, 1], [0, 1]), drawn), async (ledger: Ledger, _, [groups, value]) => {
    for (const group of groups) await run(ledger.sides[group], value, () => `value ${++ledger.serial}`)
  })
}

export const steps: Array<fc.Arbitrary<Step<Ledger>>> = [
  write('set', fc.tuple(key, fc.constantFrom('red', 'blue'), someOf({ ttl: fc.constant('1d' as const) })), async (side, [key, value, options]) => {
    // A value that ends differs from a permanent one.
    const name = options.ttl === undefined ? key : `expiring ${key}`
    await side.cluster.set(name, value, options)
    side.wrote(name, value)
  }),
  write('set a key that expires', fc.constantFrom(0, 3_000), async (side, idleMs, fresh) => {
    const key = fresh()
    await side.cluster.set(key, '', { ttl: 3_600_000 })
    side.ends.set(key, Date.now() + 3_600_000)
    await new Promise(resolve => { setTimeout(resolve, idleMs) })
  }),
  write('batch', fc.constantFrom(2, 600), async (side, count, fresh) => {
    const value = fresh()
    const keys = Array.from({ length: count }, (_, i) => `${value}/${i}`)
    await side.cluster.batch(keys.map(key => ({ type: 'set', key, value })))
    for (const key of [keys[0], keys[count - 1]]) side.wrote(key, value)
  }),
  write('delete', fc.oneof(key, counter), async (side, key) => {
    await side.cluster.delete(key)
    side.keys.delete(key)
  }),
  write('seed', counter, async (side, key) => {
    const { succeeded } = await side.cluster.txn({ compare: [{ key, exists: false }], then: [{ type: 'set', key, value: '10' }] })
    if (succeeded) side.wrote(key, '10')
  }),
  ...often(2, write('increment', fc.tuple(counter, fc.constantFrom(-1, 1)), async (side, [key, by]) => {
    side.wrote(key, String((await side.cluster.increment(key, by)).value))
  })),
  write('update', counter, async (side, key) => {
    await side.cluster.json<number>().update(key, (count = 10) => count - 1)
    side.wrote(key, String(Number(side.keys.get(key)?.value ?? 10) - 1))
  }),
  write('append', amount, async (side, count, fresh) => {
    for (const value of Array.from({ length: Math.min(count, 3) }, fresh)) {
      await side.cluster.txn({ then: [{ type: 'append', prefix: 'appended/', value }] })
      side.appended.push(value)
    }
  }),
  write('push', fc.tuple(amount, someOf({ priority: fc.nat(2), delay: fc.constant('1h' as const) })), async (side, [count, options], fresh) => {
    const values = Array.from({ length: count }, fresh)
    await side.cluster.queue('queue').pushMany(values.map(value => ({ ...options, value, id: value })))
    side.items.push(...values)
  }),
  write('take', fc.boolean(), async (side, isDone) => {
    for (const item of await side.cluster.queue('queue').pop({ wait: 0, visibility: '1h' })) {
      if (!isDone) continue
      await item.ack()
      side.items.splice(side.items.indexOf(Buffer.from(item.value).toString()), 1)
    }
  }),
  write('event', amount, async (side, count, fresh) => {
    for (const value of Array.from({ length: count }, fresh)) {
      await side.cluster.eventLog('log').append(value)
      side.events.push(value)
    }
  }),
  write('trim', fc.constant(null), async side => {
    const log = side.cluster.eventLog('short')
    await log.append('trimmed')
    await log.trim((await log.append('kept')).index)
    side.hasTrimmed = true
  }),
  write('configure', fc.constantFrom('on', 'off'), async (side, value) => {
    const config = side.cluster.config('project')
    const old = await config.get('flag')
    await (old === undefined ? config.create('flag', value) : config.update('flag', value, { expectedVersion: old.version }))
    side.configs.set('flag', value)
  }),
  write('add a job', fc.tuple(fc.constantFrom('report', 'clean-up'), fc.constantFrom('x', 'y')), async (side, [name, data]) => {
    await side.cluster.cron.add({ name, data, schedule: '@yearly', delivery: 'at-least-once' }, { ifExists: 'replace' })
    side.jobs.set(name, data)
  })
]
