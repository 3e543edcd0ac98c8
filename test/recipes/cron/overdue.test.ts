import { afterEach, beforeEach, expect, it } from 'vitest'
import { listJobs } from '../../../src/cli/commands/cron.js'
import { printed } from '../../cli/commands/printed.js'
import { job, led, takes } from './support.js'
import type { Led } from './support.js'

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await world.run(scheduler.stop())
  world.close()
})

/** Returns the seconds for which the job is overdue, after checking that all ways to see them agree. */
async function overdue (): Promise<number> {
  const [{ overdueMs }] = scheduler.readJobs()
  for (const found of [await world.run(leader.cron.get('j')), ...await world.run(leader.cron.list())]) expect(found?.overdueBy ?? 0).toBeCloseTo(overdueMs, -3)
  expect((await world.run(printed(listJobs, leader, 'cron ls /raft/a'))).err).toMatch(overdueMs > 0 ? /j has been due for \d+ s/ : /^$/)
  return Math.round(overdueMs / 1_000)
}

it('a job is overdue from its first tick without a worker, until it has one again', async () => {
  await world.run(leader.cron.add(job()))
  const worker = await world.run(world.work(leader, 'j', async () => {
    await takes(leader, 2_000)
    if (world.calls.length === 1) throw new Error('no luck')
  }))
  await world.advance(35_000)
  expect(scheduler.readJobs()).toMatchObject([{ workers: 1, oldestRunMs: 0, outcomes: { done: 2, failed: 1, lost: 0 }, lastRunMs: expect.closeTo(2_000, -3) }])
  await world.run(worker.close())
  await world.advance(10_000)
  expect(await overdue()).toBe(0)
  await world.advance(55_000)
  expect(await overdue()).toBe(60)
  await world.run(world.work(leader, 'j'))
  await world.advance(100)
  expect(await overdue()).toBe(0)
})

it('a job is not overdue while it is paused, just resumed, or busy', async () => {
  await world.run(leader.cron.add(job({ paused: true, overlap: 'queue' })))
  await world.advance(60_000)
  expect(await overdue()).toBe(0)
  await world.run(leader.cron.resume('j'))
  expect(await overdue()).toBe(0)
  await world.run(world.work(leader, 'j', async ({ signal }) => { await takes(leader, 100_000, signal) }))
  await world.advance(60_000)
  expect(await overdue()).toBe(0)
})

it('a job is overdue if a triggered run finds no worker', async () => {
  await world.run(leader.cron.add(job({ schedule: { every: '1h' }, missed: 'once' })))
  await world.advance(60_000)
  await world.run(leader.cron.trigger('j'))
  await world.advance(20_000)
  expect(await overdue()).toBe(20)
})

it.each([['hangs', 100_000], ['keeps failing', 100]])('a run that %s shows its age', async (_what, ms) => {
  await world.run(leader.cron.add(job({ delivery: 'at-least-once', retries: { max: 100 } })))
  await world.run(world.work(leader, 'j', async ({ signal }) => {
    await takes(leader, ms, signal)
    throw new Error('no luck')
  }))
  await world.advance(70_000)
  expect(scheduler.readJobs()).toMatchObject([{ oldestRunMs: expect.closeTo(60_000, -3) }])
})
