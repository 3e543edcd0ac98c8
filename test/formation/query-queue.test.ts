import { expect, it } from 'vitest'
import { QueryQueue } from '../../src/formation/query-queue.js'
import { ManualClock } from './clock.js'
import type { Lane } from '../../src/formation/query-queue.js'

it.each<[Lane, number, number, number]>([
  ['awaited', 0, 0, 16], ['awaited', 100, 0, 4], ['awaited', 0, 500, 4], ['eager', 0, 0, 4]
])('of %s queries, with timers %i ms late and steps %i ms late, %i run at once', async (lane, lateMs, upkeepDelayMs, most) => {
  const clock = new ManualClock()
  const late = { now: () => clock.now(), setTimer: (ms: number, fire: () => void) => clock.setTimer(ms + lateMs, fire) }
  const queue = new QueryQueue(late, { upkeepDelayMs }, () => {})
  let running = 0
  for (let i = 0; i < 100; i++) queue.add({ lane: () => lane, run: async () => { await new Promise(() => { running++ }) } })
  await clock.advance(10_000)
  queue.stop()
  expect([running, clock.pending]).toEqual([most, 0])
})

it.each<[Lane, number, number]>([
  ['urgent', 0, 408], ['eager', 0, 408], ['urgent', 0.5, 233], ['urgent', 1, 58], ['eager', 1, 58], ['awaited', 1, 1_000]
])('of 1,000 %s queries in a process that is busy for %d of the time, about %i run in 100 s', async (lane, busy, expected) => {
  const clock = new ManualClock()
  const queue = new QueryQueue(Object.assign(clock, { busyMs: () => busy * clock.now() }), { upkeepDelayMs: 0 }, () => {})
  let runs = 0
  for (let i = 0; i < 1_000; i++) queue.add({ lane: () => lane, run: async () => { runs++ } })
  await clock.advance(100_000)
  queue.stop()
  expect(Math.abs(runs - expected)).toBeLessThanOrEqual(1)
})

it('starts a query while fake timers stop the clock of a busy process', async () => {
  let busyMs = 0
  const clock = Object.assign(new ManualClock(), { busyMs: () => busyMs })
  const queue = new QueryQueue(clock, { upkeepDelayMs: 0 }, () => {})
  let runs = 0
  busyMs = 60_000
  queue.add({ lane: () => 'urgent', run: async () => { runs++ } })
  queue.stop()
  expect(runs).toBe(1)
})
