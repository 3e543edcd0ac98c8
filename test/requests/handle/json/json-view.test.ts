import { EventEmitter } from 'node:events'
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest'
import { z } from 'zod'
import { pause } from '../../../../src/base/async/signals.js'
import { ConflictError, InvalidArgumentError, InvalidValueError, NotAuthorizedError, QuotaExceededError, TooLargeError, UnavailableError, UnknownOutcomeError } from '../../../../src/errors.js'
import { openSession } from '../../../../src/requests/handle/session.js'
import { job, led } from '../../../recipes/cron/support.js'
import { silentLog } from '../../../../src/base/log.js'
import type { Led } from '../../../recipes/cron/support.js'
import type { SimClient } from '../../../recipes/support/client.js'

let { world, leader: kv, scheduler } = {} as Led
let other: SimClient
beforeEach(() => {
  ({ world, leader: kv, scheduler } = led())
  other = world.client()
})
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const User = z.object({ name: z.string(), age: z.number().default(0) })
class Address { city = 'Oslo' }
class Order extends Address {
  readonly #secret = 1
  stops = [new Address()]
  note?: string
  secret (): number { return this.#secret }
}
class Computed { get total (): number { return Math.PI } }
const increment = (n = 0): number => n + 1

describe('keys of a JSON view', () => {
  it.each<[unknown]>([['hello'], [5], [null], [false], [''], [1e20], [0.1234567890123456], [{ a: [1, { '': '東京' }], id: '1234567890123456789' }]])('return %j as it was written', async value => {
    await world.run(kv.json().set('k', value))
    expect(await world.run(kv.json().get('k'))).toEqual(value)
    expect(await world.run(kv.getText('k'))).toBe(JSON.stringify(value))
    expect(await world.run(kv.json().get('missing'))).toBeUndefined()
  })

  const cycle: { self?: unknown } = {}
  cycle.self = cycle
  it.each<[string, unknown]>([
    ['it is undefined', undefined], ['it is NaN', NaN], ['it is a bigint', 1n], ['element 1 is undefined', { a: [1, undefined] }],
    ['element 1 is Infinity', { a: [1, Infinity] }], ['element 0 is undefined', new Array(1)], ['"at" is an instance of Date', { at: new Date(0) }],
    ['instance of Map', new Map([[1, 2]])], ['instance of Buffer', Buffer.of(1)], ['"toJSON" is a function', { toJSON: () => 1 }], ['circular', cycle],
    ['instance of Child', new class Child extends Computed {}()], ['instance of Tags', new class Tags extends Set {}()],
    ['instance of Money', new class Money { toJSON (): number { return 1 } }()], ['instance of Date', runInNewContext('new Date()')],
    ['instance of Address', Object.defineProperty(new Address(), 'hidden', { value: 1 })], ['instance of Object', Object.create({ a: 1 })],
    ['instance of Address', Object.defineProperty(new Address(), 'lazy', { enumerable: true, get: () => 1 })], ['instance of Error', new Error('no')],
    ['instance of Headers', new Headers()], ['instance of EventEmitter', new EventEmitter()], ['"city" is NaN', Object.assign(new Address(), { city: NaN })]
  ])('refuse a value that JSON would change: %s', async (message, value) => {
    const json = other.json()
    const writes = [json.set('k', value), json.batch([{ type: 'set', key: 'k', value }]), json.queue('q').push(value), json.publish('t', value), json.cron.add({ ...job(), data: value })]
    for (const result of await Promise.allSettled(writes)) {
      expect(result).toMatchObject({ reason: { name: 'InvalidValueError', message: expect.stringContaining(message) } })
    }
    expect(other.sent.size).toBe(0)
  })

  it('leave out a property whose value is undefined, in keys, items and jobs', async () => {
    const json = kv.json(z.object({ 'to': z.array(z.object({ name: z.string().optional() })), 'cc': z.string().default('nobody'), '': z.null().optional() }))
    const value = { 'to': [{ name: undefined }], 'cc': undefined, '': undefined }
    await world.run(Promise.all([
      json.set('a', value), json.batch([{ type: 'set', key: 'b', value }]), json.queue('q').push(value), json.queue('q').pushMany([{ value }]),
      json.cron.add({ ...job(), data: value })
    ]))
    expect(await world.run(json.update('c', () => value))).toStrictEqual({ to: [{}], cc: 'nobody' })
    const stored = [
      ...[...(await world.run(kv.scan())).rows, ...await world.run(kv.queue('q').peek())].map(({ value }) => value),
      (await world.run(kv.cron.get('j')))?.data
    ]
    expect(stored.map(bytes => new TextDecoder().decode(bytes))).toEqual(Array(6).fill('{"to":[{}],"cc":"nobody"}'))
    await expect(kv.json(User).set('k', { name: undefined as never })).rejects.toThrow('does not match the schema: name: ')
  })

  it('accept plain objects of another realm, and those without a prototype', async () => {
    await world.run(kv.json().set('k', [runInNewContext('({ a: [1] })'), Object.create(null)]))
    expect(await world.run(kv.getText('k'))).toBe('[{"a":[1]},{}]')
  })

  it.each<[string, string | Uint8Array]>([
    ['is not JSON', 'hello'], ['is not JSON', ''], ['is not JSON', Uint8Array.of(0x22, 0xe9, 0x22)], ['cannot be read exactly', '{"id":1234567890123456789}']
  ])('name the key whose value %s', async (problem, stored) => {
    await world.run(kv.set('k', stored))
    await expect(world.run(kv.json().get('k'))).rejects.toMatchObject({ name: 'InvalidValueError', message: expect.stringContaining(`The value of "k" ${problem}`) })
  })

  it('are written in the order of the calls', async () => {
    const propose = vi.spyOn(other, 'propose')
    await world.run(Promise.all([other.json(z.number()).set('k', 1), other.json().delete('k')]))
    expect(propose.mock.calls.map(([what]) => what)).toEqual(['set', 'delete'])
  })

  it('are scanned past an invalid value', async () => {
    const numbers = kv.json(z.number())
    await world.run(numbers.batch([{ type: 'set', key: 'a', value: 1 }, { type: 'set', key: 'c', value: 3 }, { type: 'delete', key: 'd' }]))
    await world.run(kv.set('b', '"two"'))
    const rows = await world.run((async () => {
      const found = []
      for await (const row of numbers.rows({ limit: 1 })) found.push(row)
      return found
    })())
    expect(rows.map(row => [row.key, row.error?.name ?? row.value])).toEqual([['a', 1], ['b', 'InvalidValueError'], ['c', 3]])
    expect(() => rows[1].value).toThrow(/^The value of "b" does not match the schema/)
    expect(inspect({ ...rows[1] })).toContain('InvalidValueError')
    const first = await world.run(numbers.scan({ limit: 2 }))
    expect((await world.run(numbers.scan({ after: first.next }))).rows).toMatchObject([{ key: 'c', value: 3, version: 1 }])
    expect((await world.run(numbers.read('a'))).row).toMatchObject({ key: 'a', keyBytes: Uint8Array.of(97), value: 1 })
  })
})

describe('a schema', () => {
  it('gives the types, and checks writes and reads', async () => {
    const users = kv.json(User)
    expectTypeOf(users.get).returns.resolves.toEqualTypeOf<{ name: string, age: number } | undefined>()
    expectTypeOf(users.set).parameter(1).toEqualTypeOf<{ name: string, age?: number | undefined }>()
    await world.run(users.set('ada', { name: 'Ada' }))
    expect(await world.run(users.get('ada'))).toEqual({ name: 'Ada', age: 0 })
    await expect(users.set('bob', { name: 7 as never })).rejects.toThrow(/^The value of "bob" does not match the schema: name: /)
    await world.run(kv.set('bob', '{}'))
    await expect(world.run(users.get('bob'))).rejects.toMatchObject({ name: 'InvalidValueError', cause: [{ path: ['name'] }] })
  })

  it('transforms a value only once', async () => {
    const doubled = kv.json(z.number().transform(n => 2 * n))
    expect(await world.run(doubled.update('k', () => 1))).toBe(2)
    expect(await world.run(doubled.get('k'))).toBe(2)
  })

  it('may be asynchronous, and checks the value as it was at the call', async () => {
    const lists = kv.json(z.array(z.number()).refine(async list => await Promise.resolve(list.length === 1)))
    const list = [1]
    const writing = lists.set('k', list)
    list.push(2)
    await world.run(writing)
    expect(await world.run(lists.get('k'))).toEqual([1])
    await expect(lists.set('k', list)).rejects.toThrow(InvalidValueError)
  })

  it('that throws gives an error that names the key', async () => {
    await expect(kv.json(z.string().transform(BigInt)).set('k', 'x')).rejects.toThrow(/^The value of "k" could not be checked/)
  })

  it.each([[null], [{}], ['User']])('must be a Standard Schema, not %j', schema => {
    expect(() => kv.json(schema as never)).toThrow(InvalidArgumentError)
  })
})

describe('update', () => {
  it('loses no change when 100 calls compete for a key that does not exist yet', async () => {
    const results = await world.run(Promise.all(Array.from({ length: 100 }, async () => await world.client().json<number>().update('n', increment))))
    expect(new Set(results).size).toBe(100)
    expect(await world.run(kv.json().get('n'))).toBe(100)
  })

  /** Starts updates of one key through one handle. Resolves with the most attempts that one of them has needed. */
  async function mostAttempts (count: number, callbackMs: (i: number) => number): Promise<number> {
    const attempts = Array.from({ length: count }, () => 0)
    await world.run(Promise.all(attempts.map(async (_, i) => await other.json<number>().update('n', async n => {
      attempts[i]++
      if (callbackMs(i) > 0) await pause(world.clock, callbackMs(i))
      return increment(n)
    }))))
    expect(await world.run(kv.json().get('n'))).toBe(count)
    return Math.max(...attempts)
  }

  it('lets the calls of one handle take turns', async () => { expect(await mostAttempts(1_000, () => 0)).toBe(1) })

  it.each([
    ['all take 400 ms', () => 400], ['all take 2 s', () => 2_000], ['every tenth takes 3 s', (i: number) => i % 10 === 0 ? 3_000 : 0]
  ])('needs one attempt with slow callbacks: %s', async (_, callbackMs) => {
    expect(await mostAttempts(40, callbackMs)).toBe(1)
  })

  /** Returns how long one quick update takes, in simulated ms. */
  async function quickUpdateMs (): Promise<number> {
    const startedAt = world.clock.now()
    await world.run(other.json<number>().update('n', increment))
    return world.clock.now() - startedAt
  }

  const reservations = async (): Promise<number> => (await world.run(kv.scan({ prefix: '\0reserved/' }))).rows.length

  /** Starts an update that loses its first attempt. `second` is its callback in the next one. */
  async function afterLoss (client: SimClient, second: (n: number | undefined) => number | Promise<number>): Promise<number> {
    let calls = 0
    return await client.json<number>().update('n', async n => ++calls === 1 ? (await kv.set('n', '10')).revision : await second(n))
  }

  it('waits only briefly for a process that has reserved the key and hangs', async () => {
    let hangs = false
    const stuck = afterLoss(world.client(), async () => await new Promise(() => { hangs = true }))
    await world.until(() => hangs)
    expect(await reservations()).toBe(1)
    expect(await quickUpdateMs()).toBeLessThan(1_000)
    expect(await reservations()).toBe(0)
    world.close()
    await expect(stuck).rejects.toThrow('closed')
  })

  it('frees the key if the callback throws', async () => {
    await expect(world.run(afterLoss(other, () => { throw new Error('sold out') }))).rejects.toThrow('sold out')
    await world.run(pause(world.clock, 100))
    expect(await reservations()).toBe(0)
  })

  it('goes on beside a reservation that never ends, and ignores it in the last attempt', async () => {
    await world.run(kv.set('\0reserved/n', ''))
    expect(await world.run(other.json<number>().update('n', increment, { maxAttempts: 1 }))).toBe(1)
    expect(await world.run(other.json<number>().update('n', increment))).toBe(2)
  })

  it.each([
    ['its name is too long', TooLargeError, 'compare'],
    ['the quota is full', QuotaExceededError, 'then'], ['its response is lost', UnknownOutcomeError, 'then']
  ] as const)('goes on without a reservation if %s', async (_, Refusal, list) => {
    const txn = other.txn.bind(other)
    vi.spyOn(other, 'txn').mockImplementation(async (given, options) => {
      if (given[list]?.some(part => 'key' in part && part.key instanceof Uint8Array && part.key[0] === 0)) throw new Refusal('no')
      return await txn(given, options)
    })
    expect(await world.run(afterLoss(other, increment))).toBe(11)
  })

  it('serves a callback that waits for the update of another key', async () => {
    const view = other.json<number>()
    const withOther = async (own: string, inner: string): Promise<number> => await view.update(own, async n => {
      if (n === undefined) await view.update(inner, increment)
      return increment(n)
    })
    await world.run(Promise.all([withOther('a', 'b'), withOther('b', 'a')]))
    expect(await world.run(view.get('a'))).toBeGreaterThan(0)
    const endless = view.update('n', async () => await view.update('n', increment), { maxAttempts: 5 })
    await expect(world.run(endless)).rejects.toThrow(ConflictError)
  })

  it('does not make each waiting call wait for a timeout of its own', async () => {
    const read = vi.spyOn(other, 'read').mockImplementation(async () => {
      await pause(world.clock, 10_000)
      throw new UnavailableError('no answer')
    })
    const startedAt = world.clock.now()
    const ends = await world.run(Promise.allSettled(Array.from({ length: 500 }, async () => await other.json().update('n', () => 1))))
    expect(new Set(ends.map(({ status }) => status))).toEqual(new Set(['rejected']))
    expect(world.clock.now() - startedAt).toBeLessThan(3 * 10_000)
    read.mockRestore()
    expect(await mostAttempts(3, () => 0)).toBe(1)
  })

  it('fails no other call if one is aborted, or its callback throws', async () => {
    const [view, stop] = [other.json<number>(), new AbortController()]
    const ends = Promise.allSettled([
      view.update('n', increment, { signal: stop.signal }), view.update('n', () => { throw new UnavailableError('own') }),
      view.update('n', increment, { signal: stop.signal }), view.update('n', increment)
    ])
    await world.until(() => other.sent.size > 0)
    stop.abort(new UnavailableError('enough'))
    expect((await world.run(ends)).map(({ status }) => status)).toEqual(['rejected', 'rejected', 'rejected', 'fulfilled'])
  })

  it('notices that the key was deleted and created anew', async () => {
    await world.run(kv.set('n', '1'))
    const updated = await world.run(kv.json<number>().update('n', async n => {
      if (n === 1) await other.delete('n').then(async () => await other.set('n', '10'))
      return increment(n)
    }))
    expect(updated).toBe(11)
  })

  it('keeps the lease of the key, or attaches the given one', async () => {
    const [first, second] = await world.run(Promise.all([kv.lease(), kv.lease()]))
    for (const [options, lease] of [[{ lease: first.id }, first], [undefined, first], [{ lease: second.id }, second]] as const) {
      await world.run(kv.json<number>().update('n', increment, options))
      expect((await world.run(kv.read('n'))).row?.lease).toBe(lease.id)
    }
  })

  it('begins again with a missing key if the lease ends in between', async () => {
    const lease = await world.run(kv.lease())
    await world.run(kv.set('n', '5', { lease: lease.id }))
    await world.run(kv.json<number>().update('n', async n => {
      await lease.revoke()
      return increment(n)
    }))
    expect((await world.run(kv.json().read('n'))).row).toMatchObject({ value: 1, lease: 0 })
  })

  it('does not repeat a write whose outcome is unknown', async () => {
    other.fate = () => 'unanswered'
    await expect(world.run(other.json<number>().update('n', increment))).rejects.toThrow(UnknownOutcomeError)
    expect(await world.run(kv.json().get('n'))).toBe(1)
  })

  it('learns the outcome of such a write in a session', async () => {
    const context = { clock: world.clock, requestMs: 10_000, random: () => 0.5, log: silentLog, signal: new AbortController().signal }
    const limits = { pollMs: 5_000, requestMs: 10_000, attemptMs: 3_000 }
    const session = await world.run(openSession({ handle: other, context: { ...context, newId: () => '1'.repeat(16) }, ...limits, propose: other.propose.bind(other) }))
    other.fate = what => what === 'txn' && other.sent.get('txn') === 1 ? 'unanswered' : 'done'
    expect(await world.run(session.json<number>().update('n', increment))).toBe(1)
    expect([other.sent.get('txn'), await world.run(kv.json().get('n'))]).toEqual([2, 1])
    await world.run(session.close())
  })

  it('gives up after maxAttempts', async () => {
    const change = vi.fn(async () => (await other.set('n', '0')).revision)
    await expect(world.run(kv.json().update('n', change, { maxAttempts: 3 }))).rejects.toThrow(ConflictError)
    expect(change).toHaveBeenCalledTimes(3)
  })

  it('can be aborted while the function runs', async () => {
    const stop = new AbortController()
    const never = async (): Promise<never> => await new Promise(() => { stop.abort(new Error('enough')) })
    await expect(world.run(kv.json().update('n', never, { signal: stop.signal }))).rejects.toThrow('enough')
  })

  it('writes nothing if the function throws or returns nothing, or if the stored value is invalid', async () => {
    await expect(world.run(other.json().update('n', () => { throw new Error('no') }))).rejects.toThrow('no')
    await expect(world.run(other.json().update('n', () => {}))).rejects.toThrow(/^The new value of "n" cannot be written as JSON: it is undefined/)
    await world.run(kv.set('n', 'five'))
    await expect(world.run(other.json().update('n', () => 1))).rejects.toThrow(InvalidValueError)
    expect((await world.run(kv.read('n'))).row).toMatchObject({ version: 1 })
    expect(await world.run(kv.getText('n'))).toBe('five')
  })
})

describe('a watch of a JSON view', () => {
  it('delivers an invalid value with its error, and goes on', async () => {
    const watch = await world.run(kv.json(z.number()).watch({ key: 'k' }))
    for (const value of ['1', 'oops', '3']) await world.run(other.set('k', value))
    await world.run(other.delete('k'))
    const events = [(await world.run(watch.next())).value, ...await world.run(watch.nextBatch())]
    expect(events.map(({ type, key, row }) => [type, key, row?.error?.name ?? row?.value]))
      .toEqual([['set', 'k', 1], ['set', 'k', 'InvalidValueError'], ['set', 'k', 3], ['delete', 'k', undefined]])
    const pending = watch.next()
    await watch.return?.()
    expect(await world.run(pending)).toMatchObject({ done: true })
  })

  it('keeps its order and its revision while a check is slow', async () => {
    const slow = Promise.withResolvers<boolean>()
    const check = vi.fn(async (n: number) => n === 1 ? await slow.promise : true)
    const watch = await world.run(kv.json(z.number().refine(check)).watch({ key: 'k' }))
    const { revision } = await world.run(other.set('k', '1'))
    await world.run(other.set('k', '2'))
    const seen: unknown[] = []
    const both = Promise.all([watch.next(), watch.next()].map(async next => seen.push((await next).value.row.value)))
    await world.until(() => check.mock.calls.length > 0)
    expect(watch.revision).toBe(revision)
    slow.resolve(true)
    await world.run(both)
    expect(seen).toEqual([1, 2])
  })
})

describe('a queue of a JSON view', () => {
  it('hands out parsed items, and invalid ones that can be acknowledged', async () => {
    const queue = kv.json(User).queue('q')
    await world.run(queue.push({ name: 'Ada' }, { id: 'a' }))
    const { sequence } = await world.run(kv.queue('q').push('oops'))
    expect((await world.run(queue.peek()))[0]).toMatchObject({ id: 'a', value: { name: 'Ada', age: 0 } })
    const [good, bad] = await world.run(queue.pop({ limit: 2 }))
    expect([good.value.name, good.attempts, good.signal.aborted]).toEqual(['Ada', 1, false])
    expect(() => bad.value).toThrow(`Item ${sequence} of queue q is not JSON`)
    await world.run(Promise.all([good.ack(), bad.ack()]))
    expect(await world.run(queue.counts())).toMatchObject({ ready: 0, taken: 0, dead: 0 })
  })

  it('pushes many items only if all are valid, and lists them with their details', async () => {
    const queue = other.json(z.number()).queue('q')
    await expect(queue.pushMany([{ value: 1 }, { value: 'two' as never }])).rejects.toThrow('The item at index 1 for queue q does not match')
    await expect(queue.pushMany([1 as never])).rejects.toThrow('must be an object such as { value }')
    await expect(queue.pushMany([{ fruit: 'pears' } as never])).rejects.toThrow('missing field `value` of the item at index 0')
    expect(other.sent.size).toBe(0)
    await world.run(queue.pushMany([{ value: 1, priority: 2 }, { value: 2, delay: '1h' }]))
    expect(await world.run(queue.list('ready'))).toMatchObject([{ value: 1, priority: 2, errors: [] }])
    expect(await world.run(queue.list('delayed'))).toMatchObject([{ value: 2, state: 'delayed' }])
  })

  it('passes parsed items to onError, and lets a transaction acknowledge them', async () => {
    const queue = kv.json(z.number()).queue('q')
    await world.run(queue.push(7))
    const stop = new AbortController()
    const failed: number[] = []
    await world.run(queue.consume(async item => {
      if (item.errors.length === 0) throw new Error('not yet')
      await kv.txn({ then: [{ type: 'set', key: 'result', value: `${item.value} after ${item.errors[0].message}` }, { type: 'ack', item }] })
      stop.abort()
    }, { retry: {}, onError: (_error, { value }) => failed.push(value), signal: stop.signal }))
    expect(failed).toEqual([7])
    expect(await world.run(kv.getText('result'))).toMatch(/^7 after .*not yet/)
    expect(await world.run(queue.counts())).toEqual({ ready: 0, delayed: 0, taken: 0, dead: 0, paused: false })
  })

  it('takes instances of data classes as values, progress and results', async () => {
    const [queue, stop] = [kv.json<Order>().queue<Order>('q'), new AbortController()]
    const plain = { city: 'Oslo', stops: [{ city: 'Oslo' }] }
    await world.run(queue.configure({ keep: { count: 1 } }))
    await world.run(queue.push(new Order()))
    const [item] = await world.run(queue.pop())
    item.progress(new Order())
    await world.advance(100)
    expect([item.value, (await world.run(queue.get(1)))?.progress]).toStrictEqual([plain, plain])
    await world.run(item.release())
    await world.run(queue.consume(() => { stop.abort(); return new Order() }, { signal: stop.signal }))
    expect(await world.run(queue.result(1))).toStrictEqual(plain)
    expectTypeOf(kv.json<Omit<Order, 'secret'>>().queue('q').push).toBeCallableWith(new Order())
  })

  it.each([{}, { backoff: 0 }, { retry: { delay: 0 } }])('stores and reports why an item is invalid, and leaves it to a newer worker: %j', async options => {
    await world.run(kv.json().queue('q').pushMany([{ value: 'one', key: 'k' }, { value: 2, key: 'k' }, { value: 3 }]))
    const [old, newer, onError, seen] = [new AbortController(), new AbortController(), vi.fn(), [] as unknown[]]
    const working = other.json(z.number()).queue('q').consume(({ value }) => seen.push(value), { ...options, onError, signal: old.signal })
    await world.advance(20_000)
    old.abort()
    await world.run(working)
    const failure = { expired: false, message: expect.stringMatching(/^Item 1 of queue q does not match the schema: .*expected number/) }
    expect(await world.run(kv.queue('q').get(1))).toMatchObject({ state: 'delayed', errors: [failure, failure, failure] })
    expect(onError.mock.calls.map(([error, item]) => [error.name, item.attempts])).toEqual([1, 2, 3].map(attempt => ['InvalidValueError', attempt]))
    await world.run(kv.json().queue('q').consume(({ value }) => { if (seen.push(value) === 3) newer.abort() }, { signal: newer.signal }))
    expect(seen).toEqual([3, 'one', 2])
  })

  it.each([undefined, 5_000])('loses no attempt to the slow or hanging schema check of a neighbour, with timeout %s', async timeout => {
    const schema = z.number().refine(async ms => await new Promise(resolve => { world.clock.setTimer(ms, () => { resolve(true) }) }))
    await world.run(kv.json().queue('q').pushMany([1e9, 3_000, 1, 2].map(value => ({ value }))))
    const [stop, onError, seen] = [new AbortController(), vi.fn(), [] as unknown[]]
    const options = { concurrency: 3, visibility: 1_500, timeout, onError, signal: stop.signal }
    const working = other.json(schema).queue('q').consume(({ value, attempts }) => seen.push([value, attempts]), options)
    await world.advance(6_000)
    stop.abort()
    await world.run(working)
    expect(seen).toEqual([[1, 1], [2, 1], [3_000, 1]])
    expect(onError.mock.calls.map(([, item]) => item.error.message))
      .toEqual(timeout === undefined ? [] : ['The schema check of item 1 of queue q took more than 5000 ms'])
  })

  it('goes on after an invalid item whose failure the group refuses', async () => {
    for (const value of ['oops', '2']) await world.run(kv.queue('q').push(value))
    other.fate = what => {
      if (what === 'queue-fail') throw new NotAuthorizedError('no role')
      return 'done'
    }
    const stop = new AbortController()
    await world.run(other.json().queue('q').consume(() => { stop.abort() }, { signal: stop.signal }))
    expect(await world.run(kv.queue('q').counts())).toMatchObject({ ready: 0, taken: 1, dead: 0 })
  })

  it.each([[2, 1], [0, 0]])('is not held up by an invalid item, with maxAttempts %d', async (maxAttempts, dead) => {
    const queue = other.json(z.number()).queue('q')
    await world.run(queue.configure({ maxAttempts }))
    for (const value of ['"one"', '2', '3']) await world.run(kv.queue('q').push(value))
    const stop = new AbortController()
    const seen: number[] = []
    const consuming = queue.consume(({ value }) => seen.push(value), { visibility: 5_000, signal: stop.signal })
    await world.advance(900)
    expect(seen).toEqual([2, 3])
    await world.advance(20_000)
    stop.abort()
    await world.run(consuming)
    expect(seen).toEqual([2, 3])
    expect(other.sent.get('queue-take')).toBeLessThan(20)
    expect((await world.run(queue.deadLetters.list())).map(({ error }) => error?.name)).toEqual(Array(dead).fill('InvalidValueError'))
  })
})

describe('jobs of a JSON view', () => {
  it('pass parsed data to the handler, and fail a run whose data is invalid', async () => {
    const { cron } = kv.json(User)
    expect((await world.run(cron.add({ ...job(), data: { name: 'Ada' } }))).data).toEqual({ name: 'Ada', age: 0 })
    expect((await world.run(cron.update('j', { history: 5 }))).data.name).toBe('Ada')
    expect((await world.run(cron.update('j', { data: { name: 'Bob' } }))).data.name).toBe('Bob')
    const seen: string[] = []
    await world.run(cron.run('j', ({ data }) => seen.push(data.name)))
    await world.until(() => seen.length === 1)
    await world.run(kv.cron.update('j', { data: 'oops' }))
    await world.advance(11_000)
    expect(seen).toEqual(['Bob'])
    expect((await world.run(cron.history('j')))[0]).toMatchObject({ state: 'failed', error: expect.stringContaining('The data of job "j" is not JSON') })
    expect((await world.run(cron.list()))[0].error).toBeInstanceOf(InvalidValueError)
  })
})
