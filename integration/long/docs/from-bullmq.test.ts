import { Queue, QueueEvents, UnrecoverableError, Worker } from 'bullmq'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { startRedis } from '../../../bench/systems/redis-server.js'
import { FinalError } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Job, JobsOptions } from 'bullmq'
import type { RedisServer } from '../../../bench/systems/redis-server.js'
import type { Cluster, JsonConsumeOptions, JsonQueue, JsonQueueItem } from '../../../src/index.js'

// Each scenario of docs/guide/from-bullmq.md runs on both systems.

const HOUR = 3_600_000
const PATIENT = { timeout: 60_000 }

let nodes: LocalNodes
let cluster: Cluster
let redis: RedisServer | undefined
let queues = 0
const cleanUps: Array<() => Promise<unknown>> = []

beforeAll(async () => {
  redis = await startRedis()
  nodes = await LocalNodes.start(['a'])
  cluster = await nodes.all[0].join('/raft/jobs', { preset: 'local', bootstrap: { mode: 'force' } })
  await cluster.waitForLeader({ signal: AbortSignal.timeout(60_000) })
})
afterEach(async () => { for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp() })
afterAll(async () => {
  await redis?.[Symbol.asyncDispose]()
  await nodes?.[Symbol.asyncDispose]()
})

interface Bull {
  readonly queue: Queue
  readonly events: QueueEvents
  readonly add: (value: unknown, options?: JobsOptions) => Promise<Job>
  readonly work: (handler: (job: Job) => unknown) => void
  /** Takes the next job without waiting, under the lock token 'token'. */
  readonly take: () => Promise<Job>
}

interface Ours {
  readonly queue: JsonQueue
  readonly work: (handler: (item: JsonQueueItem<unknown>) => unknown, options?: JsonConsumeOptions<unknown>) => void
  readonly take: () => Promise<JsonQueueItem<unknown>>
}

async function openBull (port: number): Promise<Bull> {
  const [name, connection] = [`queue-${++queues}`, { host: '127.0.0.1', port }]
  const closeLater = <T extends { close: () => Promise<void> }>(part: T): T => {
    cleanUps.push(async () => { await part.close() })
    return part
  }
  const queue = closeLater(new Queue(name, { connection }))
  const events = closeLater(new QueueEvents(name, { connection, lastEventId: '0' }))
  await Promise.all([queue.waitUntilReady(), events.waitUntilReady()])
  return {
    queue,
    events,
    add: async (value, options) => await queue.add('job', value, options),
    work: handler => { closeLater(new Worker(name, async job => await handler(job), { connection })) },
    take: async () => await closeLater(new Worker(name, null, { connection })).getNextJob('token', { block: false })
  }
}

function openOurs (): Ours {
  const queue = cluster.json().queue(`queue-${++queues}`)
  return {
    queue,
    work: (handler, options) => {
      const stop = new AbortController()
      const onError = (): void => { /* the scenarios read the errors from the items */ }
      const working = queue.consume(async item => await handler(item), { onError, ...options, signal: stop.signal })
      cleanUps.push(async () => {
        stop.abort()
        await working
      })
    },
    take: async () => (await queue.pop({ wait: '1m', visibility: '5m' }))[0]
  }
}

function onBull (title: string, scenario: (bull: Bull) => Promise<void>): void {
  it(`BullMQ ${title}`, { timeout: 120_000 }, async ({ skip }) => {
    if (redis === undefined) skip('no redis-server is on the PATH')
    else await scenario(await openBull(redis.port))
  })
}

function onOurs (title: string, scenario: (ours: Ours) => Promise<void>): void {
  it(`raftmesh ${title}`, { timeout: 120_000 }, async () => { await scenario(openOurs()) })
}

function fail (): never { throw new Error('no paper') }

