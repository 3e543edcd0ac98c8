import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createNode } from '../../src/index.js'
import type { Engine } from '../../src/engine/index.js'
import type { Cluster, RaftNode } from '../../src/index.js'
import type { OrderedStore } from '../../src/storage/index.js'

const wait = { timeout: 30_000, interval: 100 }
let directory: string
const nodes: RaftNode[] = []
beforeAll(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-failed-disk-')) })
afterAll(async () => {
  // The node with the failed disk reports the failure again.
  await Promise.allSettled(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
})

const names = ['a', 'b', 'c']
const partsOf = (node: RaftNode): { engine: Engine, store: OrderedStore } =>
  (node.raft as unknown as { running: { node: { engine: Engine, store: OrderedStore } } }).running.node

/** Without its directory, LevelDB fails as soon as its log file is full and it needs another. */
async function breakDisk (node: number): Promise<void> {
  await rm(join(directory, names[node]), { recursive: true })
  const { store } = partsOf(nodes[node])
  const value = new Uint8Array(1024 * 1024)
  while (store.failure === undefined) await store.batch([{ type: 'put', key: Uint8Array.of(0), value }], { sync: true }).catch(() => {})
}

it('an idle group gets a new leader when the disk of the old one fails, although its process goes on', { timeout: 90_000 }, async () => {
  for (const name of names) {
    const bootstrap = nodes.flatMap(node => node.addresses())
    nodes.push(await createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap }))
  }
  const clusters = await Promise.all(nodes.map(async node => {
    return await node.join('/raft/idle', { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  }))
  await Promise.all(clusters.map(async cluster => await cluster.waitForLeader()))
  await vi.waitFor(() => { expect(nodes.map(node => partsOf(node).engine.stats().ticking)).toEqual([0, 0, 0]) }, wait)
  const leader = clusters.findIndex(cluster => cluster.isLeader())
  const others = clusters.filter((_, i) => i !== leader)
  await breakDisk(leader)
  await vi.waitFor(() => { expect(clusters[leader].state()).toBe('failed') }, wait)
  const next = await vi.waitUntil<Cluster | undefined>(() => others.find(cluster => cluster.isLeader()), wait)
  await next?.set('key', 'value')
})
