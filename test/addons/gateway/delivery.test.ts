import { BlockList } from 'node:net'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { describeConnection } from '../../../src/addons/gateway/connection.js'
import { PAGE_BYTES, STALLED_MS } from '../../../src/addons/gateway/delivery.js'
import { Reply } from '../../../src/addons/gateway/reply.js'
import { Routes } from '../../../src/addons/gateway/routes.js'
import { SendBudget } from '../../../src/addons/gateway/send-budget.js'
import { WebExchange } from '../../../src/addons/gateway/web-exchange.js'
import { ManualClock, quiet } from '../../formation/clock.js'
import type { Chunk } from '../../../src/addons/gateway/reply.js'

const LIMIT = 16 * PAGE_BYTES
const page = new Uint8Array(PAGE_BYTES)

let clock: ManualClock
let budget: SendBudget
let routes: Routes
let reported: unknown[]
beforeEach(() => {
  clock = new ManualClock()
  budget = new SendBudget(clock, LIMIT)
  reported = []
  routes = new Routes(error => { reported.push(error) }, 10, budget)
})

/** Adds a route whose caller is named in a header. */
function serve (path: string, build: () => Reply | Promise<Reply>, method: 'GET' | 'POST' = 'GET'): void {
  routes.add(method, path, async ({ request }, delivery) => {
    const caller = { principal: request.headers.get('caller') ?? '', isOperator: false, isValid: () => true }
    return await delivery.build(caller, async () => await build())
  })
}

async function request (path: string, caller = 'a', init: RequestInit = {}): Promise<Reply> {
  const sent = new Request(`http://localhost${path}`, { ...init, headers: { caller } })
  return await routes.respond(new WebExchange(sent, describeConnection(undefined, new BlockList())))
}

const many = <T>(count: number, make: () => T): T[] => Array.from({ length: count }, make)
const bodyOf = ({ body }: Reply): ReadableStream<Uint8Array> => body as ReadableStream<Uint8Array>

/** Returns the length of a body. Takes a slice every `pauseMs`. */
async function read (reply: Reply | Promise<Reply>, pauseMs = 0): Promise<number> {
  let bytes = 0
  for await (const slice of bodyOf(await reply)) {
    bytes += slice.length
    if (pauseMs > 0) await new Promise<void>(resolve => { clock.setTimer(pauseMs, resolve) })
  }
  return bytes
}

function streamOf (chunks: () => AsyncGenerator<Chunk>, backlog?: 'none'): Reply {
  const source = chunks()
  return new Reply(200, {}, new ReadableStream<Chunk>({
    pull: async controller => {
      const { done, value } = await source.next()
      if (done === true) controller.close()
      else controller.enqueue(value)
    }
  }, { highWaterMark: 0 }), backlog)
}

describe('a large response', () => {
  it('is built only when there is room, and gives it back when it is read', async () => {
    const build = vi.fn(() => new Reply(200, {}, page))
    serve('/large', build)
    const replies = many(40, () => request('/large'))
    await clock.advance(1_000)
    expect([build.mock.calls.length, budget.total]).toEqual([16, LIMIT])
    expect(await Promise.all(replies.map(reply => read(reply)))).toEqual(many(40, () => PAGE_BYTES))
    expect([build.mock.calls.length, budget.total]).toEqual([40, 0])
  })

  it.each([['GET', 16], ['POST', 40]] as const)('of a %s that was expected to be small leaves %i in memory', async (method, kept) => {
    let body = page.subarray(0, 10)
    const build = vi.fn(async () => await quiet().then(() => new Reply(200, {}, body)))
    serve('/any', build, method)
    for (let i = 0; i < 50; i++) await request('/any', 'a', { method })
    body = page
    build.mockClear()
    const replies = many(40, () => request('/any', 'a', { method }))
    await clock.advance(50)
    expect(budget.total).toBe(kept * PAGE_BYTES)
    expect(await Promise.all(replies.map(reply => read(reply)))).toEqual(many(40, () => PAGE_BYTES))
    // A write is never repeated.
    expect(build).toHaveBeenCalledTimes(80 - kept)
  })

  it('is not built for a client that has left the queue', async () => {
    const build = vi.fn(() => new Reply(200, {}, page))
    serve('/large', build)
    await Promise.all(many(16, () => request('/large')))
    const leaving = new AbortController()
    const left = request('/large', 'a', { signal: leaving.signal })
    await quiet()
    leaving.abort('gone')
    await clock.advance(50)
    expect([(await left).status, budget.waiting, build.mock.calls.length, reported]).toEqual([400, 0, 16, []])
  })

  it('holds no room while its handler waits for long', async () => {
    const build = vi.fn(async () => await new Promise<Reply>(() => {}))
    serve('/poll', build)
    for (let i = 0; i < 40; i++) void request('/poll')
    await clock.advance(1_000)
    expect([build.mock.calls.length, budget.total, clock.pending]).toEqual([40, 0, 0])
  })

  it('keeps its room for longer while the process is busy', async () => {
    Object.assign(clock, { busyMs: () => clock.now() })
    const build = vi.fn(async () => await new Promise<Reply>(() => {}))
    serve('/poll', build)
    for (let i = 0; i < 40; i++) void request('/poll')
    await clock.advance(1_000)
    expect(build).toHaveBeenCalledTimes(16)
    await clock.advance(4_000)
    expect(build).toHaveBeenCalledTimes(40)
  })
})

