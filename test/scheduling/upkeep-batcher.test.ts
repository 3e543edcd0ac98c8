import { expect, it } from 'vitest'
import { UpkeepBatcher } from '../../src/scheduling/upkeep-batcher.js'
import { ManualClock } from '../formation/clock.js'

/** Lets `count` join while steps wait. A round of the event loop takes 5 ms. */
function gather (count: number): { clock: ManualClock, scheduler: { upkeepDelayMs: number }, batcher: UpkeepBatcher, left: number[] } {
  const clock = new ManualClock()
  const scheduler = { upkeepDelayMs: 10, control: (step: () => void) => { clock.setTimer(5, step) } }
  const batcher = new UpkeepBatcher(clock, scheduler)
  const left: number[] = []
  for (let i = 0; i < count; i++) void batcher.join()?.then(() => left.push(clock.now()))
  return { clock, scheduler, batcher, left }
}

it('leaves together once no step waits, and then holds nothing back', async () => {
  const { clock, scheduler, batcher, left } = gather(2)
  await clock.advance(22)
  scheduler.upkeepDelayMs = 0
  await clock.advance(1_000)
  expect([left, batcher.join(), clock.pending]).toEqual([[25, 25], undefined, 0])
})

it.each([[2, 100], [32, 5]])('of %i leaves after %i ms although steps always wait', async (count, ms) => {
  const { clock, left } = gather(count)
  await clock.advance(1_000)
  expect(left).toEqual(Array.from({ length: count }, () => ms))
})
