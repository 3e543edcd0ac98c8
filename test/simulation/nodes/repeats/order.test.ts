import { expect, it } from 'vitest'
import { DoubleFaultWorld } from './double-faults.js'
import { FAILURES, OrderWorld } from './order.js'
import { inMacrotask } from '../drain.js'

it.each(FAILURES)('writes, releases and acknowledgements keep their order if the leader %s', async failure => {
  for (let seed = 1; seed <= (failure === 'hands over' ? 5 : 2); seed++) {
    for (const [caller, results] of Object.entries(await inMacrotask(() => new OrderWorld(seed).play(failure)))) {
      expect(results, `${caller} in seed ${seed}`).toEqual(results.map((_, i) => i + 1))
    }
  }
})

it.each([4, 7, 13])('writes keep their order with five voters and two faults at a time (seed %i)', async seed => {
  const done = await inMacrotask(() => new DoubleFaultWorld(seed).play())
  expect(Object.values(done).flat().length).toBeGreaterThan(1_000)
  for (const [caller, revisions] of Object.entries(done)) expect(revisions, caller).toEqual(revisions.toSorted((a, b) => a - b))
})
