import { afterEach, beforeEach, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { InvalidArgumentError } from '../../../src/errors.js'
import { jobKey } from '../../../src/recipes/cron/rows.js'
import { RunningWork } from '../../../src/recipes/shared/running-work.js'
import { CronWorld, job, takes } from './support.js'
import type { Failure } from '../../../src/base/log.js'
import type { CronScheduler } from '../../../src/recipes/cron/scheduler.js'
import type { NewJob, Run, Subscription } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'

let world: CronWorld
let leader: SimClient
let scheduler: CronScheduler
let warnings: string[]

function lead (): void {
  const log = Object.assign(() => {}, silentLog, { failure: ({ message }: Failure) => { warnings.push(message) } })
  scheduler = world.scheduler(leader, undefined, log)
  scheduler.start()
}

beforeEach(() => {
  world = new CronWorld()
  leader = world.client()
  warnings = []
  lead()
})
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const add = async (changes: Partial<NewJob>): Promise<unknown> => await world.run(leader.cron.add(job({ delivery: 'at-least-once', ...changes })))
const firstRun = async (): Promise<Run | undefined> => (await world.run(leader.cron.history('j'))).at(-1)

/** Starts workers, each of which dies of the first tick. */
async function startVictims (count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const client = world.client()
    await world.run(world.work(client, 'j', async ({ tick }) => {
      if (tick.getTime() !== world.ticks()[0]) return
      client.process.kill()
      await new Promise(() => {})
    }, { ttl: 1_000 }))
  }
}

it('ends a run that has lost maxExpiries workers, warns of each loss, and runs later ticks', async () => {
  await add({ maxExpiries: 3, retries: { max: 0 } })
  await startVictims(5)
  await world.until(() => new Set(world.ticks()).size === 2)
  expect(world.calls.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 1])
  expect(await firstRun()).toMatchObject({ state: 'lost', attempt: 3 })
  expect(warnings.map(text => text.replace(/.* has lost /, ''))).toEqual([
    expect.stringMatching(/^1 worker, and is repeated .* maxExpiries/), expect.stringMatching(/^2 workers, and is repeated/), '3 workers, and ends as lost'
  ])
})

it('repeats a run without a limit by default: at once the first time, and then after pauses that double', async () => {
  await add({ retries: { backoff: 4_000 } })
  await startVictims(8)
  await world.until(() => world.calls.length === 6)
  const gaps = world.calls.slice(1).map(({ beganAt }, i) => beganAt - world.calls[i].beganAt)
  expect(gaps.map(gap => Math.floor(gap / 4_000))).toEqual([0, 1, 2, 4, 8])
})

it('counts the lost workers under a new leader too, until a run has succeeded', async () => {
  await add({ maxExpiries: 2, schedule: { every: 60_000 } })
  await startVictims(3)
  await world.until(() => warnings.length === 2)
  await scheduler.stop()
  lead()
  await world.until(() => scheduler.readJobs().length === 1)
  expect(scheduler.readJobs()).toMatchObject([{ expiries: 2 }])
  await world.until(() => scheduler.readJobs()[0].expiries === 0)
  expect(world.calls).toHaveLength(3)
})

it.each([
  ['an interval', (): NewJob['schedule'] => ({ every: 10_000 })], ['a single time', (): NewJob['schedule'] => ({ at: world.clock.wall() + 10_000 })]
])('keeps the limit of a job with %s when an older client writes the job again', async (_, schedule) => {
  await add({ maxExpiries: 1, schedule: schedule() })
  await world.start('j')
  await world.run(leader.json().set(jobKey('j'), { ...await world.run(leader.json<object>().get(jobKey('j'))), maxExpiries: undefined }))
  expect([await world.run(leader.cron.get('j')), ...await world.run(leader.cron.list())]).toMatchObject([{ maxExpiries: 1 }, { maxExpiries: 1 }])
  await startVictims(2)
  await world.until(() => warnings.length > 0)
  expect(await firstRun()).toMatchObject({ state: 'lost' })
  expect(await world.run(leader.cron.update('j', { history: 5 }))).toMatchObject({ maxExpiries: 1 })
  await world.run(leader.cron.update('j', { maxExpiries: 0 }))
  expect(await world.run(leader.cron.get('j'))).not.toHaveProperty('maxExpiries')
})

