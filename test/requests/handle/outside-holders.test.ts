import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { writeForHolder } from '../../../src/requests/handle/outside-holders.js'
import { World } from '../../recipes/support/world.js'

let world: World
beforeEach(() => { world = new World() })
afterEach(() => { world.close() })

it('asks only before the first write for a bare id, because the leader checks the others', async () => {
  const client = world.client()
  const { id: lease } = await world.run(client.leases.grant({ ttl: 60_000 }))
  const [ask, propose] = [vi.spyOn(client, 'ask'), vi.spyOn(client, 'propose')]
  for (const key of ['a', 'b', 'c']) await world.run(writeForHolder(client, {}, async ({ handle }) => await handle.set(key, '', { lease })))
  expect(ask).toHaveBeenCalledTimes(1)
  expect(propose.mock.calls.map(([, , options]) => options?.absorbed)).toEqual([0, 0, 0])
})
