import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { createNode } from '../../../src/index.js'
import type { Client, RaftNode } from '../../../src/index.js'

/** Long enough for a group to become quiet, and to rest five seconds later. */
const IDLE_MS = 15_000

let mesh: Mesh
let outsider: RaftNode

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-idle-' })
  await mesh.startAll(['a', 'b', 'c'])
  outsider = await createNode({ bootstrap: mesh.nodes.map(node => node.address) })
})
afterAll(async () => {
  await outsider?.stop()
  await mesh?.[Symbol.asyncDispose]()
})

async function form (namespace: string): Promise<Client> {
  await mesh.joinAll(namespace, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  for (const node of mesh.nodes) await node.call('ready', { namespace, timeoutMs: 60_000 })
  return outsider.raft.client(namespace)
}

describe('an idle namespace wakes by itself', { timeout: 120_000 }, () => {
  it('when a lease expires', async () => {
    await using client = await form('/raft/idle/lease')
    const { id } = await client.leases.grant({ ttl: IDLE_MS })
    await client.set('held', 'x', { lease: id })
    await using watch = await client.watch({ key: 'held' })
    expect(await watch[Symbol.asyncIterator]().next()).toMatchObject({ value: { type: 'delete' } })
  })

  it('when a cron job is due', async () => {
    await using client = await form('/raft/idle/cron')
    await client.cron.add({ name: 'job', schedule: `*/${IDLE_MS / 1_000} * * * * *`, delivery: 'at-least-once' })
    const handler = vi.fn(async () => {})
    // A long lease, because each renewal would wake the group.
    await client.cron.run('job', handler, { ttl: 600_000 })
    await vi.waitFor(() => { expect(handler).toHaveBeenCalledTimes(2) }, { timeout: 90_000 })
  })

  it('when a follower dies', async () => {
    const namespace = '/raft/idle/member'
    await (await form(namespace)).close()
    await pause(IDLE_MS)
    const leader = await mesh.leader(namespace)
    const tolerance = async (): Promise<unknown> => (await leader.call('stats', { namespace })).faultTolerance
    expect(await tolerance()).toBe(1)
    await mesh.followers(leader)[0].kill('SIGKILL')
    await expect.poll(tolerance, { timeout: 60_000 }).toBe(0)
  })
})
