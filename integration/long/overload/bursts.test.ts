import { describe, expect, it } from 'vitest'
import { WHOLE_TURN_WORK } from '../../../src/requests/handle/backlog.js'
import { latencyOf } from '../../support/overload/bystander.js'
import { OverloadGroup } from '../../support/overload/overload-group.js'
import { BYSTANDER, expectTrueOutcomes, expectUnharmed } from './expectations.js'
import type { FloodReport } from '../../support/overload/flood.js'
import type { OverloadProcess } from '../../support/overload/overload-group.js'

const CALLS = 200_000
/** A leader whose own program blocks it for this long hands over, because it serves nobody. */
const HAND_OVER_MS = 2_500

describe.each([
  { place: 'client', hurried: 'push', patient: 'set' },
  { place: 'leader', hurried: 'set', patient: 'push' }
] as const)('200,000 calls at once on the $place', ({ place, hurried, patient }) => {
  async function burst (operation: 'set' | 'push', requestMs?: number): Promise<FloodReport> {
    await using group = await OverloadGroup.start(place === 'leader' && requestMs !== undefined ? { timeouts: { request: requestMs } } : {})
    const sender = place === 'leader' ? await group.member('leader') : await group.client({ requestMs })
    const options = { namespace: group.namespace, operation, name: 'burst', shape: { count: CALLS } }
    const endObservation = await group.observe(BYSTANDER)
    const report = await sender.call('flood', options)
    const observation = await endObservation()
    if (place === 'leader' && report.blockedMs >= HAND_OVER_MS) {
      expect.soft(observation.losses).toEqual({})
      expect.soft(observation.elections, 'elections').toBeLessThanOrEqual(1)
    } else {
      // The group waits while the loop blocks its leader, so the cron run of that moment may last until the next tick.
      expect.soft(observation.missedTicks, 'missed ticks').toBeLessThanOrEqual(place === 'leader' ? 1 : 0)
      expectUnharmed({ ...observation, missedTicks: 0 })
    }
    await expectTrueOutcomes(group, options, report)
    return report
  }

  it('are done or refused within the default timeout', async () => { await burst(hurried) })

  it('are all done with a long timeout', async () => {
    const { acknowledged, errors } = await burst(patient, 600_000)
    expect({ acknowledged, errors }).toEqual({ acknowledged: CALLS, errors: {} })
  })
})

it('bursts that just fit into one bundle each, from all members and four clients, harm nobody', async ({ annotate }) => {
  await using group = await OverloadGroup.start()
  const senders = [...group.mesh.nodes as OverloadProcess[], ...await Promise.all(Array.from({ length: 4 }, async () => await group.client()))]
  const endObservation = await group.observe(BYSTANDER)
  const reports = await Promise.all(senders.map(async sender => {
    return await sender.call('flood', { namespace: group.namespace, operation: 'set', name: sender.name, shape: { count: WHOLE_TURN_WORK } })
  }))
  const observation = await endObservation()
  await annotate(`slowest quiet write: ${Math.round(latencyOf(observation.writes, 1))} ms`)
  expectUnharmed(observation)
  expect(reports.map(({ acknowledged }) => acknowledged)).toEqual(senders.map(() => WHOLE_TURN_WORK))
})
