import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'
import type { ForgettingResult } from './forgetting-process.js'

// A node keeps the addresses of a former member for up to two hours, and the peer store keeps a row for six hours after its last write.
it('a member that has left is not dialled after 8 hours, and neither it nor a past client has a row on any disk after 10', async ({ signal }) => {
  const { outcomes, rowsAtFirst, ...remains } = await runScenario<ForgettingResult>('forgetting', { dialHours: 8, rowHours: 10 }, signal)
  expect(new Set(outcomes)).toEqual(new Set([FOUND]))
  // Otherwise the scenario would look in the wrong place.
  expect(rowsAtFirst).not.toEqual([])
  expect(remains).toEqual({ dials: 0, memberRows: [], clientRows: [] })
})
