import { expect, it } from 'vitest'
import { OverloadGroup } from '../../support/overload/overload-group.js'
import type { OverloadProcess } from '../../support/overload/overload-group.js'

const sumOfRefusals = async (members: readonly unknown[]): Promise<number> => {
  const costs = await Promise.all(members.map(member => (member as OverloadProcess).call('waitCosts', null)))
  return costs.reduce((sum, { refused }) => sum + refused, 0)
}

it('delivers 5,000 awaited results without a refusal or an election', async () => {
  await using group = await OverloadGroup.start()
  const [client, observed] = await Promise.all([group.client(), group.observe()])
  await client.call('startWaits', { namespace: group.namespace, kind: 'results', count: 5_000 })
  await client.call('endWaits', { count: 1 })
  await client.call('endWaits', { count: 4_999 })
  expect(await sumOfRefusals(group.mesh.nodes)).toBe(0)
  expect(await observed()).toMatchObject({ elections: 0 })
}, 300_000)

it('serves 10,000 watches of each of three clients after the death of a follower, in the same term', async () => {
  await using group = await OverloadGroup.start()
  const { namespace } = group
  const clients = await Promise.all([group.client(), group.client(), group.client()])
  const [leader, follower] = [await group.member('leader'), await group.member('follower')]
  const { term } = await leader.call('stats', { namespace })
  await Promise.all(clients.map(client => client.call('startWaits', { namespace, kind: 'prefixes', count: 10_000 })))
  await Promise.all(clients.map(client => client.call('endWaits', { count: 100 })))
  await follower.kill()
  for (const client of clients) await client.call('endWaits', { count: 9_900 })
  expect(await sumOfRefusals([leader])).toBe(0)
  expect(await leader.call('stats', { namespace })).toMatchObject({ term })
}, 300_000)
