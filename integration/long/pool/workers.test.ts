import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ClosedError, InvalidArgumentError, LeaseLostError } from '../../../src/index.js'
import { PLACEMENTS } from '../../../src/addons/pool/directory.js'
import { Child } from '../../../test/support/child.js'
import { PoolNodes } from '../../../test/support/pool-nodes.js'
import { programPath } from '../../../test/support/program.js'
import { tenantWork } from './support/tenant-work.js'
import type { WorkerMethods } from './support/worker-process.js'
import type { Client, PoolWorker, PoolWorkFunction, RaftNode } from '../../../src/index.js'
import type { SpawnedNode } from '../../../src/spawn/index.js'

const TIMEOUT = 240_000
const SINGLE = { replicas: 1, directory: {} }
const tenants = (count: number): string[] => Array.from({ length: count }, (_, i) => `t${String(i).padStart(2, '0')}`)
const eventually = async (check: () => unknown): Promise<void> => { await vi.waitFor(check, { timeout: 60_000, interval: 100 }) }

/** Cuts a node off, or freezes its child. Returns a function that ends this. */
function cut (node: RaftNode | SpawnedNode): () => void {
  if ('pid' in node) {
    process.kill(node.pid, 'SIGSTOP')
    return () => { process.kill(node.pid, 'SIGCONT') }
  }
  const abort = (): void => { for (const connection of node.libp2p.getConnections()) connection.abort(new Error('cut off')) }
  node.libp2p.addEventListener('connection:open', abort)
  abort()
  return () => { node.libp2p.removeEventListener('connection:open', abort) }
}

interface Call { readonly node: string, readonly name: string, readonly tenant: Client, readonly signal: AbortSignal }

/** Records the calls of a function on several nodes, and each one that begins before an earlier one for its name has returned. */
class Calls {
  readonly all: Call[] = []
  readonly running = new Map<string, Call>()
  readonly overlaps: string[] = []

  on (node: string): PoolWorkFunction {
    return async (tenant, name, signal) => {
      if (this.running.has(name)) this.overlaps.push(name)
      const call = { node, name, tenant, signal }
      this.all.push(call)
      this.running.set(name, call)
      await new Promise(resolve => { signal.addEventListener('abort', resolve) })
      await pause(200)
      this.running.delete(name)
    }
  }

  namesOn (node: string): string[] { return [...this.running.values()].filter(call => call.node === node).map(({ name }) => name).sort() }
}

it('runs the queue and the cron job of each tenant through a kill and a drain', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'])
  const { pool, node } = nodes.get('a')
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-worker-'))
  const child = new Child<WorkerMethods>({ name: 'd', script: programPath('integration/long/pool/support/worker-process.js') })
  const kill = async (): Promise<void> => {
    if (child.running) process.kill(child.pid, 'SIGKILL')
    await child.exited
  }
  onTestFinished(async () => {
    await kill()
    await rm(dataDir, { recursive: true, force: true })
  })
  await child.call('start', { name: 'd', dataDir, bootstrap: node.addresses().map(String) })
  await nodes.until(status => status.nodes.length === 4)
  const names: string[] = []
  const errors: Error[] = []
  const workers = new Map<string, PoolWorker>()
  const work = async (name: string): Promise<void> => {
    workers.set(name, await nodes.get(name).pool.work('jobs', tenantWork(name), { onError: error => errors.push(error) }))
  }
  const owners = async (): Promise<Array<[string, string]>> => {
    const lists = [...workers].map(([on, worker]) => [on, worker.names()] as const)
    if (child.running) lists.push(['d', await child.call('names', {})])
    return lists.flatMap(([on, own]) => own.map(name => [name, on] as [string, string]))
  }
  const expectWork = async (item: string, on: string[]): Promise<void> => {
    for (const name of names) await (await pool.open(name)).queue('mail').push(item)
    await eventually(async () => {
      const found = await owners()
      expect(found.map(([name]) => name).sort()).toEqual(names)
      for (const [name, owner] of found) {
        const tenant = await pool.open(name)
        expect(on).toContain(owner)
        expect(await tenant.getText('ticked')).toBe(owner)
        expect(on).toContain(await tenant.getText(`done/${item}`))
      }
    })
  }
  await work('b')
  await work('c')
  // The spread depends on the peer ids, so tenants are added until each node has one.
  for (const name of tenants(60)) {
    await pool.open(name)
    names.push(name)
    await eventually(async () => { expect(await owners()).toHaveLength(names.length) })
    if (names.length >= 6 && new Set((await owners()).map(([, on]) => on)).size === 3) break
  }
  await nodes.settled()
  await expectWork('first', ['b', 'c', 'd'])

  await kill()
  await expectWork('after the kill', ['b', 'c'])

  await nodes.add('e')
  await pool.drain('b')
  await eventually(() => { expect(workers.get('b')?.names()).toEqual([]) })
  await expectWork('after the drain', ['c'])
  await pool.drain('b', { cancel: true })
  await eventually(() => { expect(workers.get('b')?.names()).not.toEqual([]) })
  expect(errors.filter(error => error instanceof ClosedError)).toEqual([])
}, TIMEOUT)

