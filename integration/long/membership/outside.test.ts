/** Tests `leave`, `joinVoter` and `destroy` on a node whose view of its group is out of date. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { MembershipError, NoLeaderError } from '../../../src/index.js'
import { MemberAdmin } from '../../../src/requests/member/member-admin.js'
import { KINDS } from '../../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from '../../kinds/kinds.js'
import type { Cluster } from '../../../src/index.js'
import type { AnyNode } from '../../kinds/kinds.js'

const NS = '/raft/outside'
const KEYED = { preset: 'local', encryptionKey: new Uint8Array(32).fill(7) } as const
const FIRST = { ...KEYED, ...ALONE }
const LEARNER = { ...KEYED, role: 'learner', bootstrap: { mode: 'join' } } as const

const lists = (cluster: Cluster, node: AnyNode): boolean => cluster.members().some(({ peer }) => peer.equals(node.peerId))
/** Resolves once the node has opened the group, and is no member of it. */
const whenJoining = async (cluster: Cluster): Promise<void> => {
  await expect.poll(() => cluster.state() === 'joining' && cluster.stats().clusterId !== '', WAIT).toBe(true)
}

afterEach(() => { vi.restoreAllMocks() })

describe('leave', () => {
  it.each(KINDS)('of a voter that has lost its copy resolves only once the group has removed it: %s', async kind => {
    await using nodes = await Nodes.create()
    const [a, b, c] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b'), await nodes.add(kind, 'c')]
    const options = { ...KEYED, bootstrap: { mode: 'expect', expect: 3 } } as const
    const [first, second] = await Promise.all([a, b, c].map(async node => await node.join(NS, options)))
    await first.ready(WAIT)
    await second.close()
    await c.raft.dropData(NS)
    await expect.poll(() => first.leader(), WAIT).toBeUndefined()
    const wiped = await c.join(NS, options)
    await whenJoining(wiped)
    await expect(wiped.leave({ timeout: 2_000 })).rejects.toThrow()
    expect(wiped.state()).toBe('joining')

    // The leader refuses the new incarnation, so only the old one is a member.
    vi.spyOn(MemberAdmin.prototype, 'admit').mockRejectedValue(new MembershipError('not now'))
    await b.join(NS, options)
    await first.set('key', 'value')
    await wiped.leave()
    await first.barrier()
    expect(lists(first, c)).toBe(false)
  })

  it.each(['new', 'removed'])('removes a %s node whose request to join was on its way', async past => {
    await using nodes = await Nodes.create()
    const [a, b] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')]
    const leader = await a.join(NS, FIRST)
    const removed = past === 'removed' ? await b.join(NS, LEARNER) : undefined
    if (removed !== undefined) {
      await removed.ready(WAIT)
      await leader.removeServer(b.peerId, { force: true })
      await expect.poll(() => removed.state(), WAIT).toBe('removed')
    }
    const [arrived, delay] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const admit = Reflect.get(MemberAdmin.prototype, 'admit')
    const admitting = vi.spyOn(MemberAdmin.prototype, 'admit').mockImplementation(async function (this: MemberAdmin, ...args) {
      arrived.resolve()
      await delay.promise
      return await admit.apply(this, args)
    })
    const joining = removed ?? await b.join(NS, LEARNER)
    if (removed !== undefined) await expect(removed.joinVoter({ signal: AbortSignal.timeout(1) })).rejects.toThrow()
    await arrived.promise
    await expect(joining.leave({ timeout: 500 })).rejects.toThrow(NoLeaderError)
    const leaving = joining.leave()
    delay.resolve()
    await leaving
    await Promise.allSettled(admitting.mock.results.map(({ value }) => value))
    expect(lists(leader, b)).toBe(false)
  })

  it.each(['refuses it', 'is deleted', 'is gone'])('of a node that never was a member works if the group %s', async fate => {
    await using nodes = await Nodes.create()
    const [a, b] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')]
    const leader = await a.join(NS, FIRST)
    vi.spyOn(MemberAdmin.prototype, 'admit').mockRejectedValue(new MembershipError('not now'))
    const joining = await b.join(NS, LEARNER)
    await whenJoining(joining)
    if (fate === 'is deleted') await leader.destroy()
    if (fate === 'is gone') await a.stop()
    await joining.leave(fate === 'is gone' ? { force: true, timeout: 1_000 } : {})
    expect(joining.state()).toBe('closed')
  })
})

describe.each(KINDS)('a removed node of %s', kind => {
  it('comes back by a joinVoter that no leader has answered in time, and only once', async () => {
    await using nodes = await Nodes.create()
    const [a, b] = [await nodes.add('createNode', 'a'), await nodes.add(kind, 'b')]
    const before = await a.join(NS, FIRST)
    const learner = await b.join(NS, LEARNER)
    await learner.ready(WAIT)
    await learner.close()
    await before.removeServer(b.peerId, { force: true })
    await before.close()

    const unaware = await b.join(NS, { ...LEARNER, timeouts: { request: 500 } })
    expect(await unaware.joinVoter()).toEqual({ voter: false, reason: expect.stringContaining('it goes on asking') })
    const leader = await a.join(NS, FIRST)
    await expect.poll(() => lists(leader, b), WAIT).toBe(true)
    await unaware.ready(WAIT)
    await leader.removeServer(b.peerId, { force: true })
    await expect.poll(() => unaware.state(), WAIT).toBe('removed')

    await expect(unaware.joinVoter({ signal: AbortSignal.abort() })).rejects.toMatchObject({ name: 'AbortError' })
    await expect(unaware.transferLeadership()).rejects.toThrow('An operator has removed this node')
    expect(lists(leader, b)).toBe(false)
  })
})

it('destroy of a spawned node spares a merged group that a busy application has not heard of', async () => {
  await using nodes = await Nodes.create()
  const outside = await nodes.add('spawnNode', 'outside')
  const groups = await Promise.all(['left', 'right'].map(async name => {
    const node = await nodes.add('spawnNode', name, { bootstrap: [] })
    const cluster = await node.join(NS, { ...FIRST, onSplit: 'keep-both' })
    await cluster.set(name, name)
    await cluster.setRole(outside.peerId, 'admin')
    return { node, cluster, id: String(cluster.clusterId) }
  }))
  const [stays, gives] = groups.sort((a, b) => a.id < b.id ? -1 : 1)
  const client = outside.client(NS, { peers: gives.node.addresses(), encryptionKey: KEYED.encryptionKey })
  await client.keys()
  const hub = await nodes.add('createNode', 'hub', { bootstrap: groups.flatMap(({ node }) => node.addresses()) })
  await hub.join(NS, { ...LEARNER, onSplit: 'keep-both' })
  await expect.poll(() => gives.cluster.clusterId, WAIT).toBe(stays.id)
  await expect.poll(async () => await client.keys(), WAIT).toEqual(['left', 'right'])

  for (const handle of [gives.cluster, client]) {
    // A busy application still sees the old cluster id, because it has not read the child's report.
    const stale = vi.spyOn(handle, 'clusterId', 'get').mockReturnValue(gives.id)
    await expect(handle.destroy()).rejects.toThrow(MembershipError)
    stale.mockRestore()
  }
  expect(await stays.cluster.keys()).toEqual(['left', 'right'])
  await gives.cluster.ready(WAIT)
  await gives.cluster.destroy()
})
