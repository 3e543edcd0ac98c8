/** More calls than a handle sends at a time wait in its backlog. In an outage, their error must not say that the group is overloaded. */
import { expect, it } from 'vitest'
import { testMesh } from '../../../src/testing/index.js'
import type { Client, Cluster } from '../../../src/index.js'

const timeouts = { request: 4_000 }

/** Makes writes, reads and scans that overfill their windows. Returns the names of the errors whose outcome is known. */
async function refusalsOf (handle: Client | Cluster): Promise<string[]> {
  const many = (length: number, call: (key: string) => Promise<unknown>): Array<Promise<unknown>> => {
    return Array.from({ length }, async (_, i) => await call(`key/${i}`))
  }
  const ends = await Promise.allSettled([
    ...many(6_000, async key => await handle.set(key, 'value')),
    ...many(6_000, async key => await handle.get(key)),
    ...many(300, async prefix => await handle.keys({ prefix }))
  ])
  const names = ends.map(end => end.status === 'rejected' ? (end.reason as Error).name : 'no error')
  return [...new Set(names)].filter(name => name !== 'UnknownOutcomeError')
}

it('the calls of members and clients name an outage', async () => {
  await using mesh = await testMesh({ nodes: 3, join: { timeouts } })
  const client = await mesh.client({ timeouts })
  await client.set('key', 'value')
  const expectOutage = async (handle: Client | Cluster): Promise<void> => {
    const names = await refusalsOf(handle)
    expect.soft(names).not.toEqual([])
    expect.soft(names.filter(name => name !== 'NoLeaderError' && name !== 'UnavailableError')).toEqual([])
  }

  await mesh.partition([mesh.at(0)], [mesh.at(1)])
  await expectOutage(mesh.at(0).cluster)
  await expectOutage(client)
  await Promise.all(mesh.nodes.map(async node => { await node.stop() }))
  await expectOutage(client)
})
