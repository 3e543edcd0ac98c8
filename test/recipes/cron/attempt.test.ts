import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { DiskFullError, quotaExceeded, TooLargeError } from '../../../src/errors.js'
import { job, led, takes } from './support.js'
import type { NewJob, RunState } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'
import type { Led } from './support.js'

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const states = async (): Promise<RunState[]> => (await world.run(leader.cron.history('j'))).map(({ state }) => state).reverse()

describe('a handler', () => {
  it.each<[string, unknown]>([
    ['an object without a prototype', Object.create(null)], ['an error whose message is no string', Object.assign(new Error(), { message: 404 })],
    ['nothing', undefined]
  ])('that throws %s has failed', async (_, thrown) => {
    await world.run(leader.cron.add(job()))
    await world.run(world.work(world.client(), 'j', () => { throw thrown as Error }))
    await world.advance(30_500)
    expect(await states()).toEqual(['failed', 'failed', 'failed'])
  })

  it('that fails leaves the reason in its run', async () => {
    await world.run(leader.cron.add(job()))
    await world.run(world.work(world.client(), 'j', () => { throw new AggregateError([{ message: 'no route', code: 'EHOSTUNREACH' }]) }))
    await world.advance(10_500)
    expect(await world.run(leader.cron.history('j'))).toMatchObject([{ error: 'AggregateError [no route (EHOSTUNREACH)]' }])
  })

  it('whose result cannot be written ends its lease, and the next tick is run', async () => {
    const client = world.client()
    const txn = client.txn.bind(client)
    client.txn = async (transaction, options) => {
      if (JSON.stringify(transaction).includes('too long')) throw new TooLargeError('The value is too large')
      return await txn(transaction, options)
    }
    await world.run(leader.cron.add(job()))
    await world.run(world.work(client, 'j', () => { if (world.calls.length === 1) throw new Error('too long') }))
    await world.advance(20_500)
    expect(await states()).toEqual(['lost', 'done'])
  })
})

describe.each([new DiskFullError('no room'), quotaExceeded('no room')])('a worker that gets a $name', refusal => {
  let isRefused = false
  const limited = (): SimClient => {
    const client = world.client()
    const [txn, set] = [client.txn.bind(client), client.set.bind(client)]
    client.txn = async (...call) => isRefused ? await Promise.reject(refusal) : await txn(...call)
    client.set = async (...call) => isRefused ? await Promise.reject(refusal) : await set(...call)
    isRefused = false
    return client
  }

  it('records the end of its run when there is room again', async () => {
    await world.run(leader.cron.add(job()))
    await world.run(world.work(limited(), 'j', () => { isRefused = world.calls.length === 1 }))
    await world.advance(15_000)
    expect(await states()).toEqual(['running'])
    isRefused = false
    await world.advance(5_500)
    expect(await states()).toEqual(['done', 'done'])
  })

  it('registers again when there is room', async () => {
    await world.run(leader.cron.add(job()))
    await world.run(world.work(limited(), 'j'))
    isRefused = true
    await world.advance(25_000)
    expect(world.calls).toEqual([])
    isRefused = false
    await world.advance(15_500)
    expect((await states()).at(-1)).toBe('done')
  })

  it('closes without waiting for room', async () => {
    await world.run(leader.cron.add(job()))
    const worker = await world.run(world.work(limited(), 'j', () => { isRefused = true }))
    await world.advance(11_000)
    await world.run(worker.close())
    await world.advance(1_000)
    expect(await states()).toEqual(['lost'])
  })
})

it('a worker with concurrency 1 runs one handler at a time, even if the job is removed and added again', async () => {
  const client = world.client()
  await world.run(leader.cron.add(job()))
  let [now, most] = [0, 0]
  await world.run(world.work(client, 'j', async () => {
    most = Math.max(most, ++now)
    await takes(client, 25_000)
    now--
  }))
  await world.until(() => now === 1)
  await world.run(leader.cron.remove('j'))
  await world.run(leader.cron.add(job()))
  await world.advance(60_000)
  expect(most).toBe(1)
  expect(world.calls.length).toBeGreaterThan(1)
})

describe('a claim', () => {
  /** Creates a claimed run that cannot start until `seen` is called. */
  const claimed = async (changes: Partial<NewJob> = {}): Promise<{ seen: () => void }> => {
    const client = world.client()
    let isHeld = true
    await world.run(leader.cron.add(job(changes)))
    await world.run(world.work(client, 'j'))
    client.fate = what => isHeld && what === 'txn' ? 'refused' : 'done'
    await world.until(() => world.group.keys('\0cron/run/').length === 1)
    await world.advance(100)
    expect(await states()).toEqual(['claimed'])
    return { seen: () => { isHeld = false } }
  }

  it('whose job is paused before it starts, starts when the job is resumed', async () => {
    const { seen } = await claimed({ grace: 3_600_000 })
    await world.run(leader.cron.pause('j'))
    seen()
    await world.advance(60_000)
    expect(world.calls).toEqual([])
    expect(await states()).toEqual(['waiting'])
    await world.run(leader.cron.resume('j'))
    await world.advance(1_000)
    expect(world.calls).toMatchObject([{ attempt: 1 }])
  })

  /** Creates a claimed run whose worker dies. Another worker subscribes 15 minutes later. */
  const left = async (changes: Partial<NewJob>): Promise<void> => {
    const client = world.client()
    await world.run(leader.cron.add(job({ schedule: { every: 20 * 60_000 }, ...changes })))
    await world.run(world.work(client, 'j'))
    client.fate = what => what === 'txn' ? 'refused' : 'done'
    await world.until(() => world.group.keys('\0cron/run/').length === 1)
    client.process.kill()
    await world.advance(15 * 60_000)
    await world.run(world.work(world.client(), 'j'))
    await world.advance(10_000)
  }

  it('whose worker dies is skipped if it is too late', async () => {
    await left({})
    expect(world.calls).toEqual([])
    expect(await states()).toEqual([])
    expect((await world.run(leader.cron.get('j')))?.skipped).toBe(1)
    await world.advance(6 * 60_000)
    expect(world.calls).toHaveLength(1)
  })

  it.each<Partial<NewJob>>([{ missed: 'once' }, { overlap: 'queue' }, { grace: 3_600_000 }])('whose worker dies is started late if the job allows it: %j', async changes => {
    await left(changes)
    expect(world.calls).toMatchObject([{ attempt: 1 }])
  })

  it('is renewed when its job changes, so that the handler gets the new data', async () => {
    const { seen } = await claimed()
    const token = world.group.kv.revision
    await world.run(leader.cron.update('j', { data: 'new' }))
    seen()
    await world.advance(5_000)
    expect(world.calls).toMatchObject([{ attempt: 1 }])
    expect(world.calls[0]?.token).toBeGreaterThan(token)
  })
})
