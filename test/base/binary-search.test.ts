import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { binarySearch, lowerBound } from '../../src/base/binary-search.js'

it('finds the first string that is not before another', async () => {
  const text = fc.string({ maxLength: 2 })
  await fc.assert(fc.property(fc.array(text), text, (list, wanted) => {
    expect(lowerBound(list.sort(), wanted)).toBe(list.filter(other => other < wanted).length)
  }))
})

it('stays within its bounds', () => {
  expect([binarySearch(3, 7, () => false), binarySearch(3, 7, () => true), binarySearch(3, 3, () => true)]).toEqual([3, 7, 3])
})
