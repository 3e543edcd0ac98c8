import { expect, it } from 'vitest'
import { FAILURES, OrderWorld } from './order.js'
import { inMacrotask } from '../drain.js'

it.each(FAILURES)('writes, releases and acknowledgements keep their order if the leader %s', async failure => {
  for (let seed = 1; seed <= (failure === 'hands over' ? 5 : 2); seed++) {
    for (const [caller, results] of Object.entries(await inMacrotask(() => new OrderWorld(seed).play(failure)))) {
      expect(results, `${caller} in seed ${seed}`).toEqual(results.map((_, i) => i + 1))
    }
  }
})
