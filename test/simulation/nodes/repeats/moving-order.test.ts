import { expect, it } from 'vitest'
import { disordersOf } from './moving-order.js'
import { inMacrotask } from '../drain.js'

it.each([1, 2, 3, 4, 5, 6])('writes keep their order on thin links while addresses change (seed %i)', async seed => {
  expect(await inMacrotask(() => disordersOf(seed))).toEqual([])
})
