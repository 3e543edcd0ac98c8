import { expect, it } from 'vitest'
import { Spacing } from '../../../src/base/async/spacing.js'

it('gives each caller a turn of its own, and the first one after a pause at once', () => {
  let now = 1_000
  const spacing = new Spacing({ now: () => now }, 250)
  expect([spacing.take(), spacing.take(), spacing.take()]).toEqual([0, 250, 500])
  now += 300
  expect(spacing.take()).toBe(450)
  now += 10_000
  expect([spacing.take(), spacing.take()]).toEqual([0, 250])
})
