import { multiaddr } from '@multiformats/multiaddr'
import { describe, it } from 'vitest'
import { now } from '../../../test/support/rpc.js'
import { expectNothingLost, mesh, NS, options, outsider, startAgain, useFailoverGroup, writeStream } from '../../membership/failover-group.js'
import type { NodeProcess } from '../../../test/support/node.js'

describe('failover', () => {
  useFailoverGroup()

  it('continues to write while a follower is killed and restarted', async () => {
    const stream = writeStream()
    await stream.untilAcknowledged(200)
    const leader = await mesh.leader(NS)
    const [follower] = mesh.followers(leader) as [NodeProcess]
    await follower.kill('SIGKILL')
    await stream.untilAcknowledged(stream.acknowledged.length + 200)
    await startAgain(follower.name)
    await stream.stop()
    await expectNothingLost(stream)
  })

  it('has every acknowledged write after all nodes were killed at once under load', async () => {
    const stream = writeStream()
    await stream.untilAcknowledged(300)
    await Promise.all(mesh.nodes.map(async node => await node.kill('SIGKILL')))
    const back = await mesh.startAll(['b', 'c', 'a'])
    await mesh.joinAll(NS, options)
    await mesh.leader(NS)
    // The client knows only the old addresses, so it needs a new one.
    await Promise.all(back.map(async node => await outsider.libp2p.dial(node.info.addresses.map(address => multiaddr(address)))))
    await stream.firstBegunAfter(now())
    await stream.stop()
    await expectNothingLost(stream)
  })

  it('replaces a leader that was paused for longer than the election timeout, and makes it a follower', async () => {
    const stream = writeStream()
    await stream.untilAcknowledged(100)
    const leader = await mesh.leader(NS)
    const stoppedAt = now()
    leader.signal('SIGSTOP')
    try {
      await Promise.any(mesh.followers(leader).map(async node =>
        await node.untilEvent('leader', detail => detail.namespace === NS && detail.leader === node.peer, { after: stoppedAt, signal: AbortSignal.timeout(20_000) })))
      await stream.firstBegunAfter(now())
    } finally {
      leader.signal('SIGCONT')
    }
    await leader.call('waitForState', { namespace: NS, states: ['follower'] })
    await stream.untilAcknowledged(stream.acknowledged.length + 100)
    await stream.stop()
    await expectNothingLost(stream)
  })
})
