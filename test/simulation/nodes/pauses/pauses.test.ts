import { expect, it } from 'vitest'
import { faults } from './faults.js'
import { groups, problemsOf, share } from './trial.js'

it.each(Object.keys(faults).map((fault, turn) => [fault, turn] as const))('callers go on after one election if %s', async (fault, turn) => {
  expect(await problemsOf([...share(groups.busy(fault, 1), 5, turn), ...share(groups.quiet(fault, 1), 11, turn)])).toEqual([])
}, 120_000)

it("the callers of a pool's tenant go on after one election if the leader freezes", async () => {
  expect(await problemsOf(share(groups.pool('the leader freezes', 1), 3, 0))).toEqual([])
}, 120_000)
