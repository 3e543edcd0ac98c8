import { describe, expect, it } from 'vitest'
import { TooLargeError } from '../../../src/errors.js'
import { World } from '../../recipes/support/world.js'
import type { SimClient } from '../../recipes/support/client.js'

describe.each<[string, (client: SimClient, items: never[]) => Promise<unknown>, object]>([
  ['pushMany', async (client, items) => await client.queue('q').pushMany(items), {}],
  ['pushMany of the JSON view', async (client, items) => await client.json().queue('q').pushMany(items), {}],
  ['batch', async (client, items) => await client.batch(items), { type: 'set', key: 'k' }],
  ['batch of the JSON view', async (client, items) => await client.json().batch(items), { type: 'set', key: 'k' }],
  ['txn', async (client, items) => await client.txn({ then: items }), { type: 'set', key: 'k' }],
  ['batch of a configuration', async (client, items) => await client.config('c').batch(items), { type: 'set', key: 'k' }]
])('%s', (_, call, fields) => {
  it('refuses two million items before it looks at one', async () => {
    const items = Object.defineProperty(Object.assign([], { length: 2_000_000 }), 0, { get: () => expect.fail('an item was read') })
    await expect(call(new World().client(), items)).rejects.toThrow(TooLargeError)
  })

  it('refuses 10 GB of values before it encodes them', async () => {
    const item = { ...fields, value: 'x'.repeat(1 << 20) }
    await expect(call(new World().client(), Array.from({ length: 10_000 }, () => item as never))).rejects.toThrow(TooLargeError)
  })
})
