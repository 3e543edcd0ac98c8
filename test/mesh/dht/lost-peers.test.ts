import { expect, it } from 'vitest'
import { LostPeers } from '../../../src/mesh/dht/lost-peers.js'
import { ManualClock } from '../../node/support/manual-clock.js'

it('peers that were only named do not displace a lost peer that this node had relied on', async () => {
  const clock = new ManualClock()
  const lost = new LostPeers(clock)
  const fail = (id: string, wasKnown: boolean): void => {
    lost.failed({ id: id as never, addresses: [] }, { wasKnown, hasLeft: false, isCutOff: false })
  }
  fail('known', true)
  for (let i = 0; i < 2_000; i++) fail(`named ${i}`, false)
  expect([lost.isAvoided('named 0'), lost.isAvoided('named 1999')]).toEqual([false, true])
  await clock.advance(60_000)
  expect(lost.due(false).map(({ id }) => id)).toEqual(['known'])
})
