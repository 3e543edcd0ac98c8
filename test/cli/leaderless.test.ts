import { expect, it } from 'vitest'
import { watchLeaderless } from '../../src/cli/leaderless.js'
import { withFaults } from '../../src/node/readiness/node-readiness.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { Cluster } from '../../src/index.js'

function leaderless (): { cluster: Cluster, facts: { state: string, faults: string[] } } {
  const facts = { state: 'follower', faults: ['node c does not answer'] }
  const cluster = Object.assign(new EventTarget(), { leader: () => undefined, state: () => facts.state, stats: () => facts })
  return { cluster: cluster as unknown as Cluster, facts }
}

it('reports the missing voters once, again when they change, and not after the handle is closed', async () => {
  const { cluster, facts } = leaderless()
  const clock = new ManualClock()
  const reports: string[] = []
  watchLeaderless(cluster, clock, faults => { reports.push(faults.join()) })
  await clock.advance(20_000)
  facts.faults = ['node b does not answer']
  await clock.advance(20_000)
  Object.assign(facts, { state: 'closed', faults: ['node a does not answer'] })
  cluster.dispatchEvent(new CustomEvent('state'))
  await clock.advance(20_000)
  expect(reports).toEqual(['node c does not answer', 'node b does not answer'])
})

it('names the missing voters in the reason of a probe', () => {
  expect(withFaults('there is no leader', leaderless().cluster)).toBe('there is no leader: node c does not answer')
})
