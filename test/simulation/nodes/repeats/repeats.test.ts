import { afterEach, expect, it, vi } from 'vitest'
import { RecentWrites } from '../../../../src/requests/member/recent-writes.js'
import { CASES } from './copies.js'
import { RepeatsWorld } from './repeats-world.js'
import { runRepeats } from './run.js'
import { inMacrotask } from '../drain.js'
import type { Reached } from './copies.js'

/** The first five meet all cases. A change of the sources changes their events, so the others run while a case is missing. */
const SEEDS = new Set([2, 3, 5, 7, 13, ...Array.from({ length: 70 }, (_, i) => i + 1)])
const UPGRADE_SEED = 4

afterEach(() => { vi.restoreAllMocks() })

it('repeated writes count once, and meet every case', async () => {
  const reached: Reached = new Map()
  for (const seed of SEEDS) if (reached.size < CASES.length) await inMacrotask(() => runRepeats(seed, reached))
  expect(CASES.filter(name => !reached.has(name))).toEqual([])
})

it('the oracle notices a note before its command set', async () => {
  vi.spyOn(RecentWrites.prototype, 'committedIn').mockReturnValue(0)
  await expect(inMacrotask(() => new RepeatsWorld(UPGRADE_SEED, new Map(), {}).play())).rejects.toThrow(/has a note, and the group has set/)
})
