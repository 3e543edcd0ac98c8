import { expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'

it('members search the DHT rarely, also those that have joined later, and end their announcements with the namespace', async ({ signal }) => {
  const { searchesInHour, isAnnounced } = await runScenario<{ searchesInHour: number, isAnnounced: boolean[] }>('quiet-members', {}, signal)
  expect(searchesInHour).toBeGreaterThan(0)
  expect(searchesInHour).toBeLessThan(10)
  expect(isAnnounced).toEqual([true, false])
})
