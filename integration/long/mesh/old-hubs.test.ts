import { expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'

// libp2p's peer store drops an address after 60 minutes.
it.for([
  { minutes: 1, transport: 'memory' },
  { minutes: 61, transport: 'memory' },
  { minutes: 61, transport: 'tcp' },
  { minutes: 121, transport: 'memory' }
])('two nodes form one group through two hubs that are $minutes minutes old ($transport)', async (settings, { signal }) => {
  expect(await runScenario('old-hubs', settings, signal)).toEqual({ groups: 1, lockHolders: 1 })
})
