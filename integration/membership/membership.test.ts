import { describe, expect, it } from 'vitest'
import { founder, joiner, mesh, NS, useThreeVoters } from './three-voters.js'
import type { NodeProcess } from '../../test/support/node.js'

describe('membership', () => {
  useThreeVoters()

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
