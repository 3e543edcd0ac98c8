import { afterEach, expect, it, vi } from 'vitest'
import { ClockKeeper, withStamp } from '../../../src/kv/leader/clock-keeper.js'
import { inMacrotask } from './drain.js'
import { runNodes } from './run.js'
import { World } from './world.js'

const options = { plan: { programs: ['expirers'] } } as const

afterEach(() => { vi.restoreAllMocks() })

it.each([4, 10])('keys expire on time and increments count once under faults, with seed %i', async seed => {
  expect((await inMacrotask(() => runNodes(seed, options))).acknowledged).toBeGreaterThan(0)
})

it('the oracle notices a leader whose ticks are ahead of its clock', async () => {
  let now = 0
  vi.spyOn(ClockKeeper.prototype, 'stamp').mockImplementation(write => withStamp(write, () => ({ now: now += 2_000, wall: 0, term: 1 })))
  await expect(inMacrotask(() => new World(1, options).run())).rejects.toThrow(/was deleted at \d+, before/)
})
