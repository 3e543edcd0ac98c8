/** Mirrors and stale reads on sites that are far apart, and go offline. */
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { testMesh } from '../../../src/testing/index.js'
import { KINDS } from '../../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from '../../kinds/kinds.js'
import { DelayingProxy } from '../../support/delaying-proxy.js'
import type { Client } from '../../../src/index.js'

const NS = '/raft/shops'
const ROUND_TRIP_MS = 200
const STALE = { consistency: 'stale' } as const
const FLAGS = { prefix: 'flags/', confirmEvery: 100 }

/** Returns the median time of a stale read that follows a write, in ms. */
async function readAfterWrite (client: Client): Promise<number> {
  const times: number[] = []
  while (times.length < 5) {
    await client.increment('sales')
    const start = performance.now()
    await client.get('sales', STALE)
    times.push(performance.now() - start)
  }
  return times.sort((a, b) => a - b)[2]
}

it.each(KINDS)('a client reads stale at the member of %s beside it, and not behind its barrier', async kind => {
  await using proxy = new DelayingProxy(ROUND_TRIP_MS)
  await using nodes = await Nodes.create()
  const port = await findFreePorts()
  const announce = [`/ip4/127.0.0.1/tcp/${await proxy.forward(() => port)}`]
  const far = await nodes.add('createNode', 'far', { listen: [`/ip4/127.0.0.1/tcp/${port}`], announce })
  await far.join(NS, { ...ALONE, maxVoters: 1 })
  const near = await nodes.add(kind, 'near')
  await (await near.join(NS, { bootstrap: { mode: 'join' }, role: 'learner' })).ready(WAIT)
  const clients = [near.client(NS)]
  // One of them must first learn of the member beside it.
  for (const [i, own] of KINDS.entries()) {
    const bootstrap = [near, far][i].addresses().map(address => multiaddr(address))
    clients.push((await nodes.add(own, own, { dataDir: undefined, bootstrap })).client(NS))
  }
  for (const client of clients) {
    expect(await readAfterWrite(client), `client ${clients.indexOf(client)}`).toBeLessThan(ROUND_TRIP_MS / 2)
    const { value } = await client.increment('sales')
    await client.barrier()
    expect(await client.getText('sales', STALE)).toBe(String(value))
  }
  await near.stop()
  expect(await clients[1].get('sales', STALE)).toBeDefined()
})

it('the mirrors of a site that is offline keep their keys, grow old, and catch up', async () => {
  await using mesh = await testMesh({ nodes: 3, delay: 20 })
  const leader = await mesh.leader()
  const shop = mesh.at((leader.index + 1) % 3)
  const till = await mesh.client({ beside: shop })
  await till.set('flags/sale', 'no')
  const mirrors = [await shop.cluster.mirror(FLAGS), await till.mirror(FLAGS)]
  const confirmedAfter = async (time: number): Promise<void> => {
    await vi.waitUntil(() => mirrors.every(mirror => performance.now() - time > mirror.age), WAIT)
  }
  await confirmedAfter(performance.now())

  await mesh.partition([shop, till])
  const cutAt = performance.now()
  await leader.cluster.compact((await leader.cluster.set('flags/sale', 'yes')).revision)
  await vi.waitUntil(() => shop.cluster.leader() === undefined, WAIT)
  for (const handle of [shop.cluster, till]) mirrors.push(await handle.mirror({ ...FLAGS, ...STALE }))
  expect(mirrors[2].age).toBe(Infinity)
  for (const mirror of mirrors) {
    expect(performance.now() - cutAt).toBeLessThan(mirror.age)
    expect(mirror.getText('flags/sale')).toBe('no')
  }

  await mesh.heal()
  await confirmedAfter(cutAt)
  expect(mirrors.map(mirror => mirror.getText('flags/sale'))).toEqual(['yes', 'yes', 'yes', 'yes'])
})
