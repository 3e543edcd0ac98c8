/** Calls that are in flight when a shutdown begins, with peers that respond late, and leaders that are in a step. */
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, vi } from 'vitest'
import { RAFTMESH_HANDLE } from '../../src/addons/nestjs/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { start } from '../adapters/nestjs-app.js'
import { DelayingProxy } from '../support/delaying-proxy.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Client, Cluster, Leadership } from '../../src/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

const NS = '/raft/shop'
const LONG = { ttl: '5m' } as const

interface Stopping { readonly handle: Cluster | Client, readonly stop: () => Promise<unknown> }
type Open = (nodes: Nodes, bootstrap: Multiaddr[]) => Promise<Stopping>

/** Starts the only voter, whose only known address is that of a proxy. `open` starts the node that shuts down. */
async function expectNothingLeft (open: Open): Promise<void> {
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

async function expectLastSteps (open: Open): Promise<void> {
  await using nodes = await Nodes.create()
  const voter = await nodes.add('createNode', 'voter')
  const other = await voter.join(NS, { ...ALONE, maxVoters: 1 })
  const { handle, stop } = await open(nodes, voter.addresses())
  const lastStep = async (leadership: Leadership): Promise<void> => {
    await once(leadership.signal, 'abort')
    await sleep(100)
    await handle.txn({ compare: [leadership.fence()], then: [{ type: 'set', key: `last/${leadership.name}`, value: '' }] })
  }
  const [elected, own] = [Promise.withResolvers<void>(), await handle.election('campaign').campaign('me', LONG)]
  const leaders = Promise.all([
    lastStep(own).then(async () => { await own.resign() }),
    handle.election('lead').lead('me', async leadership => {
      elected.resolve()
      await lastStep(leadership)
    }, LONG)
  ])
  await elected.promise

  await Promise.all([stop(), leaders])
  expect((await other.scan({ prefix: 'last/' })).rows).toHaveLength(2)
  expect((await other.scan({ prefix: '\0election/' })).rows).toEqual([])
  // A loop of late calls must let the event loop turn.
  const late = handle.election('campaign').campaign('me').catch((error: Error) => error.name)
  expect([await Promise.race([late, sleep(0, 'turned')]), await late]).toEqual(['turned', 'ClosedError'])
}

describe.each([
  ['nothing outlasts the shutdown', expectNothingLeft], ['leaders end their steps at the shutdown', expectLastSteps]
])('%s', (_, check) => {
  it.each(KINDS.flatMap(kind => ['member', 'client'].map(role => ({ kind, role }))))('of a $role of $kind', async ({ kind, role }) => {
    await check(async (nodes, bootstrap) => {
      const node = await nodes.add(kind, 'own', { bootstrap, ...role === 'client' ? { dataDir: undefined } : {} })
      const handle = role === 'client' ? node.client(NS) : await node.join(NS, { bootstrap: { mode: 'join' }, maxVoters: 1 })
      await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
      return { handle, stop: async () => await node.shutdown() }
    })
  })

  it('of a NestJS application', async () => {
    await check(async (_, bootstrap) => {
      const app = await start({ namespace: NS, node: { bootstrap }, client: {} })
      return { handle: app.get<Client>(RAFTMESH_HANDLE), stop: async () => { await app.close() } }
    })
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
