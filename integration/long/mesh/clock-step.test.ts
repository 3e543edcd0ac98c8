import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'

// libp2p drops an address after an hour, a row after six, and a provider record after 48.
it.for([1, 24, 72, -24])('nodes find each other right after the wall clock has stepped by %d hours', async (hours, { signal }) => {
  expect(await runScenario('clock-step', { hours }, signal)).toEqual({ groups: 1, lockHolders: 1, lookUps: [FOUND, FOUND] })
})
