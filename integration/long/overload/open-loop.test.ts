import { expect, it } from 'vitest'
import { OverloadGroup } from '../../support/overload/overload-group.js'
import { checkedFlood } from './expectations.js'

/** Longer than the default timeout of a request, and than the leases of the bystander. */
const FLOOD_MS = 15_000
/** Tells a slower group from a collapse. Where the caller shares two cores with the members, 0.5 is usual. The simulation asks for 0.8. */
const USEFUL_SHARE = 0.2

it.each(['its own', 'another'])('a client that pushes five times too fast costs a bystander in %s namespace nothing', async place => {
  await using group = await OverloadGroup.start()
  const namespace = place === 'another' ? '/raft/noisy' : group.namespace
  if (namespace !== group.namespace) {
    await group.join(namespace)
    // If one node leads both, the balancer moves a leader, with or without a flood.
    await expect.poll(async () => await group.member('leader') !== await group.member('leader', namespace), { timeout: 60_000 }).toBe(true)
  }
  const client = await group.client({ namespace })
  const pushes = { namespace, operation: 'push' } as const
  const closedLoop = await client.call('flood', { ...pushes, name: 'capacity', shape: { concurrency: 1_024, ms: 5_000 } })
  const best = Math.max(...closedLoop.bySecond)
  const report = await checkedFlood(group, client, { ...pushes, name: 'flood', shape: { rate: 5 * best, ms: FLOOD_MS } })
  expect(report.refused, JSON.stringify(report)).toBeGreaterThan(0)
  expect(report.usefulRate, JSON.stringify(report)).toBeGreaterThan(USEFUL_SHARE * closedLoop.usefulRate)
})
