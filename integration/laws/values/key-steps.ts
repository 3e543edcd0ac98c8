/** Writes, changes and reads keys whose schemas are drawn. */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { change, settled, unknownOf } from './changes.js'
import { kinds, route, routes, seeds, show } from './ledger.js'
import { Dice } from './shapes.js'
import type { Ledger, Written } from './ledger.js'
import type { Value } from './shapes.js'
import type { JsonRow, ReadOptions } from '../../../src/index.js'
import type { World } from '../support/world.js'

/** Longer than any run. */
const lifetimes = fc.constantFrom({}, {}, { ttl: '30d' as const }, { lease: 0 })
const reads = fc.constantFrom<ReadOptions>({}, { consistency: 'lease' }, { consistency: 'bounded', maxAge: 0 }, { consistency: 'stale', barrier: true })

const WRITES = ['set', 'batch', 'txn', 'append', 'update', 'another program', 'another program', 'another program'] as const

const write = step('write', fc.record({
  kind: kinds, seed: seeds, how: fc.constantFrom(...WRITES), lifetime: lifetimes, sent: routes, changes: fc.array(fc.tuple(seeds, fc.boolean()), { maxLength: 8, size: 'max' })
}), async (ledger: Ledger, world, { kind, seed, how, lifetime, sent, changes }) => {
  const { input: value, ...written } = ledger.draw(kind, seed, how === 'another program')
  const [view, options] = [ledger.view(kind), route(world, sent)]
  let key = `v/${ledger.newName()}`
  const calls = {
    'set': async () => await view.set(key, value, { ...options, ...lifetime, version: 0 }),
    'batch': async () => await view.batch([{ type: 'delete', key }, { type: 'set', key, value, ...lifetime }], options),
    'txn': async () => await view.txn({
      compare: [{ key, createRevision: { above: 0 }, version: { not: 0 } }], else: [{ type: 'set', key, value, keepTtl: true }]
    }, options),
    'append': async () => {
      const { results: [result] } = await view.txn({
        compare: [{ key, exists: false, modRevision: { is: 0 }, counter: { below: 1 } }], then: [{ type: 'append', prefix: `${key}/`, value }]
      }, options)
      key = new TextDecoder().decode((result as { key: Uint8Array }).key)
    },
    'update': async () => { ledger.checkRead('update', written, await view.update(key, () => value, { ...options, maxAttempts: 1 })) },
    'another program': async () => await world.handle().json().set(key, value)
  }
  await ledger.accepted<unknown>(how, calls[how]())
  if (how !== 'another program') ledger.checkBytes(how, written, await world.handle().get(key))
  ledger.checkRead('get', written, await view.get(key))
  ledger.keys.set(key, written)
  for (const [changeSeed, isInPlace] of changes) if (world.violations.length === 0) await update(ledger, world, key, changeSeed, isInPlace)
})

async function update (ledger: Ledger, world: World, key: string, seed: number, isInPlace: boolean): Promise<void> {
  const written = ledger.keys.get(key) as Written
  const [{ shape }, view, plain] = [written.kind, ledger.view(written.kind), world.handle().json<Value>()]
  const before = await plain.get(key)
  // The same change of the stored JSON shows where the unknown fields would be if the schema had passed them through.
  const notes = { mayRefuse: false, mustRefuse: false }
  const passedThrough = change(shape, structuredClone(before), new Dice(seed), isInPlace, notes)
  let returned: Value
  const what = (): string => `the update of ${show(before)} to ${show(returned)}`
  try {
    const result = await view.update(key, value => returned = change(shape, value, new Dice(seed), isInPlace, { ...notes }))
    written.expected = settled(shape, returned, ledger.due)
    ledger.checkRead('the result of update', written, result)
    const after = await plain.get(key)
    const isKept = isDeepStrictEqual(unknownOf(shape, after), unknownOf(shape, passedThrough))
    world.check('same value', isKept && !notes.mustRefuse, () => `${what()} has stored ${show(after)}`)
  } catch (error) {
    if (!(error instanceof world.raftmesh.InvalidValueError)) throw error
    world.check('same value', notes.mayRefuse || notes.mustRefuse, () => `${what()} is refused: ${error.message}`)
    world.check('same value', isDeepStrictEqual(await plain.get(key), before), () => `${what()} is refused, and has written`)
  }
  ledger.checkRead('get after update', written, await view.get(key))
}

