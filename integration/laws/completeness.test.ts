import { expect, test } from 'vitest'
import { LEFT_OUT } from './left-out.js'
import { findGaps } from './support/coverage.js'

/** `Queue` stands for all methods of that type, and `(signal)` for that option of all methods. */
const covers = (name: string, gap: string): boolean => gap === name || gap.startsWith(`${name}.`) || (name.startsWith('(') && gap.endsWith(name))

test('each public method and option has a step in the laws, or a reason to have none', () => {
  const gaps = findGaps()
  const excused = Object.values(LEFT_OUT).flat()
  expect.soft(gaps.filter(gap => !excused.some(name => covers(name, gap))), 'add a step, or a reason in left-out.ts').toEqual([])
  expect.soft(excused.filter(name => !gaps.some(gap => covers(name, gap))), 'delete these from left-out.ts').toEqual([])
})