it('hands names over without overlap, takes over from a node that is cut off, and writes nothing while idle', async () => {
  await using nodes = await PoolNodes.start(['a'], SINGLE)
  const { pool, node: host } = nodes.get('a')
  const [calls, others] = [new Calls(), new Calls()]
  await pool.work('jobs', calls.on('a'))
  const names = tenants(24)
  await Promise.all(names.map(async name => await pool.open(name)))
  await eventually(() => { expect(calls.namesOn('a')).toEqual(names) })

  const web = await nodes.add('web', { hosts: false })
  const worker = await web.pool.work('jobs', calls.on('web'), { ttl: 3_000 })
  await web.pool.work('other/jobs', others.on('web'))
  const shared = async (): Promise<void> => {
    await eventually(async () => {
      const before = calls.all.length
      await pause(1_000)
      expect([calls.all.length, calls.running.size, calls.namesOn('web').length > 0]).toEqual([before, names.length, true])
    })
  }
  await shared()
  expect(worker.names()).toEqual(calls.namesOn('web'))
  expect(calls.all).toHaveLength(names.length + worker.names().length)
  expect(others.namesOn('web')).toEqual(names)

  const lastIndexes = (): unknown[] => host.raft.namespaces().map(namespace => host.raft.joined(namespace)?.stats().lastIndex)
  const idle = lastIndexes()
  await pause(4_000)
  expect(lastIndexes()).toEqual(idle)

  const cutOff = calls.running.get(worker.names()[0]) as Call
  let wasEndedFirst = false
  cutOff.signal.addEventListener('abort', () => {
    queueMicrotask(() => { wasEndedFirst = cutOff.tenant.closed && calls.all.findLast(({ name }) => name === cutOff.name) === cutOff })
  })
  expect(calls.overlaps).toEqual([])
  const reconnect = cut(web.node)
  await eventually(() => { expect(calls.all.filter(({ node, signal }) => node === 'a' && !signal.aborted)).toHaveLength(names.length) })
  expect(wasEndedFirst).toBe(true)
  expect(cutOff.signal.reason).toBeInstanceOf(LeaseLostError)
  await eventually(() => { expect(worker.names()).toEqual([]) })

  // The functions go on for a moment after their signal, which may overlap if the lease is lost.
  calls.overlaps.length = 0
  calls.running.clear()
  reconnect()
  await eventually(() => { expect(calls.namesOn('web')).toContain(cutOff.name) })
  await web.node.shutdown()
  await eventually(() => { expect(calls.running.get(cutOff.name)?.node).toBe('a') })
  expect(calls.overlaps).toEqual([])
  await pool.close()
  expect(calls.all.every(({ signal, tenant }) => signal.aborted && tenant.closed)).toBe(true)
  expect(calls.running.size).toBe(0)
}, TIMEOUT)

