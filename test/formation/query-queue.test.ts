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
