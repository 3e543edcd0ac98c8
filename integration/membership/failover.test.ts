import { describe, expect, it } from 'vitest'
import { now } from '../../test/support/rpc.js'
import { expectNothingLost, mesh, NS, options, startAgain, useFailoverGroup, writeStream } from './failover-group.js'

describe('failover', () => {
  useFailoverGroup()

  it('loses no acknowledged write when the leader is killed twice under load', async () => {
    const stream = writeStream()
    for (let round = 1; round <= 2; round++) {
      await stream.untilAcknowledged(stream.acknowledged.length + 200)
      const victim = await mesh.leader(NS)
      const killedAt = now()
      expect(await victim.kill('SIGKILL')).toEqual({ code: null, signal: 'SIGKILL' })
      await stream.firstBegunAfter(killedAt)
      await stream.untilAcknowledged(stream.acknowledged.length + 200)
      expect((await mesh.leader(NS)).name).not.toBe(victim.name)
      await startAgain(victim.name)
    }
    await stream.stop()
    await expectNothingLost(stream)
  })

  it('fails no write when the leader restarts, because it hands leadership over first', async () => {
    const stream = writeStream()
    await stream.untilAcknowledged(200)
    const leader = await mesh.leader(NS)
    await leader.stop()
    await stream.untilAcknowledged(stream.acknowledged.length + 200)
    await startAgain(leader.name)
    await stream.stop()
    await expectNothingLost(stream)
    expect([...stream.refused.keys()]).toEqual([])
  })

  it('acknowledges no write and serves no read without a quorum, and does both when the quorum is back', async () => {
    const leader = await mesh.leader(NS)
    await leader.call('set', { namespace: NS, key: 'k', value: 'before' })
    const names = mesh.followers(leader).map(node => node.name)
    await Promise.all(mesh.followers(leader).map(async node => await node.kill('SIGKILL')))
    await expect(leader.call('set', { namespace: NS, key: 'k', value: 'alone', timeoutMs: 1_500 })).rejects.toThrow()
    await expect(leader.call('get', { namespace: NS, key: 'k', timeoutMs: 1_500 })).rejects.toThrow()
    expect(['before', 'alone']).toContain(await leader.call('get', { namespace: NS, key: 'k', consistency: 'stale' }))

    await Promise.all(names.map(async name => {
      const back = await mesh.start(name, { bootstrap: [leader.address] })
      await back.call('join', { namespace: NS, options })
    }))
    await mesh.leader(NS)
    await mesh.nodes[1]?.call('set', { namespace: NS, key: 'k', value: 'after' })
    for (const node of mesh.nodes) expect(await node.call('get', { namespace: NS, key: 'k' })).toBe('after')
  })
})