it('does not count a shutdown as a lost worker', async () => {
  await add({ maxExpiries: 1 })
  const work = new RunningWork()
  const client = world.client(work)
  const { closed } = await world.run(world.work(client, 'j', async ({ signal }) => { await takes(client, 60_000, signal) }))
  await world.until(() => world.calls.length === 1)
  work.stopTaking()
  work.abortHandlers(new Error('the grace time is over'))
  await world.run(closed)
  expect(await firstRun()).toMatchObject({ state: expect.stringMatching(/waiting|claimed/), attempt: 1 })
})

it.each([-1, 1.5, '3'])('refuses the limit %j', async maxExpiries => {
  await expect(add({ maxExpiries: maxExpiries as number })).rejects.toThrow(InvalidArgumentError)
})

it('lets a handler close its own subscription, while other callers still wait for the handler', async () => {
  await add({})
  const client = world.client()
  const steps: string[] = []
  const subscription = await world.run(world.work(client, 'j', async () => {
    await takes(client, 100)
    await subscription.close()
    steps.push('closed by the handler')
    await takes(client, 1_000)
    steps.push('ended')
  }))
  await world.until(() => steps.length > 0)
  await world.run(subscription.close())
  expect(steps).toEqual(['closed by the handler', 'ended'])
  expect(await firstRun()).toMatchObject({ state: 'done' })
})

it('lets a stop routine wait for the handler that has only started it', async () => {
  await add({})
  const client = world.client()
  const steps: string[] = []
  const stop = async (): Promise<void> => {
    await subscription.close()
    steps.push('closed')
  }
  const subscription = await world.run(world.work(client, 'j', async () => {
    await takes(client, 100)
    void stop()
    await takes(client, 1_000)
    steps.push('ended')
  }))
  await world.until(() => steps.length === 2)
  expect(steps).toEqual(['ended', 'closed'])
})

it('lets two handlers close all subscriptions at the same time', async () => {
  await add({})
  await add({ name: 'k' })
  const client = world.client()
  let ended = 0
  const subscriptions: Subscription[] = await world.run(Promise.all(['j', 'k'].map(async name => await world.work(client, name, async () => {
    await takes(client, 500)
    await Promise.all(subscriptions.map(async subscription => { await subscription.close() }))
    ended++
  }))))
  await world.run(Promise.all(subscriptions.map(async ({ closed }) => { await closed })))
  expect(ended).toBe(2)
})

it('does not end the run of a healthy job that shares its process with one that kills it', async () => {
  for (const name of ['j', 'bad']) await add({ name, maxExpiries: 3 })
  const isOver = async (name: string): Promise<boolean> => /done|lost/.test((await world.run(leader.cron.history(name))).at(-1)?.state ?? '')
  while (!await isOver('j') || !await isOver('bad')) {
    const client = world.client()
    let isDead = false
    await world.run(Promise.all([
      world.work(client, 'j', async () => { await takes(client, 5_000) }, { ttl: 1_000 }),
      world.work(client, 'bad', async ({ tick }) => {
        if (tick.getTime() !== world.ticks()[0]) return
        await takes(client, 500)
        client.process.kill()
        isDead = true
        await new Promise(() => {})
      }, { ttl: 1_000 })
    ]))
    for (let n = 0; n < 100 && !isDead; n++) await world.advance(1_000)
    await world.advance(5_000)
  }
  expect(await firstRun()).toMatchObject({ state: 'done', attempt: 3 })
})

it.each([[0, 0, 2], [0, 9, 2], [9, 0, 2], [9, 9, 1]])('after two losses each, of jobs with maxExpiries %i and %i, %i run at once', async (j, k, expected) => {
  await add({ maxExpiries: j })
  await add({ name: 'k', maxExpiries: k })
  const running: number[] = []
  for (let round = 0; round < 3; round++) {
    const client = world.client()
    running.push(0)
    await world.run(Promise.all(['j', 'k'].map(async name => await world.work(client, name, async () => {
      running[round]++
      await new Promise(() => {})
    }, { ttl: 1_000 }))))
    await world.until(() => running[round] > 0)
    await world.advance(20_000)
    client.process.kill()
    await world.advance(5_000)
  }
  expect(running).toEqual([2, 2, expected])
})
