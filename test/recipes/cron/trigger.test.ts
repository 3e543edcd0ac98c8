import { readFileSync } from 'node:fs'
import { compileFunction } from 'node:vm'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ConflictError, InvalidArgumentError, NotFoundError } from '../../../src/errors.js'
import { extraTick } from '../../../src/recipes/cron/extra-run.js'
import { newDefinition } from '../../../src/recipes/cron/job.js'
import { isOver } from '../../../src/recipes/cron/rows.js'
import { MAX_WAITING } from '../../../src/recipes/cron/types.js'
import { job, led, takes } from './support.js'
import type { NewJob, Run, Schedule } from '../../../src/recipes/cron/types.js'
import type { Led } from './support.js'

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

/** Adds the job, and returns the time from which its ticks count. */
async function add (changes: Partial<NewJob> = {}): Promise<number> {
  await world.run(leader.cron.add(job(changes)))
  return await world.start('j')
}
const trigger = async (): Promise<number> => (await world.run(leader.cron.trigger('j'))).tick.getTime()
const history = async (): Promise<Run[]> => await world.run(leader.cron.history('j'))
const pass = async (ms: number): Promise<void> => { await world.run(takes(leader, ms)) }

describe('trigger', () => {
  it('runs the job once, with its retries, and leaves the schedule as it is', async () => {
    const start = await add({ delivery: 'at-least-once' })
    await world.run(world.work(world.client(), 'j', () => { if (world.calls.length === 1) throw new Error('no paper') }))
    const tick = await trigger()
    await world.until(() => world.calls.length === 4)
    expect(world.ticks()).toEqual([tick, tick, start + 10_000, start + 20_000])
    expect((await history()).at(-1)).toMatchObject({ tick: new Date(tick), state: 'done', attempt: 2 })
  })

  it('is in the JSON view, whose worker gets the data of the job', async () => {
    const { cron } = world.client().json<{ copies: number }>()
    const got: unknown[] = []
    await world.run(cron.add({ ...job(), data: { copies: 2 } }))
    await world.run(cron.run('j', ({ tick, data }) => got.push({ tick, data })))
    const { tick } = await world.run(cron.trigger('j'))
    await world.until(() => got.length > 0)
    expect(got).toEqual([{ tick, data: { copies: 2 } }])
  })

  it('refuses a missing job, a paused job and unknown options', async () => {
    await expect(trigger()).rejects.toThrow(NotFoundError)
    await add({ paused: true })
    await expect(trigger()).rejects.toThrow(/is paused: resume it first/)
    await expect(leader.cron.trigger('j', { data: 'x' } as object)).rejects.toThrow(InvalidArgumentError)
    expect(await history()).toEqual([])
  })

  it('runs a paused job once with whilePaused, with its retries, while its ticks and its older run wait', async () => {
    await add({ delivery: 'at-least-once', retries: { backoff: 5_000 } })
    await world.run(world.work(world.client(), 'j', () => { if (world.calls.length <= 2) throw new Error('no paper') }))
    const older = await trigger()
    await world.until(() => world.calls.length === 1)
    await world.run(leader.cron.pause('j'))
    await pass(1_000)
    const tick = (await world.run(leader.cron.trigger('j', { whilePaused: true }))).tick.getTime()
    await expect(world.run(leader.cron.trigger('j', { whilePaused: true }))).rejects.toThrow(/has an unfinished run/)
    await pass(60_000)
    expect(world.ticks()).toEqual([older, tick, tick])
    expect(await world.run(leader.cron.get('j'))).toMatchObject({ paused: true, skipped: 0 })
    await world.run(leader.cron.resume('j'))
    await pass(1_000)
    expect(world.ticks()).toEqual([older, tick, tick, older])
  })

  it.each([['pause'], ['resume', 'pause']] as const)('stops the retries of such a run at the next %s', async (...calls) => {
    await add({ delivery: 'at-least-once', retries: { max: 100 }, schedule: '@yearly', paused: true })
    await world.run(world.work(world.client(), 'j', () => { throw new Error('no paper') }))
    await world.run(leader.cron.trigger('j', { whilePaused: true }))
    await world.run(leader.cron.update('j', { data: 'mended' }))
    await world.until(() => world.calls.length === 3)
    for (const call of calls) await world.run(leader.cron[call]('j'))
    await pass(600_000)
    expect(world.calls).toHaveLength(3)
  })

  it('holds an ordinary run back at a later pause', async () => {
    await add({ overlap: 'queue' })
    await world.run(leader.cron.trigger('j', { whilePaused: true }))
    await world.run(leader.cron.pause('j'))
    await world.run(world.work(leader, 'j'))
    await pass(60_000)
    expect(world.ticks()).toEqual([])
  })

  it.each([['skip', 1], ['queue', 5], ['allow', 5]] as const)('with overlap %s, accepts %i of five concurrent calls', async (overlap, count) => {
    await add({ overlap, schedule: { every: 3_600_000 } })
    const results = await world.run(Promise.allSettled(Array.from({ length: 5 }, async () => await world.client().cron.trigger('j'))))
    for (const result of results) if (result.status === 'rejected') expect(result.reason).toBeInstanceOf(ConflictError)
    const ticks = results.flatMap(result => result.status === 'fulfilled' ? [result.value.tick.getTime()] : []).sort((a, b) => a - b)
    expect(new Set(ticks).size).toBe(count)
    await world.run(world.work(leader, 'j'))
    await pass(5_000)
    expect(world.ticks()).toEqual(ticks)
  })

  it('never adds a second unfinished run with overlap skip, however close it comes to a tick', async () => {
    const start = await add({ history: 1_000 })
    await world.run(world.work(leader, 'j', async () => { await takes(leader, 2_000) }))
    const outcomes = new Set<string>()
    for (let round = 1; round <= 40; round++) {
      await pass(start + round * 10_000 - 30 + round - world.clock.wall())
      outcomes.add(await trigger().then(() => 'accepted', (error: Error) => error.name))
      await pass(500)
      expect((await history()).filter(({ state }) => !isOver({ state, failures: 0, losses: 0 }))).toHaveLength(1)
    }
    expect([...outcomes].sort()).toEqual(['ConflictError', 'accepted'])
  })

  it('refuses more than the limit of waiting runs', async () => {
    await add({ overlap: 'queue' })
    for (let i = 0; i < MAX_WAITING; i++) await trigger()
    await expect(trigger()).rejects.toThrow(/has 100 waiting runs/)
  })

  it('is skipped as late if no worker comes within the grace', async () => {
    await add({ schedule: { every: 3_600_000 }, grace: 1_000 })
    const tick = new Date(await trigger())
    await pass(2_000)
    await world.run(world.work(leader, 'j'))
    await pass(2_000)
    expect(world.calls).toEqual([])
    expect((await world.run(leader.cron.get('j')))?.skips).toEqual([{ reason: 'late', from: tick, to: tick, count: 1 }])
  })
})

