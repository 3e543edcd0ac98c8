/** Sends values whose schemas are drawn through queues, topics and jobs. */
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { someOf, step } from '../support/steps.js'
import { kinds, route, routes, seeds, show } from './ledger.js'
import type { Ledger } from './ledger.js'
import type { Value } from './shapes.js'

const results = fc.jsonValue({ maxDepth: 2 }).map(value => JSON.parse(JSON.stringify(value)) as unknown)

const queue = step('queue', fc.record({
  kind: kinds,
  seed: seeds,
  push: fc.constantFrom('push', 'pushMany', 'txn'),
  item: someOf({ id: fc.constant('i'), pendingId: fc.constant('p'), key: fc.constant('k'), priority: fc.nat(3) }),
  time: fc.constantFrom({}, { delay: 0 }, { at: new Date(1e12) }),
  end: fc.constantFrom('ack', 'taken.ack', 'txn', 'consume', 'fail'),
  take: someOf({ visibility: fc.constant(60_000), wait: fc.constant(100), limit: fc.constant(5), worker: fc.constant('w') }),
  work: someOf({
    concurrency: fc.constant(2), visibility: fc.constant(60_000), timeout: fc.constant(60_000), worker: fc.constant('w'),
    retry: fc.constant({ delay: 10, maxDelay: 100, jitter: 0 })
  }),
  page: someOf({ limit: fc.constant(5), after: fc.constant(0) }),
  result: results,
  sent: routes
}), async (ledger: Ledger, world, { kind, seed, push, item, time, end, take, work, page, result, sent }) => {
  const { input: value, ...written } = ledger.draw(kind, seed)
  const [view, name, options] = [ledger.view(kind), ledger.newName(), route(world, sent)]
  const [items, write] = [view.queue(name), { signal: options.signal, forward: options.forward }]
  await items.configure({ keep: { count: 5 } })
  await ledger.accepted<unknown>(push, push === 'push'
    ? items.push(value, { ...item, ...time, ...write })
    : push === 'pushMany'
      ? items.pushMany([{ value, ...item, ...time }], write)
      : world.handle().json().txn({ then: [{ type: 'push', queue: items, value, ...item, ...time }] }, options))
  const [{ sequence, value: bytes }] = await world.handle().queue(name).peek()
  ledger.checkBytes(push, written, bytes)
  ledger.checkRead('peek', written, (await items.peek())[0].value)
  ledger.checkRead('list', written, (await items.list('ready', page))[0].value)

  if (end === 'consume') {
    const stop = new AbortController()
    await items.consume(({ value }) => {
      ledger.checkRead('consume', written, value)
      stop.abort()
      return result
    }, { ...work, ...work.retry === undefined ? { backoff: 10 } : {}, onError: error => { stop.abort(error) }, signal: stop.signal })
  } else {
    const [taken] = await items.pop(take)
    ledger.checkRead('pop', written, taken.value)
    if (end === 'fail') {
      await taken.fail(new Error('no'), { final: true })
      return ledger.checkRead('a dead letter', written, (await items.deadLetters.list(page))[0].value)
    }
    if (end === 'ack') await taken.ack({ result })
    else if (end === 'txn') await view.txn({ then: [{ type: 'ack', item: taken, result }] })
    else await items.taken.ack(taken.token, [sequence], { result })
  }
  const found = [await items.get(sequence, { wait: 1_000 }), ...await items.finished.list({ newest: true, before: sequence + 1e6 })]
  for (const status of found) ledger.checkRead('a finished item', written, status?.value)
  const given = [...found.map(status => status?.result), await items.result(sequence)]
  world.check('same value', isDeepStrictEqual(given, [result, result, result]), () => `the result ${show(result)} is read as ${show(given)}`)
})

const topic = step('topic', fc.record({ kind: kinds, seed: seeds }), async (ledger: Ledger, world, { kind, seed }) => {
  const { input, ...written } = ledger.draw(kind, seed)
  const [view, name] = [ledger.view(kind), ledger.newName()]
  await using parsed = await view.subscribe(name)
  await using bytes = await world.handle().subscribe(name)
  await ledger.accepted('publish', view.publish(name, input))
  ledger.checkRead('subscribe', written, (await parsed.next()).value.data)
  ledger.checkBytes('publish', written, (await bytes.next()).value.data)
})

const job = step('job', fc.record({
  kind: kinds,
  seeds: fc.tuple(seeds, seeds),
  schedule: fc.constantFrom('0 0 1 1 *', { every: '30d' as const }),
  rules: someOf({
    missed: fc.constant('once' as const), grace: fc.constant(60_000), overlap: fc.constant('queue' as const), history: fc.constant(3),
    retries: fc.constant({ max: 1, backoff: 1_000, maxBackoff: 2_000 }), maxExpiries: fc.constant(2), timeout: fc.constant(60_000),
    paused: fc.constant(false), timeZone: fc.constant('UTC')
  }),
  ifExists: fc.constantFrom('replace' as const, 'keep' as const, undefined),
  worker: someOf({ concurrency: fc.constant(2), ttl: fc.constant(20_000) })
}), async (ledger: Ledger, world, { kind, seeds: [first, second], schedule, rules: { timeZone, ...rules }, ifExists, worker }) => {
  const [{ cron }, name] = [ledger.view(kind), ledger.newName()]
  const [old, written] = [ledger.draw(kind, first), ledger.draw(kind, second)]
  const zone = typeof schedule === 'string' ? { timeZone } : {}
  const added = await ledger.accepted('cron.add', cron.add({ name, schedule, delivery: 'at-least-once', data: old.input, ...rules, ...zone }, { ifExists }))
  ledger.checkRead('cron.add', old, added.data)
  const changed = await ledger.accepted('cron.update', cron.update(name, { data: written.input }, { version: added.version }))
  ledger.checkBytes('cron.update', written, (await world.handle().cron.get(name))?.data)
  const listed = (await cron.list()).find(each => each.name === name)
  for (const found of [changed, listed, await cron.get(name), await cron.pause(name), await cron.resume(name), await cron.rewind(name)]) {
    ledger.checkRead('a job', written, found?.data)
  }
  const ran = Promise.withResolvers<Value>()
  const running = await cron.run(name, ({ data }) => { ran.resolve(data) }, worker)
  await cron.trigger(name)
  ledger.checkRead('a run', written, await ran.promise)
  await running.close()
  await cron.remove(name)
})

export const recipeSteps = [queue, queue, topic, job]
