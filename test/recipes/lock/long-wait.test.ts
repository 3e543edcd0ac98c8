import { afterEach, beforeEach, expect, it } from 'vitest'
import { RunningWork } from '../../../src/recipes/shared/running-work.js'
import { silentLog } from '../../../src/base/log.js'
import { World } from '../support/world.js'
import type { Failure } from '../../../src/base/log.js'
import type { SimClient } from '../support/client.js'

let world: World
let warnings: string[]
beforeEach(() => { [world, warnings] = [new World(), []] })
afterEach(() => { world.close() })

function process (): SimClient {
  const failure = ({ message, error }: Failure): void => { warnings.push(`${message}: ${String(error)}`) }
  return world.client(new RunningWork(), Object.assign(() => {}, silentLog, { failure }))
}

/** The end of the test closes the clients. */
const leave = (waiting: Promise<unknown>): void => { waiting.catch(() => {}) }

it('two processes that wait for each other each warn once, and name the holder, the time and their own locks', async () => {
  const [a, b] = [process(), process()]
  const since = new Date(world.clock.wall()).toISOString().slice(0, 16)
  await world.run(Promise.all([a.lock('x'), b.lock('y')]))
  leave(a.lock('y'))
  leave(b.lock('x', { wait: Infinity }))
  await world.advance(59_000)
  expect(warnings).toEqual([])
  await world.advance(600_000)
  expect(warnings.sort()).toEqual(['xy', 'yx'].map(([wanted, held]) => expect.stringMatching(
    `for the lock "${wanted}" of /raft/simulated.*lease \\d+ holds it since ${since}.* holds the lock "${held}" of /raft/simulated\\. .*same order`
  )))
})

it('a process that waits for its own lock is told so', async () => {
  const a = process()
  await world.run(Promise.all([a.lock('y'), a.lock('x'), a.election('e').campaign('1')]))
  leave(a.lock('x'))
  await world.advance(61_000)
  expect(warnings).toEqual([expect.stringMatching(/holds the lock "x" of \S+, the lock "y" of \S+\. .*nested.*release\(\)/)])
})

it('a hundred waiters for a permit read the holders once and warn once, and a later wait warns again', async () => {
  const [holder, waiter] = [process(), process()]
  await world.run(Promise.all([1, 2].map(async () => await holder.semaphore('s', 2).acquire())))
  for (const round of [1, 2]) {
    const stop = new AbortController()
    for (let i = 0; i < 100; i++) leave(waiter.semaphore('s', 2).acquire({ signal: stop.signal, ttl: 120_000 }))
    await world.advance(61_000)
    stop.abort()
    await world.advance(2_000)
    expect([warnings.length, waiter.sent.get('leaseStatus')]).toEqual([round, round])
  }
  expect(warnings[0]).toMatch(/the semaphore "s".*oldest of its 2 holders.*length of 100\. This node holds no lock/)
})

it.each([1, 2])('the holder of one of %i permits counts from its turn, and a call that is still stuck after that warns too', async permits => {
  const [holder, waiter] = [process(), process()]
  const held = await world.run(Promise.all(Array.from({ length: permits }, async () => await holder.semaphore('s', permits).acquire())))
  for (let i = 0; i <= permits; i++) {
    leave(waiter.semaphore('s', permits).acquire())
    await world.advance(1_000)
  }
  await world.advance(600_000)
  expect(warnings).toHaveLength(1)
  const turnAt = world.clock.wall()
  await world.run(Promise.all(held.map(async permit => { await permit.release() })))
  await world.advance(600_000)
  expect(warnings).toHaveLength(2)
  expect(Date.parse(/since (\S+Z)/.exec(warnings[1])![1])).toBeCloseTo(turnAt, -4)
})

it('warns without the holder if that cannot be read', async () => {
  const waiter = process()
  await world.run(process().lock('x'))
  leave(waiter.lock('x'))
  await world.advance(1_000)
  waiter.failing = type => type === 'leaseStatus'
  await world.advance(60_000)
  expect(warnings).toEqual([expect.stringContaining('its holder is not known (leaseStatus: no answer)')])
})

it('a wait with a limit, a wait that has ended, and a candidate stay quiet', async () => {
  const [first, second] = [process(), process()]
  const [, brief] = await world.run(Promise.all([first.lock('x'), first.lock('brief'), first.election('e').campaign('1')]))
  for (const waiting of [second.lock('x', { wait: '1h' }), second.lock('brief'), second.election('e').campaign('2')]) leave(waiting)
  await world.advance(50_000)
  await world.run(brief.release())
  await world.advance(600_000)
  expect(warnings).toEqual([])
})
