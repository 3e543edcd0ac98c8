/** Holders outlive their group, and follow its recovery. They free what the recovered data has of theirs, and nothing of others. */
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { LockLostError } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { KINDS } from '../../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from '../../kinds/kinds.js'
import type { Client, Cluster } from '../../../src/index.js'

const NS = '/raft/orders'
const ttl = 600_000
const LEARNER = { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } } as const

const at = (port: number) => ({ listen: [`/ip4/127.0.0.1/tcp/${port}`] })

/** Starts a voter, which will be lost, and a learner, which will be recovered. Their data directories begin with `name`. */
async function startGroup (nodes: Nodes, name: string, port: number) {
  const voter = await nodes.add('createNode', `${name} voter`, { ...at(port), bootstrap: [] })
  await voter.join(NS, { ...ALONE, preset: 'local' })
  const learner = await nodes.add('createNode', `${name} learner`, { ...at(port + 1), bootstrap: voter.addresses() })
  const copy = await learner.join(NS, LEARNER)
  const stop = async (): Promise<void> => {
    await copy.barrier()
    await learner.stop()
    await voter.stop()
  }
  return { peers: [...voter.addresses(), ...learner.addresses()], stop }
}

async function recover (nodes: Nodes, name: string, port: number): Promise<Cluster> {
  await recoverGroup({ dataDir: join(nodes.directory, `${name} learner`), namespace: NS, confirm: async () => true })
  const node = await nodes.add('createNode', `${name} learner`, { ...at(port + 1), bootstrap: [] })
  const cluster = await node.join(NS, { preset: 'local' })
  await cluster.ready()
  return cluster as Cluster
}

/** Takes one of everything under this name. */
async function hold (handle: Cluster | Client, name: string) {
  await handle.queue(name).pushMany([{ value: 'release' }, { value: 'fail' }, { value: 'ack' }, { value: 'keep' }])
  const [lease, session] = [await handle.lease({ ttl }), await handle.session({ ttl })]
  await handle.set(`${name}/lease`, '', { lease: lease.id })
  await handle.set(`${name}/session`, '', { lease: session.id })
  const items = await handle.queue(name).pop({ limit: 4, visibility: ttl })
  const [lock, permit] = [await handle.lock(name, { ttl }), await handle.semaphore(name, 1).acquire({ ttl })]
  const leadership = await handle.election(name).campaign('me', { ttl })
  const release = async (): Promise<void> => {
    await lock.release()
    await permit.release()
    await leadership.resign()
    await lease.revoke()
    await session.close()
    await items[0].release()
    await items[1].fail(new Error('no'))
  }
  return { lock, items, release, ids: [lease.id, session.id, items[0].token, lock.token, permit.token, leadership.token] }
}

async function existing (cluster: Cluster, ids: readonly number[]): Promise<number[]> {
  return (await cluster.leases.list()).map(({ id }) => id).filter(id => ids.includes(id))
}

it.each(KINDS)('clients free what they hold in the recovered group: %s', async kind => {
  await using nodes = await Nodes.create()
  const port = await findFreePorts()
  const { peers, stop } = await startGroup(nodes, 'a', port)
  const outside = await nodes.add(kind, 'outside', { bootstrap: [] })
  const clients = [outside.client(NS, { peers }), outside.client(NS, { peers })]
  const [early, late] = [await hold(clients[0], 'early'), await hold(clients[1], 'late')]
  await stop()
  const cluster = await recover(nodes, 'a', port)

  // One client follows before its release, and the other one in it.
  await clients[0].get('a')
  expect([clients[0].clusterId, early.lock.signal.aborted]).toEqual([cluster.clusterId, true])
  for (const [name, { ids, items, release }] of Object.entries({ early, late })) {
    expect(await cluster.tryLock(name)).toBeUndefined()
    await release()
    await items[2].ack()
    expect(await existing(cluster, ids)).toEqual([items[3].token])
    expect(await cluster.tryLock(name)).toBeDefined()
    expect(await cluster.keys({ prefix: name })).toEqual([])
    expect(await cluster.queue(name).counts()).toMatchObject({ ready: 2, taken: 1 })
  }
})

it('a client frees nothing of another holder with the same ids in the recovered group', async () => {
  await using nodes = await Nodes.create()
  const port = await findFreePorts()
  await (await startGroup(nodes, 'a', port)).stop()
  for (const role of ['voter', 'learner']) await cp(join(nodes.directory, `a ${role}`), join(nodes.directory, `b ${role}`), { recursive: true })
  const outside = await nodes.add('createNode', 'outside', { bootstrap: [] })

  // The two logs have the same beginning and different ends, as after a leader's entries were replaced.
  const holdAt = async (name: string) => {
    const { peers, stop } = await startGroup(nodes, name, port)
    const held = await hold(outside.client(NS, { peers }), 'job')
    await stop()
    return held
  }
  const [own, other] = [await holdAt('a'), await holdAt('b')]
  expect(own.ids).toEqual(other.ids)
  const cluster = await recover(nodes, 'b', port)

  await own.release()
  await expect(own.items[2].ack()).rejects.toThrow(LockLostError)
  expect(await existing(cluster, other.ids)).toEqual(other.ids)
  expect(await cluster.queue('job').counts()).toMatchObject({ ready: 0, taken: 4 })
  await other.release()
  expect(await existing(cluster, other.ids)).toEqual([other.items[0].token])
})

it.each(KINDS)('a member that joins the recovered group frees what it holds: %s', async kind => {
  await using nodes = await Nodes.create()
  const port = await findFreePorts()
  const { peers, stop } = await startGroup(nodes, 'a', port)
  const member = await (await nodes.add(kind, 'member', { bootstrap: peers })).join(NS, LEARNER)
  const { ids, items, release } = await hold(member as Cluster, 'job')
  await stop()
  // Until the member misses its leader, it believes that its group works, and would stay.
  await vi.waitFor(() => { expect(member.leader()).toBeUndefined() }, WAIT)
  const cluster = await recover(nodes, 'a', port)
  await vi.waitFor(() => { expect([member.clusterId, member.members().length]).toEqual([cluster.clusterId, 2]) }, WAIT)

  await release()
  expect(await existing(cluster, ids)).toEqual([items[0].token])
  expect(await cluster.queue('job').counts()).toMatchObject({ ready: 2, taken: 2 })
})
