/** A shutdown that begins at any moment of a call that acquires something. */
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { endBackgroundWork, endWork } from '../../src/node/stop/end-work.js'
import { RunningWork } from '../../src/recipes/shared/running-work.js'
import { settled } from './support/pending.js'
import { World } from './support/world.js'
import type { Drained } from '../../src/api/node.js'
import type { SimClient } from './support/client.js'

let world: World
let work: RunningWork
let own: SimClient
let other: SimClient

/** Longest delay of a message in ms. A round trip takes several polls of the shutdown. */
const SLOWNESS = 100
const LONG = { ttl: 300_000 }
const MOMENTS = Array.from({ length: 16 }, (_, i) => 30 * i)

function begin (): void {
  world = Object.assign(new World(), { slowness: SLOWNESS })
  work = new RunningWork()
  own = world.client(work)
  other = world.client()
}

beforeEach(() => {
  vi.spyOn(performance, 'now').mockImplementation(() => world.clock.now())
  vi.spyOn(timers, 'setTimeout').mockImplementation(async (ms = 0) => { await new Promise<void>(resolve => { world.clock.setTimer(ms, resolve) }) })
  syncBuiltinESMExports()
  begin()
})
afterEach(() => {
  world.close()
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Ends the work and closes the handle. Then lets the group apply the requests that were sent. */
async function shutDown (graceMs = 0): Promise<Drained> {
  const drained = await world.run(endWork(work, graceMs).finally(() => { own.close() }))
  await world.advance(2 * SLOWNESS)
  return drained
}

const outcomeOf = async (call: Promise<unknown>): Promise<string> => await call.then(() => 'resolved', (error: Error) => error.name)
/** Returns the number of keys that are attached to a lease: tickets, their notes, and the rows of cron workers. */
const leasedKeys = async (): Promise<number> => (await world.run(other.scan({ prefix: '\0' }))).rows.filter(({ lease }) => lease > 0).length

describe('a shutdown leaves nothing behind', () => {
  it.each<[string, () => Promise<unknown>]>([
    ['lock', async () => await own.lock('x', LONG)],
    ['tryLock', async () => await own.tryLock('x', LONG)],
    ['acquire', async () => await own.semaphore('x', 2).acquire(LONG)],
    ['tryAcquire', async () => await own.semaphore('x', 2).tryAcquire(LONG)],
    ['campaign', async () => await own.election('x').campaign('me', LONG)],
    ['lead', async () => { await own.election('x').lead('me', ({ signal }) => once(signal, 'abort'), LONG) }],
    ['enter', async () => await own.doubleBarrier('x', 2).enter(LONG)],
    ['cron.run', async () => await own.cron.run('x', () => {}, LONG)]
  ])('of a call of %s', async (_, call) => {
    const left = []
    for (const ms of MOMENTS) {
      world.close()
      begin()
      const outcome = outcomeOf(call())
      await world.advance(ms)
      await shutDown()
      await world.run(outcome)
      left.push(await leasedKeys())
    }
    expect(left).toEqual(MOMENTS.map(() => 0))
  })

  it('of a waiter whose first revocation is refused', async () => {
    await world.run(other.lock('x', LONG))
    const outcome = outcomeOf(own.lock('x', LONG))
    await world.advance(1_000)
    own.fate = what => what === 'revoke' && own.sent.get(what) === 1 ? 'refused' : 'done'
    await shutDown()
    expect([await outcome, await leasedKeys()]).toEqual(['LockLostError', 1])
  })

  it('of a release that is repeated in the background', async () => {
    const lock = await world.run(own.lock('x', LONG))
    own.fate = what => what === 'revoke' && own.sent.get(what) === 1 ? 'refused' : 'done'
    expect(await world.run(outcomeOf(lock.release()))).toBe('NoLeaderError')
    await shutDown()
    expect(await leasedKeys()).toBe(0)
  })

  it('of a join whose response is lost', async () => {
    own.fate = what => what === 'line-join' && own.sent.get(what) === 1 ? 'unanswered' : 'done'
    const outcome = outcomeOf(own.lock('x', LONG))
    await shutDown()
    expect([await outcome, await leasedKeys()]).toEqual(['LockLostError', 0])
  })

  it.each<[string, () => Promise<unknown>, string]>([
    ['pop', async () => await own.queue('q').pop({ visibility: LONG.ttl }), 'ClosedError'],
    ['consume', async () => { await own.queue('q').consume(() => {}, { visibility: LONG.ttl }) }, 'resolved']
  ])('of a take of %s, whose item returns untried', async (_, call, expected) => {
    await world.run(other.queue('q').push('job'))
    const outcome = outcomeOf(call())
    await shutDown()
    expect(await outcome).toBe(expected)
    expect(await world.run(other.queue('q').pop())).toMatchObject([{ attempts: 1 }])
  })
})

it('a node that has drained acquires nothing, and its calls end when it stops', async () => {
  const waiting = outcomeOf(own.queue('q').pop({ wait: Infinity }))
  await world.advance(1_000)
  await world.run(endWork(work, 0))
  await world.run(other.queue('q').push('job'))
  own.sent.clear()
  const calls = [waiting, outcomeOf(own.queue('q').pop({ wait: 60_000 })), outcomeOf(own.lock('x'))]
  await world.run((await world.run(own.cron.run('x', () => {}))).closed)
  await world.advance(5_000)
  expect([[...own.sent.keys()], await settled(Promise.race(calls))]).toEqual([[], false])
  own.close()
  expect(await world.run(Promise.all(calls))).toEqual(['ClosedError', 'ClosedError', 'ClosedError'])
  expect(await world.run(outcomeOf(own.cron.run('x', () => {})))).toBe('ClosedError')
})

it.each([undefined, 0, 1, 3_000])('a pop with the wait %s returns no items after a drain, on time but never at once', async wait => {
  await world.run(endWork(work, 0))
  await world.run(other.queue('q').push('job'))
  const popping = own.queue('q').pop({ wait })
  await world.advance(Math.max(50, (wait ?? 0) - 50))
  expect(await settled(popping)).toBe(false)
  await world.advance(100)
  expect(await settled(popping)).toBe(true)
  expect(await popping).toEqual([])
})

it.each<[string, number, string, () => Promise<unknown>]>([
  ['tryLock', 100, 'ClosedError', () => own.tryLock('x')],
  ['tryAcquire', 100, 'ClosedError', () => own.semaphore('x', 2).tryAcquire()],
  ['lock', 100, 'UnavailableError', () => own.lock('x', { wait: 0 })],
  ['lock', 500, 'UnavailableError', () => own.lock('x', { wait: 500 })],
  ['acquire', 500, 'UnavailableError', () => own.semaphore('x', 2).acquire({ wait: 500 })],
  ['campaign', 500, 'UnavailableError', () => own.election('x').campaign('me', { wait: 500 })]
])('%s on a drained node fails after %i ms with %s', async (_, ms, outcome, call) => {
  await world.run(endWork(work, 0))
  world.slowness = 1
  const calling = outcomeOf(call())
  await world.advance(ms - 50)
  expect(await settled(calling)).toBe(false)
  await world.advance(100)
  expect(await settled(calling)).toBe(true)
  expect([await calling, await leasedKeys()]).toEqual([outcome, 0])
})

it('a drained node still reports a held lock, and its stop ends a wait', async () => {
  await world.run(other.lock('x', LONG))
  await world.run(endWork(work, 0))
  expect(await world.run(own.tryLock('x'))).toBeUndefined()
  const waiting = outcomeOf(own.lock('x', { wait: 60_000 }))
  await world.advance(1_000)
  own.close()
  expect(await world.run(waiting)).toBe('ClosedError')
})

it('a lock with a wait blames the shutdown after a drain, and not the group', async () => {
  await world.run(endWork(work, 0))
  await expect(world.run(own.lock('x', { wait: 500 }))).rejects.toThrow('is not acquired: this node is shutting down')
})

it('a drain does not prolong the wait of a pop, whose signal still ends it', async () => {
  const caller = new AbortController()
  const [popping, aborted] = [own.queue('q').pop({ wait: 5_000 }), outcomeOf(own.queue('q').pop({ wait: 5_000, signal: caller.signal }))]
  await world.advance(3_000)
  await world.run(endWork(work, 0))
  caller.abort()
  await world.advance(2_000)
  expect(await settled(popping)).toBe(true)
  expect([await popping, await aborted]).toEqual([[], 'AbortError'])
})

it('the end of the background work refuses a campaign in flight, and lets a request have its lock', async () => {
  const calls = Promise.all([outcomeOf(own.election('x').campaign('me', LONG)), outcomeOf(own.lock('x', LONG))])
  await world.run(endBackgroundWork(work, 0))
  expect([await world.run(calls), await leasedKeys()]).toEqual([['LockLostError', 'resolved'], 1])
})

it('a handler that still runs keeps its lock, but a lock that nobody has got is given back', async () => {
  const [started, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  await world.run(other.queue('q').push('job'))
  const consuming = own.queue('q').consume(async () => {
    await own.lock('of the handler', LONG)
    started.resolve()
    await go.promise
  }, { visibility: LONG.ttl })
  await world.run(started.promise)
  const outcome = outcomeOf(own.lock('late', LONG))
  expect(await shutDown()).toEqual({ finished: false, abandoned: 1 })
  expect([await outcome, await world.run(other.tryLock('of the handler'))]).toEqual(['LockLostError', undefined])
  expect(await world.run(other.tryLock('late'))).toBeDefined()
  go.resolve()
  await world.run(consuming)
})

it('a shutdown ends although the group responds to nothing, and does not spend its grace time on that', async () => {
  const graceMs = 60_000
  await world.run(own.election('x').campaign('me', LONG))
  world.slowness = 1e9
  const calls = Promise.all([own.lock('x', LONG), own.queue('q').pop({ wait: graceMs }), own.cron.run('x', () => {})].map(outcomeOf))
  const startedAt = world.clock.now()
  expect(await shutDown(graceMs)).toEqual({ finished: true, abandoned: 0 })
  // The leader gets two seconds, and its release gets two more.
  expect(world.clock.now() - startedAt).toBeLessThan(5_000)
  expect(await world.run(calls)).not.toContain('resolved')
})

describe.each([['endWork', endWork], ['endBackgroundWork', endBackgroundWork]])('%s', (_, end) => {
  const leads = async (): Promise<boolean> => await world.run(other.election('x').leader()) !== undefined
  beforeEach(() => { world.slowness = 1 })

  it.each([true, false])('gives a leader two seconds, unless it resigns: %s', async resigns => {
    const leadership = await world.run(own.election('x').campaign('me', LONG))
    const ending: Promise<unknown> = end(work, 60_000)
    await world.advance(1_000)
    expect([leadership.signal.aborted, await leads()]).toEqual([true, true])
    if (resigns) await world.run(leadership.resign())
    await world.advance(800)
    expect([await settled(ending), await leads()]).toEqual([resigns, !resigns])
    await world.advance(400)
    expect([await settled(ending), await leads()]).toEqual([true, false])
  })

  it('does not wait for a standby', async () => {
    await world.run(other.election('x').campaign('other', LONG))
    const calls = Promise.all([own.election('x').campaign('me'), own.election('x').lead('me', () => {})].map(outcomeOf))
    await world.advance(100)
    const ending: Promise<unknown> = end(work, 60_000)
    await world.advance(200)
    expect([await settled(ending), await calls]).toEqual([true, ['LockLostError', 'resolved']])
  })

  it.each([60_000, 0])('aborts the handler of lead at once, and keeps its leadership until it ends, with the grace %i', async grace => {
    const [elected, go] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()]
    const leading = own.election('x').lead('me', async ({ signal }) => {
      elected.resolve(signal)
      await go.promise
    }, LONG)
    const signal = await world.run(elected.promise)
    const ending: Promise<unknown> = end(work, grace)
    expect(signal.aborted).toBe(true)
    await world.advance(10_000)
    expect([await settled(ending), await leads()]).toEqual([grace === 0, true])
    go.resolve()
    await world.advance(100)
    expect([await settled(Promise.all([ending, leading])), await leads()]).toEqual([true, false])
  })
})

it('a participant of a double barrier gets time to leave its round', async () => {
  const barrier = own.doubleBarrier('x', 1)
  const signal = await world.run(barrier.enter(LONG))
  const ending = endWork(work, 60_000)
  await world.advance(1_000)
  expect([signal.aborted, await settled(ending)]).toEqual([true, false])
  await world.run(Promise.all([barrier.leave(), ending]))
})

it.each<[string, () => Promise<unknown>]>([
  ['lock', () => own.lock('x')],
  ['lock with a wait', () => own.lock('x', { wait: 0 })],
  ['tryLock', () => own.tryLock('x')],
  ['acquire', () => own.semaphore('x', 2).acquire()],
  ['campaign', () => own.election('x').campaign('me')],
  ['lead', () => own.election('x').lead('me', () => {})],
  ['observe', () => own.election('x').observe().next()],
  ['enter', () => own.doubleBarrier('x', 2).enter()],
  ['wait', () => own.namedBarrier('x').wait()],
  ['pop', () => own.queue('q').pop()],
  ['consume', () => own.queue('q').consume(() => {})],
  ['cron.run', () => own.cron.run('x', () => {})]
])('a loop of %s cannot spin after a shutdown', async (name, call) => {
  await shutDown()
  const outcome = outcomeOf(call())
  await world.advance(50)
  expect(await settled(outcome)).toBe(false)
  expect(await world.run(outcome)).toBe(name === 'consume' ? 'resolved' : 'ClosedError')
})