const READS = ['read', 'scan', 'rows', 'txn', 'mirror', 'watch'] as const

const read = step('read', fc.record({
  which: fc.nat(), how: fc.constantFrom(...READS), fresh: reads, sent: routes, page: someOf({ limit: fc.constantFrom(1, 50), reverse: fc.boolean(), ttls: fc.boolean() })
}), async (ledger: Ledger, world, { which, how, fresh, sent, page }) => {
  const [key, written] = [...ledger.keys][which % ledger.keys.size]
  const [view, { signal, peer }] = [ledger.view(written.kind), route(world, sent)]
  const options = { ...fresh, signal, peer }
  const calls: Record<typeof how, () => Promise<unknown>> = {
    read: async () => (await view.read(key, options)).row?.value,
    scan: async () => (await view.scan({ ...options, ...page, key })).rows[0].value,
    rows: async () => (await Array.fromAsync(view.rows({ ...options, ...page, from: key, to: `${key}\0` })))[0].value,
    txn: async () => {
      const { results: [got, found] } = await view.txn({ then: [{ type: 'get', key }, { type: 'scan', key, limit: 1 }] })
      ledger.checkRead('a scan of txn', written, (found as { rows: ReadonlyArray<JsonRow<Value>> }).rows[0].value)
      return (got as { row: JsonRow<Value> }).row.value
    },
    mirror: async () => {
      await using mirror = await view.mirror({ prefix: key, signal })
      return mirror.get(key)
    },
    watch: async () => {
      await using watch = await view.watch({ key, revision: (await world.handle().read(key)).row?.modRevision, signal })
      return (which % 2 === 0 ? (await watch.nextBatch())[0] : (await watch.next()).value).row?.value
    }
  }
  ledger.checkRead(how, written, await calls[how]())
}, ledger => ledger.keys.size > 0)

/** Every way to list keys gives all valid values, whatever else is between them. */
const list = step('list', fc.record({
  stored: fc.array(fc.constantFrom('true', 'false', 'true', 'false', 'yes', '', '1e999'), { minLength: 1, maxLength: 30 }),
  limit: fc.constantFrom(1, 7, undefined),
  kept: someOf({ maxBytes: fc.constant(1 << 20), confirmEvery: fc.constantFrom(100, 5_000), consistency: fc.constant('linearizable' as const) })
}), async (ledger: Ledger, world, { stored, limit, kept }) => {
  const [prefix, view] = [`${ledger.newName()}/`, world.handle().json<boolean>()]
  const all = stored.map((value, i) => ({ type: 'set' as const, key: `${prefix}${100 + i}`, value }))
  await world.handle().batch(all)
  const valid = all.filter(({ value }) => /^(true|false)$/.test(value)).map(({ key, value }) => [key, value === 'true'])
  const check = (where: string, give: () => unknown, expected: unknown): void => {
    let given: unknown
    try {
      given = give()
    } catch (error) {
      given = error
    }
    world.check('whole', isDeepStrictEqual(given, expected), () => `${where} gives ${String(given)} for ${show(stored)}`)
  }
  const paged: Array<JsonRow<boolean>> = []
  for (let page = await view.scan({ prefix, limit }); ; page = await view.scan({ prefix, limit, after: page.next })) {
    paged.push(...page.rows)
    if (page.next === undefined) break
  }
  for (const rows of [paged, await Array.fromAsync(view.rows({ prefix, limit }))]) {
    check('a list of rows', () => rows.filter(({ error }) => error === undefined).map(({ key, value }) => [key, value]), valid)
    check('the number of rows', () => rows.length, all.length)
  }
  const mirror = await view.mirror({ prefix, ...kept })
  check('a loop over a mirror', () => [[...mirror], [...mirror.entries()], [...mirror.values()]], [valid, valid, valid.map(([, value]) => value)])
  check('the keys of a mirror', () => [...mirror.keys().filter(key => mirror.has(key))], all.map(({ key }) => key))
  await mirror.close()
})

export const keySteps = [...often(8, write), ...often(3, read), list]
