import { expect, it, vi } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { createNode, generateEncryptionKey } from '../../src/index.js'
import type { RaftService } from '../../src/node/raft-service.js'

type Node = Awaited<ReturnType<typeof createNode>>

const listen = ['/ip4/127.0.0.1/tcp/0']
const alone = { bootstrap: { mode: 'force' } } as const

/** Keeps the namespaces that nobody uses from opening, until the result is called. */
function blockOpenings (node: Node): () => void {
  const { openings } = (node.raft as RaftService).parts.node
  const end = Promise.withResolvers<void>()
  for (let i = 0; i < 32; i++) void openings.run(`/blocker/${i}`, async () => { await end.promise })
  return () => { end.resolve(undefined) }
}

it('a start opens the namespaces that were in use, and those that a call waits for, before the others', async () => {
  await using mesh = await Mesh.create()
  const options = { dataDir: mesh.dataDir('node'), listen }
  const names = ['/raft/idle', '/raft/wanted', '/raft/written', '/raft/read']
  {
    await using node = await createNode(options)
    const clusters = await Promise.all(names.map(async name => await node.join(name, alone)))
    await Promise.all(clusters.map(async cluster => await cluster.waitForLeader()))
    await clusters[2].set('key', 'value')
    await clusters[3].get('key')
  }
  await using node = await createNode(options)
  const opened: string[] = []
  const unblock = blockOpenings(node)
  const joins = names.map(async name => await node.join(name, alone).then(() => opened.push(name)))
  await Promise.all(joins.slice(2))
  expect(opened.toSorted()).toEqual(['/raft/read', '/raft/written'])
  await node.raft.joined('/raft/wanted')?.set('key', 'value')
  expect(opened).not.toContain('/raft/idle')
  unblock()
  await Promise.all(joins)
})

it('a node admits no new member until it has opened its namespaces', async () => {
  await using mesh = await Mesh.create()
  await using old = await createNode({ dataDir: mesh.dataDir('old'), listen })
  const cluster = await old.join('/raft/a', alone)
  await cluster.waitForLeader()
  const unblock = blockOpenings(old)
  const waiting = old.join('/raft/b', alone)
  const requests = vi.spyOn((old.raft as RaftService).parts.node.joins, 'enter')
  await using fresh = await createNode({ dataDir: mesh.dataDir('fresh'), listen, bootstrap: old.addresses().map(String) })
  const joined = await fresh.join('/raft/a', { bootstrap: { mode: 'join' } })
  await vi.waitUntil(() => requests.mock.calls.length > 0, { timeout: 10_000, interval: 5 })
  for (let i = 0; i < 20; i++) await cluster.set('key', 'value')
  expect(cluster.members()).toHaveLength(1)
  unblock()
  await Promise.all([waiting, joined.ready()])
})

it('a namespace that waits to open tells a founder whether its disk has a group, also under a new key', async () => {
  await using mesh = await Mesh.create()
  const options = { dataDir: mesh.dataDir('old'), listen }
  const [oldKey, newKey] = [generateEncryptionKey(), generateEncryptionKey()]
  let clusterId: string | undefined
  {
    await using node = await createNode(options)
    const cluster = await node.join('/raft/stored', { ...alone, encryptionKey: oldKey })
    await cluster.waitForLeader()
    clusterId = cluster.clusterId
  }
  await using old = await createNode(options)
  await using fresh = await createNode({ dataDir: mesh.dataDir('fresh'), listen, bootstrap: old.libp2p.getMultiaddrs().map(String) })
  const join = async (node: Node, name: string, keys: string[]): ReturnType<Node['join']> => {
    return await node.join(name, { encryptionKey: { keys }, bootstrap: { timeout: 300 } })
  }
  const unblock = blockOpenings(old)
  const waiting = ['/raft/stored', '/raft/new'].map(async name => await join(old, name, [newKey, oldKey]))
  const [stored, created] = await Promise.all(['/raft/stored', '/raft/new'].map(async name => await join(fresh, name, [newKey])))
  // The silence of its only bootstrap node would keep it from founding.
  await created.waitForLeader()
  await expect(stored.get('key', { signal: AbortSignal.timeout(500) })).rejects.toThrow()
  expect(stored.clusterId).toBeUndefined()
  unblock()
  await Promise.all(waiting)
  await stored.waitForLeader()
  expect(stored.clusterId).toBe(clusterId)
})
