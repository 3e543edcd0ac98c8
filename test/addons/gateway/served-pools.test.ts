import { expect, it } from 'vitest'
import { FreshRuns } from '../../../src/base/async/fresh-runs.js'
import { pause } from '../../../src/base/async/signals.js'
import { readPools } from '../../../src/addons/gateway/pool-metrics.js'
import { ServedPools } from '../../../src/addons/gateway/served-pools.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import type { Pool } from '../../../src/api/api.js'

/** Lets time pass, and returns the result of a call that was made before. */
async function after<T> (clock: ManualClock, ms: number, result: Promise<T>): Promise<T> {
  await clock.advance(ms)
  return await result
}

/** Returns a pool whose status takes 9 s, and has the number of the read in `namespaces`. */
function slowPool (): { clock: ManualClock, pool: Pool, pools: ServedPools, directory: { isUp: boolean } } {
  const [clock, directory] = [new ManualClock(), { isUp: true }]
  let reads = 0
  const status = async (): Promise<object> => {
    await pause(clock, 9_000)
    if (!directory.isUp) throw new Error('no leader')
    return { namespaces: ++reads }
  }
  const pool = { name: '/raft/t', isEncrypted: () => false, status } as unknown as Pool
  return { clock, pool, directory, pools: new ServedPools({ pools: () => [pool] }, { pools: undefined }, clock) }
}

it('a slow status says how old it is, and is read again after five seconds', async () => {
  const { clock, pool, pools } = slowPool()
  expect(await after(clock, 9_000, pools.status(pool))).toEqual({ namespaces: 1, ageMs: 9_000 })
  await clock.advance(4_000)
  expect(await pools.status(pool)).toEqual({ namespaces: 1, ageMs: 13_000 })
  await clock.advance(1_000)
  expect(await after(clock, 9_000, pools.status(pool))).toEqual({ namespaces: 2, ageMs: 9_000 })
})

it('a scrape gets the last status of a slow directory with its age, until a read fails', async () => {
  const { clock, pool, pools, directory } = slowPool()
  await after(clock, 15_000, pools.status(pool))
  directory.isUp = false
  expect(await after(clock, 10_000, readPools(pools, clock))).toEqual([{ pool: '/raft/t', status: { namespaces: 1, ageMs: 18_000 } }])
  expect(await after(clock, 3_000, readPools(pools, clock))).toEqual([{ pool: '/raft/t', status: undefined }])
})

it('callers that arrive during a shared check get the result of the next one', async () => {
  const clock = new ManualClock()
  let begun = 0
  const runs = new FreshRuns(clock, 1_000, async () => {
    const run = ++begun
    await pause(clock, 2_000)
    return run
  })
  const first = runs.run()
  await settle()
  expect(await after(clock, 6_000, Promise.all([first, runs.run(), runs.run()]))).toEqual([1, 2, 2])
})
