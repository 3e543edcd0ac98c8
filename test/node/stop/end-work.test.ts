import { afterEach, expect, it, vi } from 'vitest'
import { endWork } from '../../../src/node/stop/end-work.js'
import { RunningWork } from '../../../src/recipes/shared/running-work.js'

afterEach(() => { vi.restoreAllMocks() })

/** Ends the work of a process in which each look at the clock takes 200 ms. A worker ends after `workMs`. Returns whether it has. */
async function hasEnded (handlers: number, workMs: number): Promise<boolean> {
  const work = Object.assign(new RunningWork(), { workers: 1, handlers })
  let now = 0
  vi.spyOn(performance, 'now').mockImplementation(() => {
    if ((now += 200) >= workMs) Object.assign(work, { workers: 0, handlers: 0 })
    return now
  })
  await endWork(work, 0)
  return work.workers === 0
}

it('waits longer for the last acknowledgement of a busy process, but not for ever, and not for a handler', async () => {
  expect([await hasEnded(0, 6_000), await hasEnded(0, 20_000), await hasEnded(1, 6_000)]).toEqual([true, false, false])
})
