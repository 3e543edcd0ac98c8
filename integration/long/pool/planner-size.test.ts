import { expect, it } from 'vitest'
import { measurePlanner, PLANNER_SIZES, plannerTable } from '../../../bench/scenarios/planner.js'

it('the planner moves only the copies of a lost or drained node, among 1,000 nodes and a million namespaces', () => {
  const results = measurePlanner(PLANNER_SIZES)
  console.warn(plannerTable(results))
  const [nothing, lost, drained, added, zoneLost] = results
  // The node's zone has 334 nodes, which share one copy of each namespace.
  const copies = Math.ceil(PLANNER_SIZES.namespaces / 334)
  expect(nothing.untilRest).toEqual({ rounds: 0, moves: 0 })
  expect(lost.untilRest).toEqual({ rounds: 2, moves: copies })
  expect(drained.untilRest).toEqual({ rounds: 2, moves: copies })
  expect(added.firstMoves).toBe(8)
  expect(zoneLost.firstMoves).toBe(8 * 667)
})