describe('ids', () => {
  onBull('drops a jobId while its job waits, runs or is kept', async ({ queue, add, take }) => {
    const addAndCount = async (): Promise<number> => {
      await add('again', { jobId: 'home' })
      return await queue.getWaitingCount()
    }
    await add('first', { jobId: 'home' })
    expect(await addAndCount()).toBe(1)
    const job = await take()
    expect([job.data, await addAndCount()]).toEqual(['first', 0])
    await job.moveToCompleted(null, 'token', false)
    expect(await addAndCount()).toBe(0)
  })

  onBull('frees a jobId when its job is removed', async ({ queue, add, take }) => {
    await add('first', { jobId: 'home', removeOnComplete: true })
    await (await take()).moveToCompleted(null, 'token', false)
    await add('second', { jobId: 'home' })
    expect((await queue.getJob('home'))?.data).toBe('second')
    await queue.remove('home')
    await add('third', { jobId: 'home' })
    expect((await queue.getJob('home'))?.data).toBe('third')
    await queue.drain()
    await add('fourth', { jobId: 'home' })
    const failing = await take()
    await failing.moveToFailed(new Error('no paper'), 'token', false)
    await failing.remove()
    await add('fifth', { jobId: 'home' })
    expect([failing.data, (await queue.getJob('home'))?.data]).toEqual(['fourth', 'fifth'])
  })

  onOurs('drops an id while its item waits or runs, and after it is done, but not after a purge', async ({ queue, take }) => {
    const { sequence } = await queue.push('first', { id: 'home' })
    expect(await queue.push('again', { id: 'home' })).toEqual({ sequence, fresh: false })
    const item = await take()
    expect([item.value, await queue.push('again', { id: 'home' })]).toEqual(['first', { sequence, fresh: false }])
    await item.ack()
    expect(await queue.push('again', { id: 'home' })).toEqual({ sequence, fresh: false })
    await queue.push('first', { id: 'about' })
    await queue.purge()
    expect(await queue.push('again', { id: 'about' })).toMatchObject({ fresh: true })
    expect(await queue.counts()).toMatchObject({ ready: 1, taken: 0 })
  })

  onOurs('frees an id with remove, which takes only an item that waits, and with the removal of its dead letter', async ({ queue, work }) => {
    await queue.push('first', { id: 'home' })
    expect(await queue.remove('home')).toBe(true)
    const { sequence, fresh } = await queue.push('second', { id: 'home' })
    expect(fresh).toBe(true)
    work(() => { throw new FinalError('no paper') })
    await expect.poll(async () => await queue.get('home'), PATIENT).toMatchObject({ state: 'dead' })
    expect([await queue.remove('home'), await queue.deadLetters.remove([sequence])]).toEqual([false, 1])
    expect(await queue.push('third', { id: 'home' })).toMatchObject({ fresh: true })
  })

  onOurs('keeps the id of an item that still waits', async ({ queue }) => {
    expect(await queue.settings()).toMatchObject({ dedupe: 10_000 })
    await queue.configure({ dedupe: 2 })
    for (const id of ['a', 'b', 'c']) await queue.push(id, { id })
    expect(await queue.get('a')).toMatchObject({ state: 'ready' })
    expect(await queue.push('a', { id: 'a' })).toMatchObject({ fresh: false })
  })
})

