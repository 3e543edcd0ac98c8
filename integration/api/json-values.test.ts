import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { testMesh } from '../../src/testing/index.js'
import type { TestMesh } from '../../src/testing/index.js'

const HOUR = 3_600_000
let mesh: TestMesh
beforeAll(async () => { mesh = await testMesh({ nodes: 1 }) })
afterAll(async () => { await mesh[Symbol.asyncDispose]() })

describe('a JSON view', () => {
  it('keeps the expiry of a key in an update', async () => {
    const client = await mesh.client()
    const ttl = async (): Promise<number | undefined> => (await client.scan({ key: 'k', ttls: true })).rows[0].ttl
    const txn = vi.spyOn(client, 'txn')
    await client.set('k', '1', { ttl: HOUR })
    await client.json().update('k', () => 2)
    expect(await ttl()).toBeLessThanOrEqual(HOUR + 2)
    await client.json().update('k', () => 3, { ttl: 3 * HOUR })
    expect(await ttl()).toBeGreaterThan(2 * HOUR)
    await client.set('k', '4')
    await client.json().update('k', () => 5)
    expect([await client.getText('k'), await ttl(), txn.mock.calls.length]).toEqual(['5', undefined, 3])
  })

  it('publishes no field that its schema drops', async () => {
    const client = await mesh.client()
    await using messages = await client.subscribe('t')
    const user = { name: 'a', password: 'secret' }
    await client.json(z.object({ name: z.string() })).publish('t', user)
    expect(Buffer.from((await messages.next()).value.data).toString()).toBe('{"name":"a"}')
  })
})
