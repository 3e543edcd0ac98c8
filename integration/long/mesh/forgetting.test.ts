import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'
import type { ForgettingResult } from './forgetting-process.js'

it('after 8 hours, a member that has left is no longer dialled, and neither it nor a past client has a row on any disk', async ({ signal }) => {
  const { outcomes, atFirst, later } = await runScenario<ForgettingResult>('forgetting', { hours: 8 }, signal)
  expect(new Set(outcomes)).toEqual(new Set([FOUND]))
  // Otherwise the scenario would look in the wrong place.
  expect(atFirst.memberRows).not.toEqual([])
  expect(later).toEqual({ dials: 0, memberRows: [], clientRows: [] })
})
