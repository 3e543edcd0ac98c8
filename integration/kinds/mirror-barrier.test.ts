/** The laws check that a barrier covers ordinary mirrors. These are the mirrors that cannot follow, and those of sessions. */
import { expect, it } from 'vitest'
import { TooLargeError, UnavailableError } from '../../src/index.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Cluster, StandardSchema } from '../../src/index.js'

async function start (nodes: Nodes): Promise<Cluster> {
  const cluster = await (await nodes.add('createNode', 'a')).join('/raft/flags', { ...ALONE, timeouts: { request: 1_500 } })
  await cluster.ready(WAIT)
  return cluster
}

it('a barrier covers the mirror of a session, and does not wait for one that is closed or too large', async () => {
  await using nodes = await Nodes.create()
  const cluster = await start(nodes)
  await using session = await cluster.session()
  const [own, small, closed] = [await session.mirror(), await cluster.mirror({ maxBytes: 100 }), await cluster.mirror()]
  await closed.close()
  for (const handle of [cluster, session]) {
    const { revision } = await handle.set('flag', 'on')
    await cluster.barrier()
    expect(own.revision).toBeGreaterThanOrEqual(revision)
    expect(() => small.size).toThrow(TooLargeError)
  }
})

it('a barrier fails while the schema of a mirror hangs, and works afterwards', async () => {
  await using nodes = await Nodes.create()
  const cluster = await start(nodes)
  const checked = Promise.withResolvers<void>()
  const schema: StandardSchema<unknown, unknown> = { '~standard': { version: 1, validate: async value => await checked.promise.then(() => ({ value })) } }
  const mirror = await cluster.json(schema).mirror()
  await cluster.set('flag', 'true')
  await expect(cluster.barrier()).rejects.toThrow(UnavailableError)
  checked.resolve()
  await cluster.barrier()
  expect(mirror.get('flag')).toBe(true)
})
