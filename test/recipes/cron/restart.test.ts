/** Tests the cases that the laws cannot see or rarely draw: the stored form, the clients of 0.8.0, and a worker that cannot hear. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { jobKey, progressKey } from '../../../src/recipes/cron/rows.js'
import { job, led, takes } from './support.js'
import type { Job, JobProgress, NewJob } from '../../../src/recipes/cron/types.js'
import type { Led } from './support.js'

const delivery = 'at-least-once'

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const declare = async (changes: Partial<NewJob>): Promise<Job> => await world.run(leader.cron.add(job(changes), { ifExists: 'replace' }))
const stored = async <T>(key: string): Promise<T> => JSON.parse(await world.run(leader.getText(key)) ?? '') as T

async function workFor (ms: number): Promise<void> {
  await world.run(world.work(world.client(), 'j'))
  await world.advance(ms)
}

describe('a pause', () => {
  it('counts its ticks under a reason that clients of 0.8.0 know, and keeps the tick that was overdue before it', async () => {
    await declare({ delivery })
    const start = await world.start('j')
    await world.advance(15_000)
    await world.run(leader.cron.pause('j'))
    await world.advance(30_000)
    await world.run(leader.cron.resume('j'))
    await workFor(1_000)
    expect(world.ticks()).toEqual([start + 10_000])
    expect(await stored<JobProgress>(progressKey('j')))
      .toMatchObject({ skipped: 3, skips: [{ reason: 'missed', paused: true, from: start + 20_000, to: start + 40_000, count: 3 }] })
  })

  it.each([
    ['an interval', 0, 4], ['a single time', 1, 0]
  ])('that a client of 0.8.0 ends gives %s %d runs and %d skipped ticks', async (_, runs, skipped) => {
    await declare({ delivery, paused: true, ...runs === 1 && { schedule: { at: world.clock.wall() + 5_000 } } })
    await world.advance(45_000)
    const [definition, progress] = [await stored<object>(jobKey('j')), await stored<object>(progressKey('j'))]
    await world.run(leader.batch([
      { type: 'set', key: jobKey('j'), value: JSON.stringify({ ...definition, paused: false }) },
      { type: 'set', key: progressKey('j'), value: JSON.stringify({ ...progress, restart: 'pause' }) }
    ]))
    await workFor(1_000)
    expect([world.calls.length, (await world.run(leader.cron.get('j')))?.skipped]).toEqual([runs, skipped])
  })
})

it.each([['once', 1, 2], ['all', 3, 0], ['skip', 0, 3]] as const)(
  'with missed %s, the overdue ticks of a replaced schedule get %d runs and %d skips', async (missed, runs, skipped) => {
    await declare({ missed, grace: 6_000, overlap: 'queue' })
    await world.advance(35_000)
    await declare({ missed, grace: 6_000, overlap: 'queue', schedule: '0 0 1 1 *' })
    await world.advance(20_000)
    expect((await world.run(leader.cron.get('j')))?.overdueBy).toBeGreaterThan(20_000)
    await workFor(1_000)
    expect([world.calls.length, (await world.run(leader.cron.get('j')))?.skipped]).toEqual([runs, skipped])
  })

it('a new backoff is limited by a written maxBackoff, and not by its default', async () => {
  const limitAfter = async (backoff: '10m' | '1s'): Promise<number> =>
    (await world.run(leader.cron.update('j', { retries: { backoff } }))).retries.maxBackoff
  await declare({ delivery })
  expect([await limitAfter('10m'), await limitAfter('1s')]).toEqual([600_000, 60_000])
  await declare({ delivery, retries: { maxBackoff: '5m' } })
  expect(await limitAfter('10m')).toBe(300_000)
})

describe('a job that is removed and added again during a run', () => {
  it.each([['skip', false], ['allow', true]] as const)('with overlap %s, starts its next run beside that one: %s', async (overlap, isBeside) => {
    const first = world.client()
    await declare({ overlap })
    await world.run(world.work(first, 'j', async () => { await takes(first, 5_000) }))
    await world.run(leader.cron.trigger('j'))
    await world.until(() => world.calls.length === 1)
    await world.run(world.work(world.client(), 'j', () => {}, { concurrency: 2 }))
    await world.run(leader.cron.remove('j'))
    await declare({ overlap })
    await world.run(leader.cron.trigger('j'))
    await world.advance(6_000)
    expect(world.calls).toHaveLength(2)
    expect(world.calls[1].beganAt < (world.calls[0].endedAt ?? Infinity)).toBe(isBeside)
  })

  it('needs no room for one more key', async () => {
    await declare({})
    await workFor(0)
    const keys = world.group.kv.rows().length + 1
    world.group.apply(encodeKvCommand({ type: 'quota-set', limits: { keys } }))
    await world.advance(10_500)
    await expect(world.run(leader.set('more', ''))).rejects.toThrow(/quota/)
    expect(await world.run(leader.cron.history('j'))).toMatchObject([{ state: 'done' }])
  })
})
