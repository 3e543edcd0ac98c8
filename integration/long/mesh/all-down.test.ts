import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'

it('members that were all down for days find each other without a working bootstrap address', async ({ signal }) => {
  expect(await runScenario('all-down', { first: 'down' }, signal)).toEqual([FOUND, FOUND, FOUND])
})

it.for(['open', 'closed'])('a member that ran alone for days with its namespace %s still has the addresses of the others', async (first, { signal }) => {
  expect(await runScenario('all-down', { first }, signal)).toEqual([FOUND, FOUND, FOUND])
})
