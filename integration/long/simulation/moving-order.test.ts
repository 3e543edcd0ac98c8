import { expect, it } from 'vitest'
import { inMacrotask } from '../../../test/simulation/nodes/drain.js'
import { disordersOf } from '../../../test/simulation/nodes/repeats/moving-order.js'

it('writes keep their order on thin links while addresses change', async () => {
  for (let seed = 7; seed <= 100; seed++) expect.soft(await inMacrotask(() => disordersOf(seed))).toEqual([])
}, 300_000)
