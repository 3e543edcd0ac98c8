/** Calls that are in flight when a shutdown begins, with peers that respond late. */
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, vi } from 'vitest'
import { RAFTMESH_HANDLE } from '../../src/nestjs/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { start } from '../adapters/nestjs-app.js'
import { DelayingProxy } from '../support/delaying-proxy.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Client, Cluster } from '../../src/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

const NS = '/raft/shop'
const LONG = { ttl: '5m' } as const

interface Stopping { readonly handle: Cluster | Client, readonly stop: () => Promise<unknown> }

/** Starts the only voter, whose only known address is that of a proxy. `open` starts the node that shuts down. */
async function expectNothingLeft (open: (nodes: Nodes, bootstrap: Multiaddr[]) => Promise<Stopping>): Promise<void> {
  await using proxy = new DelayingProxy(0)
  await using nodes = await Nodes.create()
  const voter = await nodes.add('createNode', 'voter')
  const [address] = voter.addresses().map(String)
  const port = /\/tcp\/(\d+)/.exec(address)?.[1]
  const delayed = multiaddr(address.replace(`/tcp/${port}`, `/tcp/${await proxy.forward(() => Number(port))}`))
  const other = await voter.join(NS, { ...ALONE, maxVoters: 1 })
  await other.queue('q').push('job')
  const { handle, stop } = await open(nodes, [delayed])
  await handle.barrier()

  proxy.roundTripMs = 200
  const popped = handle.queue('q').pop({ visibility: LONG.ttl })
  const calls = Promise.allSettled([
    popped, handle.lock('lock', LONG), handle.tryLock('tried', LONG), handle.semaphore('permit', 1).acquire(LONG),
    handle.election('boss').campaign('me', LONG), handle.doubleBarrier('round', 2).enter(LONG),
    handle.cron.run('job', () => {}, LONG)
  ])
  await stop()
  const [pop] = await calls
  // On a busy machine, the response can arrive before the shutdown refuses it. The item then belongs to the program.
  const wasHandedOut = pop.status === 'fulfilled' && pop.value.length > 0
  const { rows } = await other.scan({ prefix: '\0' })
  const leased = rows.filter(({ lease }) => lease > 0).map(({ key }) => Buffer.from(key).toString())
  expect(leased.filter(key => !(wasHandedOut && key.includes('queue/q/')))).toEqual([])
  expect(await other.queue('q').pop()).toMatchObject(wasHandedOut ? [] : [{ attempts: 1 }])
}

describe.each(KINDS)('nothing outlasts the shutdown of %s', kind => {
  it.each(['member', 'client'])('as a %s', async role => {
    await expectNothingLeft(async (nodes, bootstrap) => {
      const node = await nodes.add(kind, 'own', { bootstrap, ...role === 'client' ? { dataDir: undefined } : {} })
      const handle = role === 'client' ? node.client(NS) : await node.join(NS, { bootstrap: { mode: 'join' }, maxVoters: 1 })
      await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
      return { handle, stop: async () => await node.shutdown() }
    })
  })
})

it('nothing outlasts the shutdown of a NestJS application', async () => {
  await expectNothingLeft(async (_, bootstrap) => {
    const app = await start({ namespace: NS, node: { bootstrap }, client: {} })
    return { handle: app.get<Client>(RAFTMESH_HANDLE), stop: async () => { await app.close() } }
  })
})

it.each(KINDS)('a drained node of %s still serves the locks and items of outside callers', async kind => {
  await using nodes = await Nodes.create()
  const node = await nodes.add(kind, 'a')
  await (await node.join(NS, ALONE)).queue('jobs').push('first')
  await node.raft.drain({ grace: 0 })
  await using caller = node.raft.clientFor(node.peerId, NS)
  await using lock = await caller.lock('report')
  expect(lock.signal.aborted).toBe(false)
  expect(await caller.queue('jobs').pop()).toHaveLength(1)
})
