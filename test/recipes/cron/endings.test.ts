import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { jobKey } from '../../../src/recipes/cron/rows.js'
import { RunningWork } from '../../../src/recipes/shared/running-work.js'
import { CronWorld, job, takes } from './support.js'
import type { Failure } from '../../../src/base/log.js'
import type { NewJob, RunState, Subscription } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'
import type { Led } from './support.js'

let { world, leader, scheduler } = {} as Led
let client: SimClient
let work: RunningWork
let warnings: string[]

beforeEach(() => {
  warnings = []
  const failure = ({ kind, message, error }: Failure): void => { warnings.push(`${kind}: ${message}: ${String(error)}`) }
  const log = Object.assign(() => {}, silentLog, { failure })
  world = new CronWorld()
  leader = world.client()
  scheduler = world.scheduler(leader, undefined, log)
  scheduler.start()
  work = new RunningWork()
  client = world.client(work)
  Object.assign(Reflect.get(client, 'context') as object, { log })
})
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const soon = (): { at: number } => ({ at: Math.round(world.clock.wall()) + 1_000 })
const states = async (): Promise<RunState[]> => (await world.run(leader.cron.history('j'))).map(({ state }) => state).reverse()
const expectWarnings = (...all: RegExp[]): void => { expect(warnings).toEqual(all.map(text => expect.stringMatching(text))) }
async function add (changes: Partial<NewJob> = {}): Promise<void> {
  await world.run(leader.cron.add(job({ schedule: soon(), delivery: 'at-least-once', retries: { max: 0 }, ...changes })))
}

describe.each(['a shutdown', 'the signal of its worker'])('a run that obeys %s', cause => {
  it.each<[Partial<NewJob>, RunState, number, RegExp]>([
    [{}, 'done', 2, /^repetition.*is repeated/],
    [{ maxExpiries: 2 }, 'done', 2, /^repetition.*is repeated/],
    [{ maxExpiries: 1 }, 'lost', 1, /^repetition.*ends as lost/],
    [{ delivery: 'at-most-once' }, 'failed', 1, /^repetition.*ends as failed/],
    [{ timeout: 1_500 }, 'failed', 1, /^handler.*more than 1500 ms/],
    [{ timeout: 2_500 }, 'done', 2, /^repetition.*is repeated/]
  ])('with %j is %s', async (changes, state, attempt, warning) => {
    await add(changes)
    const stop = new AbortController()
    await world.run(world.work(client, 'j', async ({ signal }) => {
      await takes(client, 60_000, signal).finally(async () => { await takes(client, 1_000) })
    }, { signal: stop.signal }))
    await world.advance(3_000)
    if (cause === 'a shutdown') {
      work.stopTaking()
      work.abortHandlers(new Error('the grace time is over'))
    } else stop.abort()
    await world.run(world.work(world.client(), 'j'))
    await world.advance(3_000)
    expect(await world.run(leader.cron.history('j'))).toMatchObject([{ state, attempt }])
    expectWarnings(warning)
  })
})

describe('a single time', () => {
  it.each([3_000, 50_000])('waits for the run of %d ms that has set it', async ms => {
    await add()
    await world.run(world.work(client, 'j', async () => {
      if (world.calls.length < 3) await client.cron.update('j', { schedule: soon() })
      await takes(client, ms)
    }, { concurrency: 2 }))
    await world.advance(ms)
    expect(await states()).toEqual(['running', 'waiting'])
    await world.advance(3 * ms)
    expect(await states()).toEqual(['done', 'done', 'done'])
    expectWarnings()
  })

  it('that is missed causes a warning', async () => {
    await add({ missed: 'skip' })
    await world.advance(60_000)
    await world.run(world.work(client, 'j'))
    await world.advance(60_000)
    expect(await states()).toEqual([])
    expectWarnings(/^ended.*skipped its only time.*grace/)
  })
})

describe('a handler that does not end', () => {
  it('is reported if it awaits its own close through a promise', async () => {
    await add()
    const worker: Subscription = await world.run(world.work(client, 'j', async () => {
      await new Promise<void>((resolve, reject) => { worker.close().then(() => { resolve() }, reject) })
    }))
    await world.advance(7_000)
    expectWarnings(/^stuck.*close\(\) of its own subscription/)
  })

  it('is reported if it awaits a close that other code has called', async () => {
    await add()
    const worker: Subscription = await world.run(world.work(client, 'j', async () => { await worker.closed }))
    await world.advance(2_000)
    void worker.close()
    await world.advance(29_000)
    expectWarnings()
    await world.advance(2_000)
    expectWarnings(/^stuck.*its own subscription/)
  })

  it('is reported if it ignores its timeout', async () => {
    await add({ timeout: 1_000 })
    await world.run(world.work(client, 'j', async () => { await takes(client, 100_000) }))
    await world.advance(40_000)
    expectWarnings(/^stuck.*ignores its signal/)
  })

  it('is left to a shutdown', async () => {
    await add()
    await world.run(world.work(client, 'j', async () => { await takes(client, 100_000) }))
    await world.advance(2_000)
    work.stopTaking()
    await world.advance(40_000)
    expectWarnings()
  })

  it.each([true, false])('is reported in a queue only if it awaits its consumer: %s', async awaits => {
    await world.run(client.queue('q').push('x'))
    const stop = new AbortController()
    const consuming: Promise<void> = client.queue('q').consume(async () => {
      stop.abort()
      if (awaits) await consuming
    }, { signal: stop.signal })
    await world.advance(40_000)
    expectWarnings(...awaits ? [/^stuck.*its own consumer/] : [])
  })
})

it.each([true, false])('a handler that closes its worker and ends causes no warning (awaited: %s)', async awaits => {
  await add()
  const worker: Subscription = await world.run(world.work(client, 'j', async () => {
    if (awaits) await worker.close()
    else void worker.close()
    await takes(client, awaits ? 10_000 : 1_000)
  }))
  await world.advance(60_000)
  expect(await states()).toEqual(['done'])
  expectWarnings()
})

it('a worker that cannot go on warns', async () => {
  client.watch = async () => { throw new Error('not allowed') }
  const worker = await world.run(world.work(client, 'j'))
  await expect(world.run(worker.closed)).rejects.toThrow('not allowed')
  expectWarnings(/^ended.*gets no more runs.*not allowed/)
})

it('a scheduler warns of a job that it cannot read', async () => {
  await add()
  await world.run(leader.set(jobKey('j'), '{}'))
  await world.advance(1_000)
  expectWarnings(/^ended.*cannot be scheduled/)
})
