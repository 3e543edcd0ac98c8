import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest'
import { z } from 'zod'
import { InvalidArgumentError, LockLostError } from '../../../../src/errors.js'
import { World } from '../../../recipes/support/world.js'
import type { JsonTxnOperation } from '../../../../src/recipes/json-types.js'
import type { SimClient } from '../../../recipes/support/client.js'

let world: World
let kv: SimClient
beforeEach(() => {
  world = new World()
  kv = world.client()
})
afterEach(() => { world.close() })

const Order = z.object({ fruit: z.string(), count: z.number().default(1) })
const Mail = z.object({ order: z.number() })

describe('a transaction of a JSON view', () => {
  it('writes, compares and reads typed values', async () => {
    const orders = kv.json(Order)
    const value = { fruit: 'apples' }
    await world.run(orders.txn({ then: [{ type: 'set', key: 'o/1', value }, { type: 'append', prefix: 'log/', value }, { type: 'increment', key: 'n' }] }))
    const { succeeded, results: [got, missing, scanned] } = await world.run(orders.txn({
      compare: [{ key: 'o/1', value }, { key: 'n', exists: true }],
      then: [{ type: 'get', key: 'o/1' }, { type: 'get', key: 'o/2' }, { type: 'scan', prefix: 'log/' }]
    }))
    expect([succeeded, got, missing, scanned]).toMatchObject([
      true, { row: { key: 'o/1', value: { fruit: 'apples', count: 1 } } }, { row: undefined }, { rows: [{ value: { count: 1 } }], more: false }
    ])
    if (got.type === 'get') expectTypeOf(got.row?.value).toEqualTypeOf<{ fruit: string, count: number } | undefined>()
    const built: Array<JsonTxnOperation<{ fruit: string }>> = [{ type: 'set', key: 'o/1', value: { fruit: 'figs' } }]
    await world.run(orders.txn({ compare: [{ key: 'o/1', value: { fruit: 'pears' } }], else: built }))
    expect(await world.run(kv.getText('o/1'))).toBe('{"fruit":"figs","count":1}')
  })

  it('reports its commit although it has read an invalid value', async () => {
    await world.run(kv.set('bad', 'oops'))
    const { results } = await world.run(kv.json<number>().txn({ then: [{ type: 'get', key: 'bad' }, { type: 'set', key: 'k', value: 1 }] }))
    expect(results).toMatchObject([{ row: { error: { name: 'InvalidValueError' } } }, { type: 'set' }])
  })

  it('pushes with the schema of the queue, or with its own if it has only a name', async () => {
    const [orders, mail] = [kv.json(Order), kv.json(Mail).queue('mail')]
    const { results } = await world.run(orders.txn({
      then: [
        { type: 'push', queue: mail, value: { order: 17 }, id: 'm', priority: 3 },
        { type: 'push', queue: mail, value: { order: 18 }, id: 'm' },
        { type: 'push', queue: 'orders', value: { fruit: 'figs' }, delay: '1h' }
      ]
    }))
    expect(results).toMatchObject([{ fresh: true }, { fresh: false }, { fresh: true }])
    expect(await world.run(mail.list('ready'))).toMatchObject([{ value: { order: 17 }, priority: 3 }])
    expect(await world.run(orders.queue('orders').list('delayed'))).toMatchObject([{ value: { fruit: 'figs' } }])
    // @ts-expect-error an order is no mail
    await expect(orders.txn({ then: [{ type: 'get', key: 'k' }, { type: 'push', queue: mail, value: { fruit: 'figs' } }] }))
      .rejects.toThrow('The item for queue mail in operation 1 of then does not match the schema')
    // @ts-expect-error a mail is no order
    await expect(orders.txn({ else: [{ type: 'push', queue: 'mail', value: { order: 1 } }] })).rejects.toThrow('operation 0 of else does not match')
  })

  it('passes the key and the pending id of a push on', async () => {
    const mail = kv.json(Mail).queue('mail')
    const push = { type: 'push', queue: mail, value: { order: 1 }, key: 'ada' } as const
    const { results } = await world.run(kv.json().txn({ then: [{ ...push, pendingId: 'p' }, { ...push, pendingId: 'p' }, push] }))
    expect(results).toMatchObject([{ fresh: true }, { fresh: false }, { fresh: true }])
    expect(await world.run(mail.pop({ limit: 2 }))).toHaveLength(1)
  })

  it('acknowledges an item once, so that its consumer sends nothing more', async () => {
    const json = kv.json<number>()
    await world.run(json.queue('q').push(7))
    const stop = new AbortController()
    let again = async (): Promise<unknown> => await Promise.resolve()
    await world.run(json.queue('q').consume(async item => {
      again = async () => await json.txn({ then: [{ type: 'set', key: 'k', value: 0 }, { type: 'ack', item }] })
      await json.txn({ then: [{ type: 'set', key: 'k', value: 2 * item.value }, { type: 'ack', item }] })
      stop.abort()
    }, { signal: stop.signal }))
    expect(kv.sent.has('queue-ack')).toBe(false)
    await expect(world.run(again())).rejects.toThrow(LockLostError)
    expect(await world.run(json.get('k'))).toBe(14)
  })

  it('waits for an asynchronous schema, and sends the operations as they were at the call', async () => {
    const even = kv.json(z.number().refine(async n => await Promise.resolve(n % 2 === 0)))
    const odd = { type: 'set', key: 'k', value: 1 } as const
    await expect(even.txn({ then: [odd], else: [{ ...odd, value: NaN }] })).rejects.toMatchObject({ name: 'InvalidValueError' })
    expect(kv.sent.size).toBe(0)
    const get = { type: 'get' as const, key: Buffer.from('k') }
    const running = even.txn({ then: [{ ...odd, value: 2 }, get] })
    get.key.fill(0x78)
    expect((await world.run(running)).results[1]).toMatchObject({ row: { key: 'k', value: 2 } })
  })

  it('is sent in the order of the calls, as a batch is', async () => {
    const propose = vi.spyOn(kv, 'propose')
    const json = kv.json(z.number())
    const set = { type: 'set', key: 'k', value: 1 } as const
    await world.run(Promise.all([json.txn({ then: [set] }), json.batch([set]), json.delete('k')]))
    expect(propose.mock.calls.map(([what]) => what)).toEqual(['txn', 'batch', 'delete'])
  })

  it('refuses a queue of another namespace', async () => {
    const queue = Object.assign(world.client(), { namespace: '/raft/other' }).json().queue('q')
    await expect(kv.json().txn({ then: [{ type: 'push', queue, value: 1 }] })).rejects.toThrow('belongs to /raft/other')
  })

  it.each<[string, unknown]>([
    ['a transaction must be an object', undefined], ['Unknown option "than"', { than: [] }], ['then of a transaction must be an array', { then: 1 }],
    ['operation 0 of else must be an object', { else: [null] }], ['must be of type', { then: [{ type: 'put' }] }],
    ['keysOnly', { then: [{ type: 'scan', keysOnly: true }] }], ['a name or a queue', { then: [{ type: 'push', queue: {}, value: 1 }] }],
    ['Unknown option "dely"', { then: [{ type: 'push', queue: 'q', value: 1, dely: 1 }] }], ['compares nothing', { compare: [{ key: 'k', value: undefined }] }]
  ])('refuses wrong input: %s', async (message, txn) => {
    await expect(kv.json().txn(txn as never)).rejects.toMatchObject({ name: InvalidArgumentError.name, message: expect.stringContaining(message) })
    expect(kv.sent.size).toBe(0)
  })
})
