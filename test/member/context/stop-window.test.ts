import { expect, it } from 'vitest'
import { StopWindow } from '../../../src/member/context/stop-window.js'
import { ManualClock } from '../../node/support/manual-clock.js'

it('lets a stop wait longer only while other nodes stop too', async () => {
  const clock = new ManualClock()
  const window = new StopWindow(clock)
  window.otherStops()
  await clock.advance(60_000)
  expect(window.leftMs()).toBe(5_000)
  await clock.advance(4_000)
  expect(window.leftMs()).toBe(1_000)
  window.otherStops()
  expect(window.leftMs()).toBe(16_000)
})