describe('deduplication', () => {
  onBull('drops a job until the first one has ended', async ({ queue, add, take }) => {
    const options = { deduplication: { id: 'home' } }
    await add('first', options)
    await add('while it waits', options)
    const job = await take()
    await add('while it runs', options)
    await job.moveToCompleted(null, 'token', false)
    await add('afterwards', options)
    expect([job, ...await queue.getWaiting()].map(({ data }) => data)).toEqual(['first', 'afterwards'])
  })

  onBull('with keepLastIfActive runs the last job that came during the work', async ({ queue, add, take }) => {
    const options = { deduplication: { id: 'home', keepLastIfActive: true } }
    await add('first', options)
    const job = await take()
    for (const value of ['second', 'third']) await add(value, options)
    expect(await queue.getWaitingCount()).toBe(0)
    await job.moveToCompleted(null, 'token', false)
    expect((await take()).data).toBe('third')
  })

  onOurs('with pendingId and key runs the first item that came during the work', async ({ queue, take }) => {
    const options = { pendingId: 'home', key: 'home' }
    await queue.push('first', options)
    expect(await queue.push('while it waits', options)).toMatchObject({ fresh: false })
    expect(await queue.get('home')).toBeUndefined()
    const item = await take()
    for (const value of ['second', 'third']) await queue.push(value, options)
    expect(await queue.pop()).toEqual([])
    await item.ack()
    expect([item.value, (await take()).value]).toEqual(['first', 'second'])
    expect(await queue.counts()).toMatchObject({ ready: 0, delayed: 0, taken: 1 })
  })
})

describe('attempts and failures', () => {
  onBull('tries once by default, and repeats without a wait', async ({ queue, events, add, work }) => {
    const jobs = [await add('default'), await add('three', { attempts: 3 })]
    const seen: number[] = []
    let delays = 0
    events.on('delayed', () => { delays++ })
    work(job => { seen.push(job.attemptsMade); fail() })
    for (const job of jobs) await expect(job.waitUntilFinished(events)).rejects.toThrow('no paper')
    expect([seen, delays, await queue.getFailedCount()]).toEqual([[0, 0, 1, 2], 0, 2])
  })

  onOurs('tries five times by default, and counts from 1', async ({ queue, work }) => {
    await queue.configure({ keep: { count: 10 } })
    const { sequence } = await queue.push('default')
    const seen: number[] = []
    work(item => { seen.push(item.attempts); fail() }, { retry: { delay: 1, maxDelay: 1, jitter: 0 } })
    await expect(queue.result(sequence)).rejects.toMatchObject({ reason: 'dead', message: expect.stringContaining('no paper') })
    expect(seen).toEqual([1, 2, 3, 4, 5])
  })

  onBull('goes on with other jobs during a back-off', async ({ events, add, work }) => {
    const bad = await add('bad', { attempts: 2, backoff: { type: 'exponential', delay: HOUR } })
    const good = await add('good')
    work(({ data }) => data === 'bad' ? fail() : data)
    await good.waitUntilFinished(events)
    expect(await bad.getState()).toBe('delayed')
  })

  onOurs('goes on with other items with retry', async ({ queue, work }) => {
    const [bad, good] = await queue.pushMany([{ value: 'bad' }, { value: 'good' }])
    work(({ value }) => value === 'bad' ? fail() : value, { retry: { delay: HOUR, jitter: 0 } })
    await expect.poll(async () => await queue.get(good.sequence), PATIENT).toBeUndefined()
    await expect.poll(async () => await queue.get(bad.sequence), PATIENT).toMatchObject({ state: 'delayed', attempts: 1 })
  })

  onOurs('holds up other items without retry', async ({ queue, work }) => {
    await queue.configure({ maxAttempts: 2 })
    await queue.pushMany([{ value: 'bad' }, { value: 'good' }])
    const seen: unknown[] = []
    work(({ value }) => { seen.push(value); if (value === 'bad') fail() }, { backoff: 200 })
    await expect.poll(() => seen, PATIENT).toEqual(['bad', 'bad', 'good'])
  })

  onBull('fails at once on an UnrecoverableError, and can retry the job', async ({ queue, events, add, work }) => {
    const job = await add('job', { attempts: 5 })
    let isBroken = true
    work(() => { if (isBroken) throw new UnrecoverableError('no paper') })
    await expect(job.waitUntilFinished(events)).rejects.toThrow('no paper')
    expect(await queue.getFailed()).toMatchObject([{ attemptsMade: 1, failedReason: 'no paper' }])
    isBroken = false
    await job.retry()
    await expect.poll(async () => await job.getState(), PATIENT).toBe('completed')
  })

  onOurs('fails at once on a FinalError, and can retry the item', async ({ queue, work }) => {
    await queue.configure({ keep: { count: 10 } })
    const { sequence } = await queue.push('job')
    let isBroken = true
    work(() => { if (isBroken) throw new FinalError('no paper') })
    await expect(queue.result(sequence)).rejects.toMatchObject({ name: 'NoResultError', reason: 'dead' })
    expect(await queue.get(sequence)).toMatchObject({ state: 'dead', attempts: 1, errors: [{ message: expect.stringContaining('no paper') }] })
    isBroken = false
    await queue.deadLetters.retry([sequence])
    expect(await queue.result(sequence)).toBeUndefined()
  })
})

