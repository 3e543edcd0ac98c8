import { rm } from 'node:fs/promises'
import { generateKeyPair, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import type { NodeProcess } from '../../test/support/node.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'

const NS = '/raft/membership'
// One test expects that the term stays the same, and a busy machine can delay heartbeats for longer than the preset's election timeout.
const founder: RemoteJoinOptions = { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'expect', expect: 3 } }
const joiner: RemoteJoinOptions = { preset: 'local', timeouts: { election: 2_000 }, bootstrap: { mode: 'join' } }

describe('membership', () => {
  let mesh: Mesh
  /** Private key of node c. It survives the loss of the disk, like a key in a vault. */
  let privateKey: Uint8Array

  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-membership-' })
    privateKey = privateKeyToProtobuf(await generateKeyPair('Ed25519'))
    await mesh.startAll(['a', 'b'])
    await mesh.start('c', { privateKey })
    await mesh.joinAll(NS, founder)
  })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

  /** Each test starts with three voters, one of them the leader. */
  beforeEach(async () => {
    expect(mesh.nodes).toHaveLength(3)
    await Promise.all(mesh.nodes.map(async node => await node.call('waitForMembers', { namespace: NS, voters: 3, learners: 0 })))
    await mesh.leader(NS)
  })

  it('a member that an operator removes stays out, is served by the others, and returns after it was added again', async () => {
    const leader = await mesh.leader(NS)
    const [removed, other] = mesh.followers(leader) as [NodeProcess, NodeProcess]
    await leader.call('set', { namespace: NS, key: 'k', value: 'before' })
    const { term } = await leader.call('stats', { namespace: NS })
    const incarnation = (await leader.call('members', { namespace: NS })).find(({ peer }) => peer === removed.peer)?.incarnation
    await expect(leader.call('removeServer', { namespace: NS, peer: removed.peer })).rejects.toThrow(/no voter could fail any more/)

    await leader.call('removeServer', { namespace: NS, peer: removed.peer, force: true })
    await removed.call('waitForState', { namespace: NS, states: ['removed'] })
    // By now, it has asked to join again, and was refused.
    await removed.untilEvent('formation', ({ detail }) => detail.includes('was removed by an operator'), { signal: AbortSignal.timeout(30_000) })
    await removed.call('set', { namespace: NS, key: 'k', value: 'by one that is out' })
    expect(await removed.call('get', { namespace: NS, key: 'k', consistency: 'stale' })).toBe('by one that is out')
    await expect(removed.call('ready', { namespace: NS })).rejects.toThrow(/removed from/)
    expect(await other.call('members', { namespace: NS })).toHaveLength(2)

    await expect(other.call('addVoter', { namespace: NS, peer: removed.peer, incarnation })).rejects.toThrow(/was removed and never comes back/)
    await other.call('addVoter', { namespace: NS, peer: removed.peer })
    await leader.call('waitForMembers', { namespace: NS, voters: 3, timeoutMs: 30_000 })
    await removed.call('ready', { namespace: NS, timeoutMs: 30_000 })
    expect((await leader.call('stats', { namespace: NS })).term).toBe(term)
  })

  it('a member that is removed while it is down does not return after a restart, but does after joinVoter()', async () => {
    const leader = await mesh.leader(NS)
    const [away, other] = mesh.followers(leader) as [NodeProcess, NodeProcess]
    await away.kill('SIGKILL')
    // Without the other follower, the group would have no quorum.
    await expect(leader.call('removeServer', { namespace: NS, peer: other.peer, force: true })).rejects.toThrow(/could not be committed/)
    await leader.call('removeServer', { namespace: NS, peer: away.peer })
    await leader.call('waitForMembers', { namespace: NS, voters: 2 })
    await leader.call('set', { namespace: NS, key: 'k', value: 'while it was away' })

    const back = await mesh.start(away.name, { bootstrap: [leader.address], ...(away.name === 'c' ? { privateKey } : {}) })
    await back.call('join', { namespace: NS, options: founder })
    await back.call('waitForState', { namespace: NS, states: ['removed'] })
    await back.call('joinVoter', { namespace: NS })
    await back.call('ready', { namespace: NS, timeoutMs: 30_000 })
    expect(await back.call('get', { namespace: NS, key: 'k', consistency: 'stale' })).toBe('while it was away')
  })

  it('a refused removal has no effect later: if the leader dies, the two others elect a new one and can write', async () => {
    const leader = await mesh.leader(NS)
    const [away, other] = mesh.followers(leader) as [NodeProcess, NodeProcess]
    const restart = async (node: NodeProcess): Promise<NodeProcess> => {
      const back = await mesh.start(node.name, { bootstrap: [other.address], ...(node.name === 'c' ? { privateKey } : {}) })
      await back.call('join', { namespace: NS, options: founder })
      return back
    }
    await away.kill('SIGKILL')
    await expect(leader.call('removeServer', { namespace: NS, peer: other.peer, force: true })).rejects.toThrow(/could not be committed/)
    await leader.kill('SIGKILL')
    const back = await restart(away)
    await mesh.leader(NS, { among: [other, back] })
    await other.call('set', { namespace: NS, key: 'k', value: 'without the leader of before' })
    await restart(leader)
  })

  it('the leader can leave: the others elect a new one, and it can return as a new member', async () => {
    const leader = await mesh.leader(NS)
    const others = mesh.followers(leader)
    await leader.call('leaveGroup', { namespace: NS })
    const successor = await mesh.leader(NS, { among: others })
    expect(await successor.call('members', { namespace: NS })).toHaveLength(2)
    await leader.call('join', { namespace: NS, options: founder })
    await leader.call('ready', { namespace: NS, timeoutMs: 30_000 })
    await successor.call('waitForMembers', { namespace: NS, voters: 3, learners: 0 })
  })

  it('a member with a wiped disk returns as a new incarnation, which replaces the old one', async () => {
    const wiped = mesh.node('c')
    await mesh.node('a').call('set', { namespace: NS, key: 'k', value: 'v' })
    const incarnations = async (node: NodeProcess): Promise<string[]> =>
      (await node.call('members', { namespace: NS })).filter(({ peer }) => peer === wiped.peer).map(({ incarnation }) => incarnation)
    const before = await incarnations(mesh.node('a'))
    expect(before).toHaveLength(1)
    await wiped.kill('SIGKILL')
    await rm(mesh.dataDir('c'), { recursive: true })

    const back = await mesh.start('c', { privateKey })
    expect(back.peer).toBe(wiped.peer)
    await back.call('join', { namespace: NS, options: founder })
    await back.call('waitForMembers', { namespace: NS, voters: 3, learners: 0, timeoutMs: 30_000 })
    await back.call('barrier', { namespace: NS })
    expect(await back.call('get', { namespace: NS, key: 'k', consistency: 'stale' })).toBe('v')
    const after = await incarnations(back)
    expect(after).toHaveLength(1)
    expect(after).not.toEqual(before)
  })

  it('a learner can read and write, and never votes', async () => {
    const learner = await mesh.start('d')
    await learner.call('join', { namespace: NS, options: { ...joiner, role: 'learner' } })
    await learner.call('waitForMembers', { namespace: NS, voters: 3, learners: 1 })
    await learner.call('set', { namespace: NS, key: 'k', value: 'by the learner' })
    expect(await learner.call('get', { namespace: NS, key: 'k' })).toBe('by the learner')
    // With two of three voters gone there is no quorum, because a learner does not count.
    const leader = await mesh.leader(NS)
    for (const follower of mesh.nodes.filter(node => node !== leader && node !== learner)) await follower.kill('SIGKILL')
    await expect(leader.call('set', { namespace: NS, key: 'k', value: 'without a quorum', timeoutMs: 1_500 })).rejects.toThrow()
  })
})