describe('the tick of an extra run', () => {
  const tickAt = (now: number, schedule: Schedule, cursor = 0, earlier: number[] = []): number => extraTick({
    definition: newDefinition(job({ schedule }), 0),
    progress: { cursor, skipped: 0, from: 0 },
    runs: new Map(earlier.map(tick => [tick, { state: 'done', failures: 0, losses: 0 }]))
  }, now)

  it.each<Schedule>(['* * * * *', { every: 60_000 }, { at: 60_000 }])('is never a tick of the schedule %j', schedule => {
    expect([59_999, 60_000, 60_001].map(now => tickAt(now, schedule))).toEqual([59_999, 60_001, 60_001])
  })

  it('is never the tick that a scheduler with other rules for the zone has fixed', () => {
    const nine = Date.UTC(2027, 0, 4, 9)
    const cursor = nine - 86_400_000
    const definition = newDefinition(job({ schedule: '0 9 * * *', timeZone: 'Europe/Paris' }), 0)
    const progress = { cursor, skipped: 0, from: 0, next: { after: cursor, tick: nine, offset: 0 } }
    expect([nine - 1, nine].map(now => extraTick({ definition, progress, runs: new Map() }, now))).toEqual([nine - 1, nine + 1])
  })

  it('follows all decided ticks and earlier runs if the clock is behind', () => {
    expect(tickAt(5, '* * * * *', 60_000)).toBe(60_001)
    expect(tickAt(5, '* * * * *', 60_000, [60_000, 119_999])).toBe(120_001)
  })
})

it('the first example of the guide works in a second process too', async () => {
  const [, code] = /```ts\n([^]*?)```/.exec(readFileSync(new URL('../../../docs/guide/cron.md', import.meta.url), 'utf8')) ?? []
  const example = compileFunction(`return (async () => { ${code}; return subscription })()`, ['cluster', 'makeReport']) as
    (cluster: unknown, makeReport: (tick: Date) => void) => Promise<AsyncDisposable>
  const reports: Array<[string, Date]> = []
  const first = await world.run(example(world.client(), tick => reports.push(['first', tick])))
  await world.run(example(world.client(), tick => reports.push(['second', tick])))
  await world.run(Promise.resolve(first[Symbol.asyncDispose]()))
  const { tick } = await world.run(leader.cron.trigger('report'))
  await world.until(() => reports.length > 0)
  expect(reports).toEqual([['second', tick]])
})
