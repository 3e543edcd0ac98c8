import { expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'

it.for(['stops', 'crashes'])('a founding takes no longer if an unrelated node %s meanwhile', async (fate, { signal }) => {
  const undisturbedMs = await runScenario<number>('bystander', { fate: 'stays' }, signal)
  expect(await runScenario<number>('bystander', { fate }, signal)).toBeLessThan(1.25 * undisturbedMs)
})