it('shares 1,000 names between two nodes, and then writes nothing', async () => {
  await using nodes = await PoolNodes.start(['a'], SINGLE)
  // A directory without hosts, so that no node makes groups for these placements. A worker itself needs no group.
  const directory = await nodes.get('a').node.join('/raft/many', { bootstrap: { mode: 'force' } })
  await directory.ready()
  const placement = JSON.stringify({ state: 'ready', id: '1'.repeat(64), nodes: [nodes.get('a').peer], arriving: [], leaving: [] })
  await directory.batch(tenants(1_000).map(name => ({ type: 'set', key: PLACEMENTS + name, value: placement })))
  await nodes.add('web', { hosts: false })
  const workers = await Promise.all([...nodes.running.values()].map(async ({ node }) => {
    return await (await node.pool('/raft/many', { hosts: false })).work('jobs', () => {})
  }))
  await eventually(() => {
    const [first, second] = workers.map(worker => worker.names())
    expect([first.length + second.length, new Set([...first, ...second]).size]).toEqual([1_000, 1_000])
    expect(Math.min(first.length, second.length)).toBeGreaterThan(400)
  })
  await eventually(async () => {
    const { lastIndex } = directory.stats()
    await pause(5_000)
    expect(directory.stats().lastIndex).toBe(lastIndex)
  })
  await workers[0].close()
  await eventually(() => { expect(workers[1].names()).toHaveLength(1_000) })
}, TIMEOUT)

it('ends with a deletion, and starts again for the next group of the name', async () => {
  await using nodes = await PoolNodes.start(['a'], SINGLE)
  const { pool } = nodes.get('a')
  const calls: Array<Omit<Call, 'node' | 'name'>> = []
  await pool.work('jobs', (tenant, _name, signal) => { calls.push({ tenant, signal }) })
  await pool.open('anna')
  await eventually(() => { expect(calls).toHaveLength(1) })
  await calls[0].tenant.set('plan', 'a function that has returned keeps its handle')
  await pool.delete('anna')
  await eventually(() => { expect([calls[0].signal.aborted, calls[0].tenant.closed]).toEqual([true, true]) })
  const { clusterId } = await pool.open('anna')
  await eventually(() => { expect(calls.map(({ tenant }) => tenant.clusterId === clusterId)).toEqual([false, true]) })
}, TIMEOUT)

it('moves to the group of a restored tenant, and starts for one that is restored under a new name', async () => {
  await using nodes = await PoolNodes.start(['a'], SINGLE)
  const { pool } = nodes.get('a')
  const calls = new Calls()
  await pool.work('jobs', calls.on('a'))
  const anna = await pool.open('anna')
  await anna.set('plan', 'free')
  await eventually(() => { expect(calls.all).toHaveLength(1) })
  await pool.restore('berta', { from: anna.backup() })
  await pool.restore('anna', { from: (await pool.open('berta')).backup(), replace: true })
  await eventually(() => { expect(calls.all.map(({ name }) => name)).toEqual(['anna', 'berta', 'anna']) })
  const [old, , restored] = calls.all
  expect([old.signal.aborted, old.tenant.closed, calls.overlaps]).toEqual([true, true, []])
  expect(await restored.tenant.getText('plan')).toBe('free')
}, TIMEOUT)

it('calls a function again that throws, abandons one that ignores its signal, and checks its arguments', async () => {
  await using nodes = await PoolNodes.start(['a'], SINGLE)
  const { pool } = nodes.get('a')
  await pool.open('anna')
  const errors: string[] = []
  const calls: Array<Omit<Call, 'node' | 'name'>> = []
  const ending = new AbortController()
  const worker = await pool.work('jobs', async (tenant, _name, signal) => {
    if (calls.push({ tenant, signal }) <= 2) throw new Error(`failure ${calls.length}`)
    await new Promise(() => {})
  }, { grace: 100, signal: ending.signal, onError: (error, name) => errors.push(`${name}: ${error.message}`) })
  await eventually(() => { expect(calls.map(({ tenant, signal }) => tenant.closed && signal.aborted)).toEqual([true, true, false]) })
  expect(errors).toEqual(['anna: failure 1', 'anna: failure 2'])

  await expect(pool.work('jobs', () => {})).rejects.toThrow(/runs the work "jobs" .* already/)
  for (const wrong of [['', () => {}], ['x', 1], ['x', () => {}, { ttl: -1 }], ['x', () => {}, { onError: 1 }], ['x', () => {}, { n: 1 }]]) {
    await expect(pool.work(...wrong as Parameters<typeof pool.work>)).rejects.toThrow(InvalidArgumentError)
  }

  ending.abort()
  await worker.close()
  expect(errors[2]).toMatch(/anna: The function has not returned within 100 ms/)
  expect([calls[2].tenant.closed, worker.names()]).toEqual([true, []])
  await pool.work('jobs', () => {})
  await pool.close()
  await expect(pool.work('late', () => {})).rejects.toThrow(ClosedError)
}, TIMEOUT)
