import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'

it.for([
  { isMember: true, replacesHub: false },
  { isMember: true, replacesHub: true },
  { isMember: false, replacesHub: false },
  { isMember: false, replacesHub: true }
])('a node whose network was down for two days finds its mesh again (member: $isMember, bootstrap node replaced: $replacesHub)', async (settings, { signal }) => {
  expect(await runScenario('offline', settings, signal)).toEqual({ before: FOUND, itself: FOUND, client: FOUND, member: FOUND })
})
