import { Readable } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, it, vi } from 'vitest'
import { NamespaceDeletedError } from '../../src/index.js'
import { CommandStreams } from '../../src/mesh/command-port.js'
import { testMesh } from '../../src/testing/index.js'
import { RequestLostError } from '../../src/wire/index.js'
import { POOL, PoolNodes } from '../../test/support/pool-nodes.js'
import type { Client, Cluster } from '../../src/index.js'
import type { TestMesh } from '../../src/testing/index.js'

const RESTS = /was deleted, and holders.*rests for another (59 min|1 h).*--ignore-leases/
const TTL = 4_000

/** Grants a lease whose holder reaches nobody from then on. Returns the time until which the holder relies on it. */
async function cutOffHolder (client: Client | Cluster): Promise<number> {
  const sentAt = performance.now()
  await client.leases.grant({ ttl: TTL })
  return sentAt + TTL
}

// One after the other, because all nodes share this process's thread.
describe('the name of a deleted tenant', () => {
  let nodes: PoolNodes
  beforeAll(async () => { nodes = await PoolNodes.start(['a', 'b', 'c', 'd', 'e', 'f']) })
  afterAll(async () => { await nodes?.[Symbol.asyncDispose]() })

  const ways = {
    delete: async (name: string) => await nodes.get('b').pool.delete(name),
    force: async (name: string) => await nodes.get('b').pool.delete(name, { force: true }),
    destroy: async (name: string) => { await (await nodes.get('c').pool.open(name)).destroy() }
  }

  it.for(Object.keys(ways) as Array<keyof typeof ways>)('gets no group while a lease may last, after %s', async (way, { expect }) => {
    const old = await nodes.get('a').pool.open(way)
    const heldUntil = await cutOffHolder(old)
    await ways[way](way)
    await expect.poll(async () => await nodes.get('c').pool.find(way), { timeout: 30_000 }).toBeUndefined()
    const anew = await nodes.get('c').pool.open(way)
    expect(anew.clusterId).not.toBe(old.clusterId)
    expect(performance.now()).toBeGreaterThan(heldUntil)
  })

  it.for([false, true])('rests for a lease that is granted during the deletion, with force: %s', async (force, { expect }) => {
    let grants = 0
    for (let n = 0; n < 12; n++) {
      const name = `race-${force}-${n}`
      const tenant = await nodes.get('a').pool.open(name)
      const deleting = nodes.get('b').pool.delete(name, { force })
      await pause(2 * n)
      const isGranted = await tenant.leases.grant({ ttl: '1h' }).then(() => true, () => false)
      await deleting
      if (isGranted) await expect(nodes.get('c').pool.open(name)).rejects.toThrow(RESTS)
      grants += Number(isGranted)
    }
    expect(grants).toBeGreaterThan(0)
  })

  it('is restored only when its leases are over, or after maxLeaseWait', async ({ expect }) => {
    const { pool } = nodes.get('a')
    const backup = Buffer.concat(await Readable.from((await pool.open('restored')).backup()).toArray())
    const heldUntil = await cutOffHolder(await pool.open('restored'))
    await pool.delete('restored', { force: true })
    await pool.restore('restored', { from: Readable.from([backup]) })
    expect(performance.now()).toBeGreaterThan(heldUntil)

    await (await pool.open('restored')).leases.grant({ ttl: '1h' })
    await pool.delete('restored')
    await pool.restore('restored', { from: Readable.from([backup]), maxLeaseWait: 0 })
    await (await pool.open('restored')).set('key', 'value')
  })

  it('is refused at once while a long lease may last, and free if the lock was released', async ({ expect }) => {
    const { pool } = nodes.get('a')
    await (await (await pool.open('long')).lock('job', { ttl: '1h' })).release()
    await pool.delete('long')
    await (await pool.open('long')).lock('job', { ttl: '1h' })
    await pool.delete('long')
    await expect(nodes.get('f').pool.open('long')).rejects.toThrow(RESTS)
    expect(await pool.find('long')).toBeUndefined()
  })

  it('is known as deleted to a client that knows no directory, when the nodes have dropped their copies', async ({ expect }) => {
    const { pool, node } = nodes.get('a')
    await pool.open('plain')
    const peers = (await pool.find('plain'))?.nodes ?? []
    await using client = node.client(`${POOL}/plain`, { peers: [...peers] })
    await client.set('key', 'value')
    await pool.delete('plain')
    const directory = node.client(POOL)
    await expect.poll(async () => await directory.get('pool/ns/plain'), { timeout: 30_000 }).toBeUndefined()
    await expect(client.get('key')).rejects.toThrow(NamespaceDeletedError)
  })
})

