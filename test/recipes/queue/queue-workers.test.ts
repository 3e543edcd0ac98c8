import { getEventListeners } from 'node:events'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ClosedError, InvalidArgumentError, LockLostError } from '../../../src/errors.js'
import { World } from '../support/world.js'
import type { ConsumeOptions, Queue, QueueItem } from '../../../src/recipes/queue/queue.js'
import type { SimClient } from '../support/client.js'

let world: World
let q: Queue
beforeEach(() => {
  world = new World()
  q = world.client().queue('q')
})
afterEach(() => { world.close() })

const text = ({ value }: { value: Uint8Array }): string => Buffer.from(value).toString()
const sleep = async (ms: number): Promise<void> => { await new Promise<void>(resolve => { world.clock.setTimer(ms, resolve) }) }
const never = async (): Promise<void> => { await new Promise(() => {}) }
const aborted = async ({ signal }: QueueItem): Promise<void> => { await new Promise(resolve => { signal.addEventListener('abort', resolve) }) }
const pushAll = async (...values: string[]): Promise<unknown> => await world.run(q.pushMany(values.map(value => ({ value }))))
const attempts = async (): Promise<number[]> => (await world.run(q.peek({ limit: 100 }))).map(item => item.attempts)

/** Starts a consumer that runs until its client is closed. */
function start (handler: (item: QueueItem) => unknown, options: ConsumeOptions = {}, client = world.client()): void {
  client.queue('q').consume(handler, options).catch((error: Error) => { expect(error.name).toBe('ClosedError') })
}

describe('a worker that stops', () => {
  const calls: Array<[string, (client: SimClient, signal: AbortSignal) => Promise<unknown>]> = [
    ['consume', async (client, signal) => { await client.queue('q').consume(never, { concurrency: 8, signal }) }],
    ['consume of JSON', async (client, signal) => { await client.json().queue('q').consume(never, { concurrency: 8, signal }) }],
    ['pop', async (client, signal) => { await expect(client.queue('q').pop({ limit: 8, signal })).rejects.toBe(signal.reason) }]
  ]

  it.each(calls)('has given back the take in flight when %s ends, even if a release is lost', async (_, call) => {
    await world.run(q.configure({ maxAttempts: 1 }))
    await pushAll('1', '2', '3')
    const [client, stop] = [world.client(), new AbortController()]
    client.fate = what => {
      if (what === 'queue-take') stop.abort()
      return what === 'queue-release' && client.sent.get(what) === 1 ? 'lost' : 'done'
    }
    await world.run(call(client, stop.signal).finally(() => { client.close() }))
    await world.advance(1_000)
    expect(await attempts()).toEqual([0, 0, 0])
  })

  it.each(calls)('ends %s although the group does not respond', async (_, call) => {
    await pushAll('1')
    const [client, stop] = [world.client(), new AbortController()]
    client.fate = what => {
      stop.abort()
      return what === 'queue-take' ? 'done' : 'refused'
    }
    await world.run(call(client, stop.signal))
    await world.advance(100)
    expect(await world.run(q.counts())).toMatchObject({ taken: 1 })
  })

  it('aborts the signals of its items when its handle is closed', async () => {
    await pushAll('popped', 'handled')
    const [client, seen] = [world.client(), [] as QueueItem[]]
    seen.push(...await world.run(client.queue('q').pop()))
    const working = client.queue('q').consume(async item => { seen.push(item); await aborted(item) })
    await world.until(() => seen.length === 2)
    client.close()
    for (const { signal } of seen) expect(signal.reason).toMatchObject({ name: LockLostError.name, cause: expect.any(ClosedError) })
    await expect(world.run(working)).rejects.toBeInstanceOf(ClosedError)
  })

  it('leaves no listener on its handle for an item that has ended', async () => {
    await pushAll('acknowledged', 'lost')
    const client = world.client()
    const [item] = await world.run(client.queue('q').pop())
    await world.run(item.ack())
    await world.run(client.queue('q').pop({ visibility: 100 }))
    await world.advance(1_000)
    expect(getEventListeners(client['context'].signal, 'abort')).toEqual([])
  })
})

