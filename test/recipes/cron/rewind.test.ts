import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { NotFoundError } from '../../../src/errors.js'
import { progressKey } from '../../../src/recipes/cron/rows.js'
import { CronWorld, job } from './support.js'
import type { Failure } from '../../../src/base/log.js'
import type { CronScheduler } from '../../../src/recipes/cron/scheduler.js'
import type { Job, NewJob } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'

const HOUR = 3_600_000

let world: CronWorld
let leader: SimClient
let scheduler: CronScheduler
let warnings: Failure[]
beforeEach(() => {
  world = new CronWorld()
  leader = world.client()
  warnings = []
  const log = Object.assign(() => {}, { error: silentLog.error, failure: (failure: Failure) => { warnings.push(failure) } })
  scheduler = world.scheduler(leader, undefined, log)
  scheduler.start()
})
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

async function begin (options: Partial<NewJob> = {}): Promise<void> {
  await world.run(leader.cron.add(job({ schedule: { every: 2_000 }, ...options })))
  await world.run(world.work(world.client(), 'j'))
  await world.advance(5_000)
}

/** Sets the clock ahead by `ms` for 12 s. */
async function jump (ms: number): Promise<void> {
  world.wallOffset += ms
  await world.advance(12_000)
  world.wallOffset -= ms
  await world.advance(11_000)
}

async function callsWithin (ms: number): Promise<number> {
  const before = world.calls.length
  await world.advance(ms)
  return world.calls.length - before
}

const rewind = async (): Promise<Job> => await world.run(leader.cron.rewind('j'))
const repeated = (): number[] => world.ticks().filter((tick, i, all) => all.indexOf(tick) !== i)

describe('a job whose leader had a clock that was ahead', () => {
  it('is reported once, counted and marked, until it is rewound', async () => {
    await begin()
    expect([warnings, scheduler.jobsAhead]).toEqual([[], 0])
    await jump(8 * HOUR)
    expect(await callsWithin(60_000)).toBe(0)
    expect(warnings).toMatchObject([{ kind: 'clock', source: 'job j', error: expect.stringContaining('cron rewind') }])
    expect(scheduler.jobsAhead).toBe(1)
    expect((await world.run(leader.cron.list()))[0]?.aheadBy).toBeGreaterThan(7.9 * HOUR)

    const { aheadBy, next, skips } = await rewind()
    expect(aheadBy).toBeUndefined()
    expect(Number(next) - world.clock.wall()).toBeLessThanOrEqual(2_000)
    expect(skips.filter(({ to }) => Number(to) > world.clock.wall())).toEqual([])
    expect(await callsWithin(20_000)).toBe(10)
    expect([warnings.length, scheduler.jobsAhead]).toEqual([1, 0])
  })

  // Later jumps pass the ticks that the first one has run.
  it.each([
    [{ schedule: '*/2 * * * * *', history: 0 }, [100_000, 110_000, 50_000]],
    [{ missed: 'once' }, [100_000, 110_000, 50_000]],
    [{ missed: 'all', overlap: 'queue', history: 1 }, [300_000, 500_000]]
  ] as const)('runs no tick twice after rewinds: %j', async (options, jumps) => {
    await begin(options)
    for (const ms of jumps) {
      await jump(ms)
      await rewind()
      expect(await callsWithin(10_000)).toBeGreaterThanOrEqual(4)
    }
    await world.advance(Math.max(...jumps))
    expect(await callsWithin(10_000)).toBe(5)
    expect(repeated()).toEqual([])
  })

  it('runs a single time that was skipped, and not one that was run early', async () => {
    const at = world.clock.wall() + 60_000
    await begin({ schedule: { at } })
    await world.run(leader.cron.add(job({ name: 'early', schedule: { at }, missed: 'once', history: 0 })))
    await world.run(world.work(world.client(), 'early'))
    await jump(HOUR)
    expect((await rewind()).aheadBy).toBeUndefined()
    expect((await world.run(leader.cron.rewind('early'))).aheadBy).toBeDefined()
    await world.advance(60_000)
    expect(world.calls.map(({ job, tick }) => [job, tick])).toEqual([['early', at], ['j', at]])
  })

  it('goes on if it was added at that time', async () => {
    world.wallOffset = HOUR
    await begin()
    world.wallOffset = 0
    await rewind()
    expect(await callsWithin(20_000)).toBe(10)
  })

  it('goes on if it has skipped many other ticks since the jump', async () => {
    await begin()
    world.wallOffset = HOUR
    for (let i = 0; i < 15; i++) {
      await world.advance(4_000)
      world.wallOffset += 10_000
    }
    world.wallOffset = 0
    await rewind()
    expect(await callsWithin(20_000)).toBe(10)
  })

  it('goes on if that leader had an earlier version, which records no gaps', async () => {
    await begin()
    await jump(120_000)
    const { gaps, ...old } = await world.run(leader.json().get(progressKey('j'))) as { gaps: unknown }
    expect(gaps).toBeDefined()
    await world.run(leader.json().set(progressKey('j'), old))
    await rewind()
    expect(await callsWithin(20_000)).toBe(10)
    await world.advance(150_000)
    expect(repeated()).toEqual([])
  })

  it('keeps the runs after the rewind in its history, and triggers at the present time', async () => {
    await begin({ history: 3, overlap: 'queue' })
    await jump(HOUR)
    await rewind()
    expect(Number((await world.run(leader.cron.trigger('j'))).tick) - world.clock.wall()).toBeLessThan(1_000)
    await world.advance(20_000)
    const runs = await world.run(leader.cron.history('j'))
    expect(runs.length).toBeGreaterThanOrEqual(3)
    expect(runs.filter(({ tick }) => Number(tick) > world.clock.wall())).toEqual([])
  })
})

it('rewind changes nothing for a job that is on time, whatever the clock of the caller says', async () => {
  await begin({ missed: 'all' })
  const caller = world.client()
  caller.process.wall = () => world.clock.wall() - HOUR
  await world.run(caller.cron.rewind('j'))
  expect(await callsWithin(20_000)).toBe(10)
  await expect(world.run(leader.cron.rewind('other'))).rejects.toThrow(NotFoundError)
})
