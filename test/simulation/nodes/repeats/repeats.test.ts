import { afterEach, expect, it, vi } from 'vitest'
import { RecentWrites } from '../../../../src/node/member/requests/recent-writes.js'
import { CASES } from './copies.js'
import { RepeatsWorld } from './repeats-world.js'
import { runRepeats } from './run.js'
import { inMacrotask } from '../drain.js'
import type { Reached } from './copies.js'

/** A change of the sources changes the events of a seed. So more seeds run while a case is missing. */
const SEEDS = { least: 7, most: 42 }
const UPGRADE_SEED = 4

afterEach(() => { vi.restoreAllMocks() })

it('repeated writes count once, and meet every case', { timeout: 300_000 }, async () => {
  const reached: Reached = new Map()
  for (let seed = 1; seed <= (reached.size < CASES.length ? SEEDS.most : SEEDS.least); seed++) {
    await inMacrotask(() => runRepeats(seed, reached))
  }
  expect(CASES.filter(name => !reached.has(name))).toEqual([])
})

it('the oracle notices a note before its command set', async () => {
  vi.spyOn(RecentWrites.prototype, 'committedIn').mockReturnValue(0)
  await expect(inMacrotask(() => new RepeatsWorld(UPGRADE_SEED, new Map(), {}).play())).rejects.toThrow(/has a note, and the group has set/)
})
