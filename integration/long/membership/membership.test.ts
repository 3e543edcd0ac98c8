import { rm } from 'node:fs/promises'
import { describe, expect, it } from 'vitest'
import { founder, mesh, NS, privateKey, useThreeVoters } from '../../membership/three-voters.js'
import type { NodeProcess } from '../../../test/support/node.js'

describe('membership', () => {
  useThreeVoters()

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
})
