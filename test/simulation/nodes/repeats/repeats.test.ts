import { expect, it } from 'vitest'
import { CASES } from './copies.js'
import { runRepeats } from './run.js'
import { inMacrotask } from '../drain.js'
import type { Reached } from './copies.js'

/** The first five meet all cases. A change of the sources changes their events, so the others run while a case is missing. */
const SEEDS = new Set([2, 3, 5, 7, 13, ...Array.from({ length: 70 }, (_, i) => i + 1)])

it('repeated writes count once, and meet every case', async () => {
  const reached: Reached = new Map()
  for (const seed of SEEDS) if (reached.size < CASES.length) await inMacrotask(() => runRepeats(seed, reached))
  expect(CASES.filter(name => !reached.has(name))).toEqual([])
})
