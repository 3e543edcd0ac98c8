import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { gateway } from '../../../src/addons/gateway/index.js'
import { ConflictError, createNode, MembershipError, NotFoundError } from '../../../src/index.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'
import type { Cluster } from '../../../src/index.js'

const NAMES = ['anna', 'berta', 'carl']

async function startPool (): Promise<PoolNodes> {
  const nodes = await PoolNodes.start(['a', 'b', 'c'], { namespaces: { preset: 'regional' } })
  await Promise.all(NAMES.map(async name => { await (await nodes.get('a').pool.open(name)).set('owner', name) }))
  await nodes.get('a').pool.ready()
  return nodes
}

it('drains a node on each way out of a pool, or refuses', async () => {
  await using nodes = await startPool()
  const [a, c] = ['a', 'c'].map(name => nodes.get(name))
  const directoryAt = (name: string): Cluster => nodes.get(name).node.raft.joined(POOL) as Cluster
  await expect(a.pool.leave()).rejects.toThrow(MembershipError)
  await expect(a.node.raft.leaveAll()).rejects.toThrow('no node can take its copies')
  await expect(directoryAt('a').leave()).rejects.toThrow('no node can take its copies')
  await expect(directoryAt('b').removeServer(a.peer)).rejects.toThrow('no node can take its copies')
  await expect(a.pool.drained('b')).rejects.toThrow(ConflictError)
  await expect(a.pool.drained('typo')).rejects.toThrow(NotFoundError)

  const ways = {
    a: async () => { await a.pool.leave() },
    b: async () => {
      await c.pool.drain('b')
      await c.pool.drained('b')
    },
    c: async () => { await directoryAt('c').leave({ timeout: '2m' }) }
  }
  for (const [name, leave] of Object.entries(ways)) {
    await (await nodes.add(`new-${name}`)).pool.ready()
    await leave()
    const { members } = await nodes.get(`new-${name}`).node.client(POOL).members()
    expect(members.map(({ peer }) => peer.toString())).not.toContain(nodes.get(name).peer)
    expect(nodes.get(name).node.raft.namespaces().filter(namespace => namespace !== POOL)).toEqual([])
    await nodes.stop(name)
  }
  await (await nodes.add('last')).pool.ready()
  const progress: string[] = []
  await nodes.get('new-a').node.shutdown({ leave: true, onProgress: missing => { progress.push(missing) } })
  expect(progress[0]).toContain('copies left on new-a')
  await nodes.get('last').pool.ready()
  for (const name of NAMES) expect(await (await nodes.get('new-c').pool.open(name)).getText('owner')).toBe(name)
}, 300_000)

it('drains a node that leaves before it has entered the pool', async () => {
  await using nodes = await startPool()
  const { node, peer, pool } = await nodes.add('brief')
  await pool.leave()
  expect((await pool.status()).nodes).toContainEqual(expect.objectContaining({ peer, draining: true }))
  await pool.open('dora')
  expect(node.raft.namespaces()).toEqual([])
  expect((await node.client(POOL).members()).members.map(member => member.peer.toString())).not.toContain(peer)
}, 300_000)

it('reports a stop that could not leave, and takes the node back when it starts with its disk', async () => {
  await using nodes = await startPool()
  const { node } = nodes.get('c')
  expect(await node.safeToStop()).toEqual({ ok: true, reasons: {} })
  nodes.running.delete('c')
  await expect(node.stop({ leave: true })).rejects.toThrow(/keep its disk.*no node can take its copies/)
  await expect(nodes.get('a').pool.ready({ timeout: '2s' })).rejects.toThrow('/raft/tenants/anna: it has 2 of 3 copies: node c is down')
  await expect.poll(async () => (await nodes.get('a').node.safeToStop()).ok).toBe(false)
  await (await nodes.add('c')).pool.ready()
  await nodes.until(status => status.nodes.every(({ draining }) => !draining))
}, 300_000)

it('does not let a node stop before it has opened its groups', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-starting-'))
  onTestFinished(async () => { await rm(dataDir, { recursive: true }) })
  await using node = await createNode({ dataDir })
  await using web = gateway(node, { secret: false, namespaces: ['/raft/a', '/raft/b'] })
  const status = async (): Promise<number> => (await web.fetch(new Request('http://localhost/safe-to-stop'))).status
  expect(await node.safeToStop()).toEqual({ ok: false, reasons: { node: 'it has not opened its groups yet' } })
  const joining = node.join('/raft/a', { bootstrap: { mode: 'join' } })
  expect((await node.safeToStop()).reasons).toEqual({ '/raft/a': 'this node is still loading it' })
  await joining
  expect(await status()).toBe(503)
  await (await node.join('/raft/b', { bootstrap: { mode: 'join' } })).close()
  expect(await status()).toBe(200)
})

it('is ready with its first two nodes, but lets neither stop', async () => {
  await using nodes = await PoolNodes.start(['a'], { directory: { bootstrap: { mode: 'force' } } })
  await nodes.get('a').pool.ready()
  const { node, pool } = await nodes.add('b', { directory: { bootstrap: { mode: 'join' } } })
  await pool.ready()
  await (await pool.open('anna')).set('plan', 'pro')
  await pool.ready()
  expect((await node.safeToStop()).ok).toBe(false)
})
