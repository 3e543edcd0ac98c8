/** A node that reaches nobody, because the other voters have stopped. */
import { join } from 'node:path'
import { describe, it, vi } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { runCli } from '../support/cli-process.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

const SHOP = '/raft/shop'
const PAIR = { bootstrap: { mode: 'expect', expect: 2 }, timeouts: { request: 60_000 } } as const

const errorOf = async (call: Promise<unknown>): Promise<unknown> => await call.then(() => 'done', (error: unknown) => error)

describe.each(KINDS)('with %s', kind => {
  it('a member that is cut off refuses aborted writes, and gives up its waits for locks', async ({ expect }) => {
    await using nodes = await Nodes.create()
    const logger = keepingWarnings([])
    const [a, b] = [await nodes.add(kind, 'a', { logger }), await nodes.add('createNode', 'b', { logger })]
    const [shop] = await Promise.all([a.join(SHOP, PAIR), b.join(SHOP, PAIR)])
    await shop.set('first', '1')
    const http = await nodes.mount(a)
    const address = b.addresses()[0].toString().replace(/\/p2p\/.*/, '')
    await b.stop()
    await vi.waitFor(() => { expect(shop.stats().cutOff).toBe(true) }, WAIT)

    const signals = [AbortSignal.timeout(100), AbortSignal.timeout(200), AbortSignal.timeout(300)]
    const aborted = signals.slice(0, 2).map(async (signal, i) => await errorOf(shop.set(`aborted ${i}`, '1', { signal })))
    const kept = shop.set('kept', '1')
    const errors = [...await Promise.all(aborted), await errorOf(shop.set('single', '1', { signal: signals[2] }))]
    errors.forEach((error, i) => { expect(error).toBe(signals[i].reason) })

    await expect(shop.lock('l', { wait: 200 })).rejects.toThrow(/cut off from the group.*may be the one that is cut off/)
    for (const wait of [0, 200]) {
      const response = await http.call('/v1/locks/l', { method: 'POST', body: { ttl: 600_000, wait } })
      expect([response.status, await response.text()]).toEqual([503, expect.stringContaining('cut off from the group')])
    }
    const { err } = await runCli(['lock', SHOP, 'cli', '--timeout', '200', '--data', join(nodes.directory, 'a'), '--', 'true'])
    expect(err).toContain('cut off from the group')

    await (await nodes.add('createNode', 'b', { listen: [address], logger })).join(SHOP, PAIR)
    await kept
    expect(await shop.keys()).toEqual(['first', 'kept'])
    await shop.lock('l', { wait: 30_000 })
  }, 180_000)
})

it('an aborted write does not wait for a child that is frozen, and its outcome is unknown', async ({ expect }) => {
  await using nodes = await Nodes.create()
  const node = await nodes.add('spawnNode', 'a') as SpawnedNode
  const shop = await node.join(SHOP, ALONE)
  await shop.set('first', '1')
  await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
  process.kill(node.pid, 'SIGSTOP')
  try {
    const set = async (key: string): Promise<unknown> => await errorOf(shop.set(key, '1', { signal: AbortSignal.timeout(50) }))
    const errors = [...await Promise.all([set('a'), set('b')]), await set('c')]
    expect(errors).toMatchObject(errors.map(() => ({ outcome: 'unknown' })))
    // The child does not count as silent yet.
    expect(node.isReady()).toBe(true)
  } finally {
    process.kill(node.pid, 'SIGCONT')
  }
})