it('a tenant without a majority rests for the leases in the copy that is left, and keeps its directory', async ({ expect }) => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c', 'd', 'e'])
  await (await nodes.get('a').pool.open('anna')).leases.grant({ ttl: '1h' })
  await nodes.settled()
  const [{ pool, node }, ...others] = await nodes.hostsOf('anna')
  await node.raft.joined(`${POOL}/anna`)?.barrier()
  await expect.poll(() => node.raft.joined(POOL)?.members().filter(({ voter }) => voter).length, { timeout: 60_000 }).toBe(5)
  await Promise.all(others.map(async ({ name }) => { await nodes.stop(name) }))
  await pool.delete('anna', { force: true })
  await expect(pool.open('anna')).rejects.toThrow(RESTS)
  await expect(node.raft.joined(POOL)?.destroy()).rejects.toThrow(/"anna" rests.*Try again in (59 min|1 h).*--ignore-leases/)
})

it.for([true, false])('a member that was away takes the rest from the others, with a lease: %s', async (isHeld, { expect, onTestFinished }) => {
  await using mesh = await testMesh({ nodes: 3 })
  const namespace = '/raft/away'
  const [a, , c] = await mesh.join(namespace)
  // The member's own state says the opposite.
  const lease = isHeld ? undefined : await a.leases.grant({ ttl: '1h' })
  await c.barrier()
  await c.close()
  await a.waitForLeader()
  await (lease === undefined ? a.leases.grant({ ttl: '1h' }) : a.leases.revoke(lease.id))
  await a.destroy()

  // Its first question to each member is lost.
  const { request: send } = CommandStreams.prototype
  const request = vi.spyOn(CommandStreams.prototype, 'request')
  onTestFinished(() => { request.mockRestore() })
  let questions = 0
  request.mockImplementation(async function (this: CommandStreams, peer, body, options) {
    if (body.readDeletion !== undefined && ++questions <= 2) throw new RequestLostError('The connection was reset', true)
    return await send.call(this, peer, body, options)
  })
  const { node } = mesh.at(2)
  const back = await node.join(namespace, { preset: 'local' })
  await new Promise(resolve => { back.addEventListener('deleted', resolve) })
  expect(questions).toBeGreaterThan(2)
  const dropping = node.raft.dropData(namespace)
  await (isHeld ? expect(dropping).rejects.toThrow(RESTS) : expect(dropping).resolves.toBeUndefined())
})

describe.concurrent('the name of a destroyed namespace', () => {
  const FORCE = { preset: 'local', bootstrap: { mode: 'force' } } as const
  let mesh: TestMesh
  beforeAll(async () => { mesh = await testMesh({ nodes: 1 }) })
  afterAll(async () => { await mesh.close() })

  const ways = {
    force: async (namespace: string): Promise<Cluster> => await mesh.at(0).node.join(namespace, FORCE),
    dropData: async (namespace: string): Promise<Cluster> => {
      await mesh.at(0).node.raft.dropData(namespace)
      return await ways.force(namespace)
    }
  }

  it.for(Object.keys(ways) as Array<keyof typeof ways>)('gets no group while a lease may last, by %s', async (way, { expect }) => {
    const namespace = `/raft/${way}`
    const old = await ways.force(namespace)
    const heldUntil = await cutOffHolder(old)
    await old.destroy()
    const second = await ways[way](namespace)
    expect(performance.now()).toBeGreaterThan(heldUntil)

    await (await second.lock('job', { ttl: '1h' })).release()
    await second.destroy()
    const third = await ways[way](namespace)
    await third.lock('job', { ttl: '1h' })
    await third.destroy()
    await expect(mesh.at(0).node.join(namespace)).rejects.toThrow(NamespaceDeletedError)
    await expect(ways[way](namespace)).rejects.toThrow(RESTS)
  })
})
