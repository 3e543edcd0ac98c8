import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { InvalidArgumentError } from '../../../src/errors.js'
import { World } from '../support/world.js'
import type { Queue, QueueItem, QueueItemStatus } from '../../../src/recipes/queue/queue.js'

const MINUTE = 60_000
let world: World
let q: Queue
let start: number
beforeEach(async () => {
  world = new World()
  q = world.client().queue('q')
  await world.run(q.configure({ keep: { count: 100 } }))
  start = world.clock.wall()
})
afterEach(() => { world.close() })

const aMinute = async (): Promise<void> => { await world.run(new Promise<void>(resolve => { world.clock.setTimer(MINUTE, resolve) })) }
const take = async (visibility = 60 * MINUTE): Promise<QueueItem> => (await world.run(q.pop({ visibility, wait: '10m' })))[0]
const get = async (sequence = 1): Promise<QueueItemStatus> => await world.run(q.get(sequence)) as QueueItemStatus

/** Returns the times of an item in minutes of the simulated clock. */
async function minutes (sequence = 1): Promise<object> {
  const times = Object.entries(await get(sequence)).filter(([name, time]) => name.endsWith('At') && time !== undefined)
  return Object.fromEntries(times.map(([name, time]) => [name, Math.round((time - start) / MINUTE)]))
}

it('a plain item has its times in every state', async () => {
  await world.run(q.push('a'))
  await aMinute()
  expect(await minutes()).toEqual({ pushedAt: 0, readyAt: 0 })
  const item = await take()
  await aMinute()
  expect(await minutes()).toEqual({ pushedAt: 0, readyAt: 0, startedAt: 1 })
  await world.run(item.ack())
  expect(await minutes()).toEqual({ pushedAt: 0, readyAt: 0, startedAt: 1, finishedAt: 2 })
})

it('an item keeps its push and its errors through a delay, an expiry, its death and a retry', async () => {
  await world.run(q.push('a', { delay: MINUTE }))
  expect(await minutes()).toEqual({ pushedAt: 0 })
  await take(MINUTE - 10_000)
  await aMinute()
  expect(await minutes()).toEqual({ pushedAt: 0, startedAt: 1, readyAt: 2 })
  const [item, error] = [await take(), Object.assign(new Error('no'), { stack: 'Error: no\n    at work' })]
  await aMinute()
  await world.run(item.fail(error, { final: true }))
  expect(await minutes()).toEqual({ pushedAt: 0, readyAt: 2, startedAt: 2, diedAt: 3 })
  await world.run(q.deadLetters.retry([1]))
  await world.run((await take()).ack())
  expect(await minutes()).toEqual({ pushedAt: 0, readyAt: 3, startedAt: 3, finishedAt: 3 })
  expect((await get()).errors.map(({ expired, stack }) => [expired, stack])).toEqual([[true, undefined], [false, error.stack]])
})

it('an item behind another is ready when that ends, and an untried take is no start', async () => {
  await world.run(q.pushMany([{ value: 'a', key: 'k' }, { value: 'b', key: 'k' }]))
  await aMinute()
  await world.run((await take()).ack())
  await world.run((await take()).release({ untried: true }))
  expect(await minutes(2)).toEqual({ pushedAt: 0, readyAt: 1 })
})

it('get shows one moment of an item that ends during the lookup', async () => {
  await world.run(q.push('a'))
  const [item, client] = [await take(), world.client()]
  const read = client.get.bind(client)
  vi.spyOn(client, 'get').mockImplementation(async (key, options) => {
    await item.ack()
    return await read(key, options)
  })
  expect(await world.run(client.queue('q').get(1))).toMatchObject({ state: 'done', startedAt: expect.any(Number) })
})

it('a redrive returns each dead letter once, although some die again meanwhile', async () => {
  await world.run(q.configure({ maxAttempts: 1 }))
  for (let i = 0; i < 101; i++) await world.run(q.push('a').then(async () => { await (await q.pop())[0].release() }))
  const client = world.client()
  const scan = client.scan.bind(client)
  vi.spyOn(client, 'scan').mockImplementation(async options => {
    await (await q.pop()).at(0)?.release()
    return await scan(options)
  })
  expect(await world.run(client.queue('q').deadLetters.redrive())).toBe(101)
  expect(await world.run(q.deadLetters.list())).toMatchObject([{ sequence: 1 }])
})

it('a failure has the time of its throw, although it is stored after the back-off', async () => {
  await world.run(q.push('a'))
  const stop = new AbortController()
  await world.run(q.consume(({ attempts }) => {
    if (attempts === 1) throw new Error('no')
    stop.abort()
  }, { backoff: MINUTE, signal: stop.signal }))
  const { errors: [{ time = 0 }], startedAt = 0 } = await get()
  expect((startedAt - time) / MINUTE).toBeCloseTo(1, 1)
})

it('a stack is bounded, keeps its first frames, and is not passed on to the next failure', async () => {
  await world.run(q.push('a'))
  await world.run((await take()).fail({ message: 'long', stack: 'ü'.repeat(5_000) + '\n    at work'.repeat(500) }))
  const [{ stack = '' }] = (await get()).errors
  expect([Buffer.byteLength(stack), stack.split('\n')[1]]).toEqual([2_048, '    at work'])
  await world.run((await take()).fail({ message: 'odd', get stack () { throw new Error('hidden') } }))
  expect((await get()).errors.map(({ stack }) => stack)).toEqual([undefined, undefined])
})

it('finished items are listed by their ends, in full pages despite erased ones', async () => {
  await world.run(q.pushMany(Array.from({ length: 5 }, () => ({ value: 'a' }))))
  const items = await world.run(q.pop({ limit: 5 }))
  for (const sequence of [2, 5, 3, 4, 1]) await world.run(items[sequence - 1].ack())
  await world.run(q.finished.remove(4))
  const pages: QueueItemStatus[][] = []
  while (pages.length < 3) pages.push(await world.run(q.finished.list({ newest: true, limit: 2, before: pages.at(-1)?.at(-1)?.place })))
  expect(pages.map(page => page.map(({ sequence }) => sequence))).toEqual([[1, 3], [5, 2], []])
})

it.each([{ newest: true, after: 1 }, { before: 1 }, { newest: 'yes' }, { newest: true, before: -1 }])('a list refuses %j', async options => {
  await expect(world.run(q.finished.list(options as never))).rejects.toBeInstanceOf(InvalidArgumentError)
})
