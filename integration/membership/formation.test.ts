import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import type { NodeProcess } from '../../test/support/node.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'

const auto: RemoteJoinOptions = { preset: 'local', bootstrap: { timeout: 3_000 } }

let mesh: Mesh
let a: NodeProcess
let b: NodeProcess
let c: NodeProcess

/** All tests use the same three processes. Each test has a new namespace. */
let namespace: string
let count = 0

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-formation-' });
  [a, b, c] = await mesh.startAll(['a', 'b', 'c']) as [NodeProcess, NodeProcess, NodeProcess]
})
beforeEach(() => { namespace = `/raft/formation/${++count}` })
afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

async function join (node: NodeProcess, options: RemoteJoinOptions = auto): Promise<void> {
  await node.call('join', { namespace, options })
}

/** Expects one group: all nodes have the same cluster id, the same voters and the same leader. */
async function expectOneGroup (...nodes: NodeProcess[]): Promise<NodeProcess> {
  await Promise.all(nodes.map(async node => await node.call('waitForMembers', { namespace, voters: nodes.length, learners: 0, timeoutMs: 30_000 })))
  const leader = await mesh.leader(namespace, { among: nodes })
  const stats = await Promise.all(nodes.map(async node => await node.call('stats', { namespace })))
  expect(new Set(stats.map(each => each.clusterId)).size).toBe(1)
  const members = await Promise.all(nodes.map(async node => (await node.call('members', { namespace })).map(member => member.peer).sort()))
  for (const each of members) expect(each).toEqual(nodes.map(node => node.peer).sort())
  return leader
}

const expectForming = async (node: NodeProcess): Promise<void> => { expect(['forming', 'joining']).toContain((await node.call('stats', { namespace })).state) }

describe('formation', () => {
  it('forms one group when all nodes start at the same time', async () => {
    await mesh.joinAll(namespace, auto)
    await expectOneGroup(a, b, c)
  })

  it('forms one group when the nodes start one after the other, the entry node last', async () => {
    await join(c)
    await join(b)
    await c.untilEvent('formation', detail => detail.namespace === namespace && detail.phase === 'discovering')
    await join(a)
    await expectOneGroup(a, b, c)
  })

  it('lets a late node join, gives it a vote, and copies the earlier writes to it', async () => {
    await Promise.all([join(a), join(b)])
    await expectOneGroup(a, b)
    await a.call('set', { namespace, key: 'early', value: 'bird' })

    await join(c)
    await expectOneGroup(a, b, c)
    await c.call('barrier', { namespace })
    expect(await c.call('get', { namespace, key: 'early', consistency: 'stale' })).toBe('bird')
  })

  it('forms a group of one node, which a second one joins', async () => {
    await join(a, { preset: 'local', bootstrap: { timeout: 1_000 } })
    await expectOneGroup(a)
    expect((await a.call('stats', { namespace })).provisional).toBe(true)
    await a.call('set', { namespace, key: 'k', value: 'alone' })

    await join(b)
    await expectOneGroup(a, b)
    expect(await b.call('get', { namespace, key: 'k' })).toBe('alone')
  })

  it('force: forms a group alone and at once. join: never forms a group, and waits for one', async () => {
    await join(b, { preset: 'local', bootstrap: { mode: 'join', timeout: 500 } })
    // This is longer than its whole formation phase.
    await expect(b.call('waitForLeader', { namespace, timeoutMs: 1_500 })).rejects.toThrow()
    await expectForming(b)

    await join(a, { preset: 'local', bootstrap: { mode: 'force', timeout: 60_000 } })
    await expectOneGroup(a, b)
  })

  it('expect: forms a group when all nodes are present, not before, and without waiting for the timeout', async () => {
    const expect3: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 3, timeout: 60_000 } }
    await Promise.all([join(a, expect3), join(b, expect3)])
    await Promise.all([a, b].map(async node => await expect(node.call('waitForLeader', { namespace, timeoutMs: 1_500 })).rejects.toThrow()))
    for (const node of [a, b]) await expectForming(node)

    const joinedAt = performance.now()
    await join(c, expect3)
    await expectOneGroup(a, b, c)
    expect(performance.now() - joinedAt).toBeLessThan(30_000)
  })

  it('expect: refuses a node that expects another number, and names both numbers in the error', async () => {
    await join(a, { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } })
    await expect(join(b, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })).rejects.toThrow(/by "expect:2", and \w+ by "expect:3"/)
    await expectForming(a)
    await join(b, { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } })
    await expectOneGroup(a, b)
  })
})

describe('restart', () => {
  const identities = async (node: NodeProcess): Promise<string[]> => (await node.call('members', { namespace })).map(({ peer, incarnation }) => `${peer} ${incarnation}`)

  function restarted (): void {
    [a, b, c] = ['a', 'b', 'c'].map(name => mesh.node(name)) as [NodeProcess, NodeProcess, NodeProcess]
  }

  it('of one node: it returns as the same member of the same group', async () => {
    await mesh.joinAll(namespace, auto)
    const leader = await expectOneGroup(a, b, c)
    await leader.call('set', { namespace, key: 'k', value: 'before' })
    const before = await identities(leader)
    const [follower] = mesh.followers(leader) as [NodeProcess]
    await follower.stop()
    await leader.call('set', { namespace, key: 'k', value: 'meanwhile' })

    const back = await mesh.start(follower.name)
    restarted()
    expect(back.peer).toBe(follower.peer)
    await join(back)
    await back.call('barrier', { namespace })
    expect(await back.call('get', { namespace, key: 'k', consistency: 'stale' })).toBe('meanwhile')
    await expectOneGroup(a, b, c)
    expect(await identities(back)).toEqual(before)
  })

  it('of all nodes, killed at once and started in another order on new ports: they are the same group with the same data', async () => {
    await mesh.joinAll(namespace, auto)
    const leader = await expectOneGroup(a, b, c)
    const { clusterId } = await leader.call('stats', { namespace })
    for (let i = 0; i < 20; i++) await leader.call('set', { namespace, key: `k${i}`, value: `v${i}` })
    await Promise.all(mesh.nodes.map(async node => await node.kill('SIGKILL')))

    await mesh.startAll(['c', 'a', 'b'])
    restarted()
    await mesh.joinAll(namespace, auto)
    const successor = await expectOneGroup(a, b, c)
    expect((await successor.call('stats', { namespace })).clusterId).toBe(clusterId)
    for (const node of mesh.nodes) {
      await node.call('barrier', { namespace })
      expect(await node.call('dump', { namespace, prefix: 'k' })).toHaveLength(20)
    }
  })

  it('of all nodes, one after the other: the group works all the time', async () => {
    await mesh.joinAll(namespace, auto)
    await expectOneGroup(a, b, c)
    for (const name of ['a', 'b', 'c']) {
      await mesh.node(name).stop()
      await mesh.nodes[0]?.call('set', { namespace, key: `without ${name}`, value: 'yes' })
      await join(await mesh.start(name))
      await mesh.node(name).call('barrier', { namespace })
    }
    restarted()
    await expectOneGroup(a, b, c)
    for (const node of mesh.nodes) expect(await node.call('keys', { namespace, prefix: 'without' })).toEqual(['without a', 'without b', 'without c'])
  })
})
