import { createReadStream, createWriteStream } from 'node:fs'
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { RemoteNode } from '../../../src/cli/remote-node.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode, ForeignClusterError, restoreGroup } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Cluster, JoinOptions, RaftNode } from '../../../src/index.js'

const NS = '/raft/orders'
const alone: JoinOptions = { preset: 'local', bootstrap: { mode: 'force' } }
let directory: string
const nodes = new Set<RaftNode>()
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-restored-')) })
afterEach(async () => {
  await stop(...nodes)
  await rm(directory, { recursive: true, force: true })
})

async function start (name: string, bootstrap: string[] = [], listen = '/ip4/127.0.0.1/tcp/0'): Promise<RaftNode> {
  const node = await createNode({ dataDir: join(directory, name), listen: [listen], bootstrap })
  nodes.add(node)
  return node
}

async function stop (...some: RaftNode[]): Promise<void> {
  for (const node of some) nodes.delete(node)
  await Promise.all(some.map(async node => { await node.stop() }))
}

async function startGroup (name: string, size: number): Promise<{ members: RaftNode[], cluster: Cluster }> {
  const members = [await start(`${name}0`)]
  for (let i = 1; i < size; i++) members.push(await start(`${name}${i}`, members[0].addresses().map(String)))
  const clusters = await Promise.all(members.map(async node => await node.join(NS, { bootstrap: { mode: 'expect', expect: size } })))
  await Promise.all(clusters.map(async cluster => { await cluster.ready({ timeout: 60_000 }) }))
  return { members, cluster: clusters[0] }
}

async function save (cluster: Cluster, file: string): Promise<void> { await pipeline(cluster.backup(), createWriteStream(join(directory, file))) }

async function restore (file: string, name: string): Promise<void> {
  await restoreGroup(createReadStream(join(directory, file)), { dataDir: join(directory, name), namespace: NS })
}

it('restores the order of each key and the pending ids of a queue', async () => {
  const node = await start('queue')
  const cluster = await node.join(NS, alone)
  await cluster.queue('jobs').pushMany([{ value: 'a', key: 'k' }, { value: 'b', key: 'k', pendingId: 'p' }, { value: 'c', key: 'k', priority: 9 }])
  const [held] = await cluster.queue('jobs').pop({ visibility: 3_000 })
  await save(cluster, 'queue.backup')
  await held.release()
  await stop(node)
  await restore('queue.backup', 'restored')
  const queue = (await (await start('restored')).join(NS, alone)).queue('jobs')
  expect(await queue.pushMany([{ value: 'again', pendingId: 'p' }, { value: 'd', key: 'k' }])).toMatchObject([{ sequence: 2, fresh: false }, { fresh: true }])
  for (const value of 'abcd') {
    const items = await queue.pop({ limit: 10, wait: 60_000 })
    expect(items.map(item => [Buffer.from(item.value).toString(), item.key])).toEqual([[value, 'k']])
    await items[0].ack()
  }
}, 120_000)

it.each(['restore', 'recovery'])('gives the sequence of a job that a %s has lost to no other job', async kind => {
  const { members, cluster } = await startGroup('old', 2)
  await cluster.queue('jobs').configure({ keep: { count: 10 } })
  const kept = await cluster.queue('jobs').push('kept')
  await save(cluster, 'backup')
  await stop(...members)
  const lost: number[] = []
  // Both successors have the same data, so the second one lacks the job of the first.
  for (const name of ['a', 'b']) {
    if (kind === 'restore') await restore('backup', name)
    else {
      await cp(join(directory, 'old0'), join(directory, name), { recursive: true })
      await recoverGroup({ dataDir: join(directory, name), namespace: NS, confirm: async () => true })
    }
    const first = await start(name)
    await (await first.join(NS, alone)).set('the floor', 'outlasts a restart')
    await stop(first)
    const node = await start(name)
    const queue = (await node.join(NS, alone)).queue('jobs')
    const { sequence } = await queue.push(name)
    for (const item of await queue.pop({ limit: 2 })) await item.ack({ result: item.value })
    expect(Buffer.from(await queue.result(kept.sequence) ?? []).toString()).toBe('kept')
    for (const skipped of [kept.sequence + 1, ...lost]) await expect(queue.result(skipped)).rejects.toMatchObject({ reason: 'gone' })
    lost.push(sequence)
    {
      const secret = 'the secret of the gateway in this test'
      await using server = await serveHttp(node, { secret })
      const response = await fetch(new URL(`/v1/queues/jobs/item?sequence=${sequence}`, server.url), { headers: { authorization: `Bearer ${secret}` } })
      expect(await response.json()).toMatchObject({ sequence, result: name })
    }
    await queue.delete()
    expect(await queue.push('next')).toMatchObject({ sequence: sequence + 1 })
    await stop(node)
  }
}, 120_000)