describe('priorities and delays', () => {
  const PRIORITIES = [2, 0, 1, 3]

  onBull('takes jobs without a priority first, and then the lowest number', async ({ add, work }) => {
    for (const priority of PRIORITIES) await add(priority, { priority })
    const seen: unknown[] = []
    work(({ data }) => seen.push(data))
    await expect.poll(() => seen, PATIENT).toEqual([0, 1, 2, 3])
  })

  onOurs('takes the highest number first, up to 255', async ({ queue, work }) => {
    for (const priority of PRIORITIES) await queue.push(priority, { priority })
    const seen: unknown[] = []
    work(({ value }) => seen.push(value))
    await expect.poll(() => seen, PATIENT).toEqual([3, 2, 1, 0])
    await expect(queue.push('job', { priority: 256 })).rejects.toMatchObject({ name: 'InvalidArgumentError' })
  })

  onBull('delays by milliseconds', async ({ queue, add, work }) => {
    await add('late', { delay: HOUR })
    await add('soon', { delay: 200 })
    const seen: unknown[] = []
    work(({ data }) => seen.push(data))
    await expect.poll(() => seen, PATIENT).toEqual(['soon'])
    expect(await queue.getDelayedCount()).toBe(1)
  })

  onOurs('delays by milliseconds', async ({ queue, take }) => {
    await queue.pushMany([{ value: 'late', delay: HOUR }, { value: 'soon', delay: 200 }])
    expect((await take()).value).toBe('soon')
    expect(await queue.counts()).toMatchObject({ ready: 0, delayed: 1 })
  })
})

describe('results and history', () => {
  onBull('keeps results by default, and prunes by count', async ({ queue, events, add, work }) => {
    work(({ data }) => ({ pages: data }))
    expect(await (await add(1, { jobId: 'may' })).waitUntilFinished(events)).toEqual({ pages: 1 })
    expect((await queue.getJob('may'))?.returnvalue).toEqual({ pages: 1 })
    for (const pages of [2, 3]) await (await add(pages, { removeOnComplete: 2 })).waitUntilFinished(events)
    expect([await queue.getCompletedCount(), await queue.getJob('may')]).toEqual([2, undefined])
  })

  onOurs('keeps results only with keep, and prunes by count', async ({ queue, work }) => {
    const { sequence } = await queue.push(0)
    await expect(queue.result(sequence)).rejects.toMatchObject({ reason: 'not-kept' })
    work(({ value }) => ({ pages: value }))
    await expect.poll(async () => await queue.get(sequence), PATIENT).toBeUndefined()
    await queue.configure({ keep: { count: 2 } })
    await queue.push(1, { id: 'may' })
    expect(await queue.result('may')).toEqual({ pages: 1 })
    expect(await queue.get('may')).toMatchObject({ state: 'done', result: { pages: 1 } })
    for (const pages of [2, 3]) await queue.result((await queue.push(pages)).sequence)
    expect([(await queue.counts()).done, await queue.get('may')]).toEqual([2, undefined])
  })

  onBull('measures the age in seconds', async ({ queue, events, add, work }) => {
    work(() => null)
    for (const delay of [0, 1_500]) await (await add('job', { delay, removeOnComplete: { age: 1_000 } })).waitUntilFinished(events)
    expect(await queue.getCompletedCount()).toBe(2)
  })

  onOurs('needs the unit of a short age', async ({ queue, take }) => {
    await expect(queue.configure({ keep: { age: 1_000 } })).rejects.toThrow('without a unit')
    await queue.configure({ keep: { age: '1s' } })
    await queue.push('job')
    await (await take()).ack()
    await expect.poll(async () => await queue.finished.list(), PATIENT).toEqual([])
  })

  onBull('turns a Date into text', async ({ events, add, work }) => {
    work(({ data }) => [data, new Date(0)])
    expect(await (await add(new Date(0))).waitUntilFinished(events)).toEqual([new Date(0).toJSON(), new Date(0).toJSON()])
  })

  onOurs('refuses a Date as a value, and turns it into text in a result', async ({ queue, work }) => {
    await queue.configure({ keep: { count: 10 } })
    await expect(queue.push(new Date(0))).rejects.toThrow('Date')
    work(() => new Date(0))
    await expect(queue.result((await queue.push('job')).sequence)).resolves.toBe(new Date(0).toJSON())
  })
})

