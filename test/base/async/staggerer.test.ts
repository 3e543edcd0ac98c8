import { expect, it } from 'vitest'
import { Staggerer } from '../../../src/scheduling/pacer.js'

it('gives each caller a turn of its own, and the first one after a pause at once', () => {
  let now = 1_000
  const staggerer = new Staggerer({ now: () => now }, 250)
  expect([staggerer.take(), staggerer.take(), staggerer.take()]).toEqual([0, 250, 500])
  now += 300
  expect(staggerer.take()).toBe(450)
  now += 10_000
  expect([staggerer.take(), staggerer.take()]).toEqual([0, 250])
})
