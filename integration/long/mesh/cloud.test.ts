import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'

it('a client and a new node find a member with a private address, to which their entry node is not connected', async ({ signal }) => {
  expect(await runScenario('cloud', {}, signal)).toEqual({ isApart: true, client: FOUND, newcomer: FOUND })
})