describe('a full budget', () => {
  it('serves other callers and routes at once, and cuts off only the caller that holds most', async () => {
    serve('/large', () => new Reply(200, {}, page))
    serve('/other', () => new Reply(200, {}, page))
    const flood = many(100, () => request('/large'))
    const paused = await request('/large', 'b')
    expect(await read(request('/other'))).toBe(PAGE_BYTES)
    await clock.advance(STALLED_MS.ifFull + 100)
    await expect(read(flood[0])).rejects.toThrow('nobody has read it')
    expect(await read(paused)).toBe(PAGE_BYTES)
  })

  it('gives slow readers everything', async () => {
    serve('/large', () => new Reply(200, {}, page))
    const lengths = Promise.all(many(20, () => read(request('/large'), STALLED_MS.ifFull - 1_000)))
    await clock.advance(40 * STALLED_MS.ifFull)
    expect(await lengths).toEqual(many(20, () => PAGE_BYTES))
  })

  it('lets endless streams take turns', async () => {
    const started = new Set<object>()
    serve('/stream', () => streamOf(async function * () {
      started.add({})
      for (;;) yield page.subarray(0, 100_000)
    }))
    for (let i = 0; i < 40; i++) void read(request('/stream'), 1_000)
    await clock.advance(5_000)
    expect(started.size).toBeLessThanOrEqual(16)
    await clock.advance(4 * STALLED_MS.ifFull)
    expect(started.size).toBe(40)
  })

  it('makes idle streams wait with a large event, and then sends it to all', async () => {
    const event = Promise.withResolvers<Chunk>()
    serve('/live', () => streamOf(async function * () { yield await event.promise }, 'none'))
    const lengths = Promise.all(many(40, () => read(request('/live'), 25)))
    await clock.advance(200)
    expect(budget.total).toBe(0)
    event.resolve(() => page)
    await quiet()
    expect([budget.total, budget.waiting]).toEqual([LIMIT, 24])
    await clock.advance(5_000)
    expect([await lengths, budget.total]).toEqual([many(40, () => PAGE_BYTES), 0])
  })

  it('counts a page for a stalled stream of small events', async () => {
    serve('/live', () => streamOf(async function * () { for (;;) yield page.subarray(0, 10) }, 'none'))
    await Promise.all(many(40, async () => await bodyOf(await request('/live')).getReader().read()))
    await clock.advance(STALLED_MS.ifFull + 200)
    expect(budget.total).toBe(15 * (PAGE_BYTES + 10))
  })
})

it('ends a stream that nobody reads, but not an idle one', async () => {
  const cancel = vi.fn()
  serve('/idle', () => new Reply(200, {}, new ReadableStream({ cancel })))
  void read(request('/idle'))
  await request('/idle')
  await clock.advance(STALLED_MS.always - 1_000)
  expect(cancel).not.toHaveBeenCalled()
  await clock.advance(2_000)
  expect([cancel.mock.calls.length, budget.total]).toEqual([1, 0])
})