describe('lookup and progress', () => {
  onBull('finds a job by its number as text, and keeps its progress after the end', async ({ queue, add, take }) => {
    const job = await add('job')
    expect([job.id, await job.getState()]).toEqual(['1', 'waiting'])
    const taken = await take()
    await taken.updateProgress({ percent: 50 })
    expect([await job.getState(), (await queue.getJob('1'))?.progress]).toEqual(['active', { percent: 50 }])
    await taken.moveToCompleted(null, 'token', false)
    expect([await job.getState(), (await queue.getJob('1'))?.progress]).toEqual(['completed', { percent: 50 }])
  })

  onOurs('finds an item by its number only as a number, and deletes its progress at the end', async ({ queue, take }) => {
    await queue.configure({ keep: { count: 10 } })
    const { sequence } = await queue.push('job')
    expect([(await queue.get(sequence))?.state, await queue.get(String(sequence))]).toEqual(['ready', undefined])
    const item = await take()
    item.progress({ percent: 50 })
    await expect.poll(async () => await queue.get(sequence), PATIENT).toMatchObject({ state: 'taken', progress: { percent: 50 } })
    await item.ack()
    const done = await queue.get(sequence)
    expect([done?.state, done?.progress]).toEqual(['done', undefined])
  })
})

describe('pausing, limits and emptying', () => {
  onBull('limits the jobs that all workers hold', async ({ queue, add, take }) => {
    await queue.setGlobalConcurrency(1)
    for (const value of ['first', 'second']) await add(value)
    expect((await take()).data).toBe('first')
    expect(await take()).toBeFalsy()
  })

  onOurs('limits the items that all consumers hold', async ({ queue, take }) => {
    await queue.setLimits({ concurrency: 1 })
    for (const value of ['first', 'second']) await queue.push(value)
    expect((await take()).value).toBe('first')
    expect(await queue.pop()).toEqual([])
  })

  onBull('accepts jobs during a pause, and drain leaves delayed jobs', async ({ queue, add, take }) => {
    await queue.pause()
    for (const delay of [0, 0, HOUR]) await add('job', { delay })
    expect(await take()).toBeFalsy()
    await queue.resume()
    expect((await take()).data).toBe('job')
    await queue.drain()
    expect(await queue.getJobCounts()).toMatchObject({ waiting: 0, active: 1, delayed: 1 })
  })

  onOurs('accepts items during a pause, and purge deletes delayed items too', async ({ queue, take }) => {
    await queue.pause()
    for (const delay of [0, 0, HOUR]) await queue.push('job', { delay })
    expect(await queue.pop()).toEqual([])
    await queue.resume()
    expect((await take()).value).toBe('job')
    await queue.purge()
    expect(await queue.counts()).toMatchObject({ ready: 0, taken: 1, delayed: 0 })
  })
})
