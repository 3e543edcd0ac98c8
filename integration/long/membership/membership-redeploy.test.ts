import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import type { NodeProcess } from '../../../test/support/node.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'

const NS = '/raft/redeploy'
const options: RemoteJoinOptions = { preset: 'local', replaceAfter: 1_500, maxVoters: 3 }

/** All tests use the same group. Each one ends with three nodes that are ready. */
describe('ordinary life of a group of three', () => {
  let mesh: Mesh
  let next = 0

  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-redeploy-' })
    await mesh.startAll(['a', 'b', 'c'])
    await mesh.joinAll(NS, { ...options, bootstrap: { mode: 'expect', expect: 3 } })
    await Promise.all(mesh.nodes.map(async node => { await node.call('ready', { namespace: NS, timeoutMs: 50_000 }) }))
  })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

  async function startNew (): Promise<NodeProcess> {
    const node = await mesh.start(`new-${++next}`)
    await node.call('join', { namespace: NS, options: { ...options, bootstrap: { mode: 'join' } } })
    return node
  }

  async function write (value: string): Promise<void> {
    await mesh.nodes[0]?.call('set', { namespace: NS, key: value, value })
  }

  it('can be redeployed with fresh disks, one node after the other, by waiting only for ready()', async () => {
    for (const node of mesh.nodes) {
      await write(`before ${node.name}`)
      await node.kill('SIGKILL')
      await (await startNew()).call('ready', { namespace: NS, timeoutMs: 60_000 })
    }
    await write('after')
    const [node] = mesh.nodes as [NodeProcess]
    expect(await node.call('keys', { namespace: NS })).toEqual(['after', 'before a', 'before b', 'before c'])
    expect((await node.call('stats', { namespace: NS })).faultTolerance).toBe(1)
  })

  it('keeps its quorum when a fourth node joins and stops, and then one of the three dies', async () => {
    const fourth = await startNew()
    await fourth.call('waitForMembers', { namespace: NS, voters: 3 })
    await fourth.call('ready', { namespace: NS, timeoutMs: 30_000 })
    // Ctrl-C does the same.
    await fourth.stop()
    const [, victim] = mesh.nodes as [NodeProcess, NodeProcess]
    await victim.kill('SIGKILL')
    await write('with two of three')
    await (await startNew()).call('ready', { namespace: NS, timeoutMs: 60_000 })
  })

  it('survives when two of its three voters die one after the other, because two learners replace them', async () => {
    const members = await mesh.nodes[0]?.call('waitForMembers', { namespace: NS, voters: 3, timeoutMs: 30_000 })
    const [first, second] = (members ?? []).filter(({ voter }) => voter).map(({ peer }) => mesh.byPeer(peer)) as [NodeProcess, NodeProcess]
    const learners = await Promise.all([startNew(), startNew()])
    const allReady = async (): Promise<void> => { await Promise.all(learners.map(async node => { await node.call('ready', { namespace: NS, timeoutMs: 30_000 }) })) }
    await allReady()
    for (const voter of [first, second]) {
      await voter.kill('SIGKILL')
      await allReady()
    }
    await write('with one of the first three')
  })

  it('gives the vote of a node that leaves for good to a learner, so that its disk can be deleted', async () => {
    const learner = await startNew()
    await learner.call('ready', { namespace: NS, timeoutMs: 30_000 })
    const [leaving] = mesh.nodes as [NodeProcess]
    await leaving.call('stopForGood', null)
    await leaving.exited
    await learner.call('ready', { namespace: NS, timeoutMs: 10_000 })
    const members = await learner.call('members', { namespace: NS })
    expect(members.map(({ peer }) => peer)).not.toContain(leaving.peer)
    expect(members.filter(({ voter }) => voter)).toHaveLength(3)
  })
})
