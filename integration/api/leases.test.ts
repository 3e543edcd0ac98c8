import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { createNode, LeaseLostError, LeaseNotFoundError, RaftMeshError } from '../../src/index.js'
import type { Client, Lease, LiveSubscription, RaftNode } from '../../src/index.js'

const NS = '/raft/leases'
const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } as const
const text = (bytes: Uint8Array | undefined): string => new TextDecoder().decode(bytes)

let mesh: Mesh
let outsiders: RaftNode[]
let clients: Client[]
/** Ends the loops of a test that timed out. They would otherwise continue in the background and disturb the next tests. */
let over: boolean

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-leases-' })
  await mesh.startAll(['a', 'b', 'c'])
  await mesh.joinAll(NS, options)
})
afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

beforeEach(async () => {
  over = false
  await mesh.leader(NS)
  outsiders = await Promise.all([0, 1].map(async () => await createNode({ bootstrap: mesh.nodes.map(node => node.address) })))
  clients = outsiders.map(node => node.raft.client(NS, { timeouts: { request: 20_000 } }))
})
afterEach(async () => {
  over = true
  for (const client of clients) await client.close()
  for (const node of outsiders) await node.stop()
})

/** Resolves when the key is deleted. */
async function deleted (client: Client, key: string): Promise<void> {
  await using watch = await client.watch({ key, signal: AbortSignal.timeout(60_000) })
  if (await client.get(key) === undefined) return
  for await (const event of watch) if (event.type === 'delete') return
}

async function killLeader (): Promise<string> {
  const victim = await mesh.leader(NS)
  await victim.kill('SIGKILL')
  return victim.name
}

async function startAgain (name: string): Promise<void> {
  const back = await mesh.start(name)
  await back.call('join', { namespace: NS, options })
  await back.call('barrier', { namespace: NS, timeoutMs: 20_000 })
}

/** Expects that the key exists for longer than the ttl of its lease, so that the lease must have been renewed. */
async function expectKept (client: Client, key: string, lease: Lease): Promise<void> {
  for (const end = performance.now() + 1.25 * lease.ttl; performance.now() < end; await pause(50)) {
    expect(text(await client.get(key))).toBe('x')
    expect(lease.signal.reason).toBeUndefined()
  }
}

it('a key is deleted after its holder ends, and not before', async () => {
  const [holder, other] = clients
  const lease = await holder.lease({ ttl: 4_000 })
  await holder.set('held', 'x', { lease: lease.id })
  await expectKept(other, 'held', lease)
  const gone = deleted(other, 'held')
  // The holder stops without revoking its lease.
  await outsiders[0].stop()
  expect(lease.signal.reason).toBeInstanceOf(LeaseLostError)
  await gone
  await expect(other.leases.keepAlive(lease.id)).rejects.toBeInstanceOf(LeaseNotFoundError)
  await expect(other.set('held', 'y', { lease: lease.id })).rejects.toBeInstanceOf(LeaseNotFoundError)
})

it('after the leader is killed, a lease that is renewed continues, and one that is not expires', async () => {
  const [holder, other] = clients
  await using lease = await holder.lease({ ttl: 5_000 })
  await holder.set('kept', 'x', { lease: lease.id })
  const { id } = await other.leases.grant({ ttl: 1_000 })
  await other.set('left', 'x', { lease: id })
  const name = await killLeader()
  await deleted(other, 'left')
  expect(text(await other.get('kept'))).toBe('x')
  expect(lease.signal.aborted).toBe(false)
  await startAgain(name)
  const status = await other.leases.timeToLive(lease.id)
  expect(status).toMatchObject({ id: lease.id, ttl: 5_000 })
  expect(status.keys.map(text)).toEqual(['kept'])
  expect((await other.leases.list()).map(({ id }) => id)).toEqual([lease.id])
  await lease.revoke()
  expect(await other.get('kept')).toBeUndefined()
})

it('under a heavy write load, a lease that is renewed continues, and one that is not expires', async () => {
  const [holder, other] = clients
  await using lease = await holder.lease({ ttl: 4_000 })
  await holder.set('kept', 'x', { lease: lease.id })
  let loaded = true
  let written = 0
  const value = new Uint8Array(2_048)
  const load = Array.from({ length: 200 }, async (_, i) => {
    while (loaded && !over) {
      try {
        await other.set(`load/${i}`, value)
        written++
      } catch (error) {
        // A slow machine may lose its leader under this load. Leases must survive that, too.
        if (!(error instanceof RaftMeshError)) throw error
      }
    }
  })
  const { id } = await other.leases.grant({ ttl: 1_000 })
  await other.set('left', 'x', { lease: id })
  await deleted(holder, 'left')
  await expectKept(holder, 'kept', lease)
  loaded = false
  await Promise.all(load)
  expect(written).toBeGreaterThan(1_000)
})

it('a lease expires on time in an idle group', async () => {
  const [, other] = clients
  const { id } = await other.leases.grant({ ttl: 3_000 })
  await other.set('idle', 'x', { lease: id })
  await deleted(other, 'idle')
})

it('subscribers get published messages, also after a change of the leader', async () => {
  const [speaker, listener] = clients
  const heard: string[] = []
  const subscription: LiveSubscription = await listener.subscribe('news')
  const hearing = (async () => { for await (const { data } of subscription) heard.push(text(data)) })()
  expect(await speaker.publish('news', 'one')).toBe(1)
  expect(await speaker.publish('silence', 'nobody listens')).toBe(0)
  const name = await killLeader()
  // Until the subscriber has reached the new leader, messages reach nobody.
  while (!over && await speaker.publish('news', 'two').catch(() => 0) === 0) await pause(10)
  while (!heard.includes('two')) await speaker.publish('news', 'three')
  expect(heard.slice(0, 2)).toEqual(['one', 'two'])
  expect(subscription.missed).toBeGreaterThan(0)
  await subscription[Symbol.asyncDispose]()
  await hearing
  await startAgain(name)
})