describe('an item whose worker has died', () => {
  it.each([0, 3, 5])('runs beside others after one expiry, with maxAttempts %d', async maxAttempts => {
    await world.run(q.configure({ maxAttempts }))
    await pushAll(...'abcdef')
    await world.run(q.pop({ limit: 6, visibility: 1_000 }))
    let running = 0
    start(async () => { running++; await never() }, { concurrency: 6 })
    await world.advance(5_000)
    expect(running).toBe(6)
  })

  it.each([[2, 1], [3, 2], [5, 2], [0, 2]])('takes no neighbour along if it kills each worker: of %d attempts, they lose %d', async (maxAttempts, lost) => {
    await world.run(q.configure({ maxAttempts, keep: { count: 10 } }))
    await pushAll('a', 'poison', 'b', 'c')
    const spawn = (client = world.client()): void => {
      start(async item => {
        await sleep(text(item) === 'poison' ? 100 : 500)
        if (text(item) !== 'poison') return
        client.close()
        spawn()
      }, { concurrency: 4, visibility: 1_000 }, client)
    }
    spawn()
    await world.advance(30_000)
    expect((await world.run(q.finished.list())).map(item => [text(item), item.attempts])).toEqual([...'abc'].map(value => [value, lost + 1]))
  })

  it('holds up one worker in its last attempt, while the others go on', async () => {
    await world.run(q.configure({ maxAttempts: 2 }))
    await pushAll('suspect')
    await world.run(q.pop({ visibility: 2_000 }))
    const starts: Array<{ value: string, worker: number, at: number, beside: number, attempts: number }> = []
    await pushAll(...Array.from({ length: 600 }, () => 'short'))
    for (const worker of [0, 1, 2]) {
      let [running, isFirst] = [0, true]
      start(async item => {
        starts.push({ value: text(item), worker, at: world.clock.now(), beside: running++, attempts: item.attempts })
        const ms = isFirst ? 30_000 : 500
        isFirst = false
        await sleep(ms)
        running--
      }, { concurrency: 3, visibility: 1_000 })
    }
    const begin = world.clock.now()
    await world.advance(35_000)
    const meanwhile = starts.filter(({ at }) => at > begin + 10_000 && at < begin + 25_000)
    expect(new Set(meanwhile.map(({ worker }) => worker)).size).toBe(2)
    expect(starts.filter(({ value }) => value === 'suspect')).toMatchObject([{ beside: 0, attempts: 2 }])
  })

  it('is given back untried by a worker that stops before its turn', async () => {
    await world.run(q.configure({ maxAttempts: 2 }))
    await pushAll('suspect', 'long')
    await world.run(q.pop({ visibility: 1_000 }))
    const stop = new AbortController()
    start(async () => { await sleep(30_000) }, { concurrency: 2, signal: stop.signal })
    await world.advance(5_000)
    expect(await world.run(q.counts())).toMatchObject({ ready: 0, taken: 2 })
    stop.abort()
    await world.advance(1_000)
    expect(await attempts()).toEqual([1])
  })
})

describe('the timeout of a handler', () => {
  it('aborts the signal of that item alone, and fails the attempt', async () => {
    await world.run(q.configure({ maxAttempts: 2 }))
    await pushAll('slow', 'fast')
    const [seen, errors]: [QueueItem[], unknown[]] = [[], []]
    start(async item => {
      seen.push(item)
      if (text(item) === 'slow') await aborted(item)
    }, { concurrency: 2, timeout: '5s', visibility: 1_000, backoff: 3_000, onError: error => errors.push(error) })
    await world.advance(7_000)
    // The item is held for its back-off, although its signal has aborted.
    expect(seen.map(({ signal }) => signal.aborted)).toEqual([true, false])
    expect(errors).toEqual([seen[0].signal.reason])
    await world.advance(20_000)
    const failure = { expired: false, message: 'The handler of item 1 of queue q was aborted: it took more than 5000 ms' }
    expect(await world.run(q.list('dead'))).toMatchObject([{ errors: [failure, failure] }])
  })

  it('frees the item and the place of a handler that never returns', async () => {
    await world.run(q.configure({ maxAttempts: 1 }))
    await pushAll('"hangs"', '"next"')
    const [stop, seen] = [new AbortController(), [] as Array<{ signal: AbortSignal }>]
    const working = world.client().json().queue('q').consume(async item => {
      seen.push(item)
      if (item.value === 'hangs') await never()
    }, { timeout: 1_000, retry: {}, signal: stop.signal })
    await world.advance(1_900)
    expect([seen.length, seen[0].signal.aborted]).toEqual([1, true])
    await world.advance(1_000)
    expect(await world.run(q.counts())).toMatchObject({ ready: 0, taken: 0, dead: 1 })
    stop.abort()
    await world.run(working)
  })

  it('lets a transaction acknowledge the item', async () => {
    await pushAll('a')
    const client = world.client()
    start(async item => await client.txn({ then: [{ type: 'ack', item }] }), { timeout: 1_000 }, client)
    await world.advance(5_000)
    expect(await world.run(q.counts())).toMatchObject({ ready: 0, taken: 0, dead: 0 })
    expect(client.sent.get('queue-ack')).toBeUndefined()
  })

  it.each([0, -1, NaN, 'soon'])('is refused if it is %s', async timeout => {
    await expect(q.consume(() => {}, { timeout: timeout as number })).rejects.toBeInstanceOf(InvalidArgumentError)
  })
})

it('an item keeps the reason of its failure', async () => {
  await pushAll('a')
  const [item] = await world.run(q.pop())
  await world.run(item.fail(new Error('fetch failed', { cause: { message: 'no route', code: 'EHOSTUNREACH' } })))
  expect(await world.run(q.list('ready'))).toMatchObject([{ errors: [{ message: 'fetch failed: no route (EHOSTUNREACH)' }] }])
})

it('null restores the default of each setting and limit, and leaves the others', async () => {
  const [settings, limits] = await world.run(Promise.all([q.settings(), q.limits()]))
  await world.run(q.configure({ maxAttempts: 1, maxLength: 2, dedupe: 3 }))
  await world.run(q.setLimits({ concurrency: 4, rate: 5, period: 6 }))
  await world.run(Promise.all([q.configure({ maxAttempts: null, dedupe: null }), q.setLimits({ rate: null, period: null })]))
  expect(await world.run(Promise.all([q.settings(), q.limits()]))).toEqual([{ ...settings, maxLength: 2 }, { ...limits, concurrency: 4 }])
  await world.run(Promise.all([q.configure({ maxLength: null }), q.setLimits({ concurrency: null })]))
  expect(await world.run(Promise.all([q.settings(), q.limits()]))).toEqual([settings, limits])
})