/** Starts the only member of a group, and returns the token of a lock. Leaves a backup with the name of the node. */
async function tokenOf (name: string): Promise<number> {
  const node = await start(name)
  const cluster = await node.join(NS, alone)
  const lock = await cluster.lock('x')
  await lock.release()
  await cluster.queue('jobs').push('job')
  await (await cluster.queue('jobs').pop())[0].ack()
  await save(cluster, `${name}.backup`)
  await stop(node)
  return lock.token
}

it('gives higher tokens after each restore, of the same backup or of a later one', async () => {
  let last = await tokenOf('source')
  for (const [from, to] of [['source', 'a'], ['source', 'b'], ['b', 'c'], ['b', 'd'], ['source', 'e']]) {
    await restore(`${from}.backup`, to)
    const token = await tokenOf(to)
    expect(token, `${from} as ${to}`).toBeGreaterThan(last)
    last = token
  }
})

it('gives higher tokens after each recovery of copies of one node', async () => {
  await stop(...(await startGroup('old', 2)).members)
  let last = 0
  for (const name of ['a', 'b']) {
    await cp(join(directory, 'old0'), join(directory, name), { recursive: true })
    await recoverGroup({ dataDir: join(directory, name), namespace: NS, confirm: async () => true })
    const token = await tokenOf(name)
    expect(token).toBeGreaterThan(last)
    last = token
  }
})

it('ends the work of a command whose --peer has no peer id after a restore at that address', async () => {
  const { members, cluster } = await startGroup('old', 1)
  const address = String(members[0].addresses()[0]).split('/p2p/')[0]
  const init = { encryptionKey: undefined, timeoutMs: 2_000, signal: new AbortController().signal }
  await using remote = await RemoteNode.connect({ list: () => [address], text: () => undefined } as unknown as Parsed, init)
  const client = await remote.client(NS, init)
  const ended = Promise.allSettled([(await client.watch({ prefix: 'k' })).next(), client.queue('jobs').consume(() => {})])
  await save(cluster, 'backup')
  await stop(...members)
  await restore('backup', 'new')
  await (await start('new', [], address)).join(NS, alone)
  expect(await ended).toMatchObject([{ reason: expect.any(ForeignClusterError) }, { reason: expect.any(ForeignClusterError) }])
}, 40_000)

it.each(['the same', 'another'])('ends all work of a client after a restore at the old address, with %s peer id', async kind => {
  const { members, cluster } = await startGroup('old', 3)
  const address = String(members[0].addresses()[0]).split('/p2p/')[0]
  const client = (await start('client', [address])).client(NS, { timeouts: { request: 2_000 } })
  await save(cluster, 'backup')
  await cluster.lock('x')
  await cluster.election('x').campaign('old')
  await client.cron.add({ name: 'job', delivery: 'at-most-once', schedule: '0 0 1 1 *' })
  const lease = await client.lease({ ttl: 15_000 })
  const work = {
    watch: (await client.watch({ prefix: 'k' })).next(),
    consumer: client.queue('jobs').consume(() => {}),
    worker: (await client.cron.run('job', () => {})).closed,
    lock: client.lock('x', { ttl: 15_000 }),
    campaign: client.election('x').campaign('new', { ttl: 15_000 }),
    observer: (async () => { for await (const leader of client.election('x').observe()) expect(leader).toBeDefined() })(),
    lease: new Promise((_resolve, reject) => { lease.signal.addEventListener('abort', () => { reject((lease.signal.reason as Error).cause) }) })
  }
  const ended = Promise.all(Object.entries(work).map(async ([name, one]) => [name, await one.catch((error?: Error) => error?.name)]))
  await client.set('other', 'x')
  await stop(...members.slice(1))
  await stop(members[0])

  const name = kind === 'the same' ? 'old0' : 'new'
  if (kind === 'the same') {
    const node = await start(name)
    await node.raft.dropData(NS)
    await stop(node)
  }
  await restore('backup', name)
  await (await start(name, [], address)).join(NS, alone)
  expect(await ended).toEqual(Object.keys(work).map(one => [one, 'ForeignClusterError']))
  for (let i = 0; i < 3; i++) await expect(client.set('k', 'v')).rejects.toThrow(ForeignClusterError)
}, 120_000)
