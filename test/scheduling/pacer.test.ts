import { expect, it } from 'vitest'
import { Pacer } from '../../src/scheduling/pacer.js'

it('gives each caller a turn of its own, and the first one after a pause at once', () => {
  let now = 1_000
  const pacer = new Pacer({ now: () => now }, 250)
  expect([pacer.reserve(), pacer.reserve(), pacer.reserve()]).toEqual([0, 250, 500])
  now += 300
  expect(pacer.reserve()).toBe(450)
  now += 10_000
  expect([pacer.reserve(), pacer.reserve()]).toEqual([0, 250])
})
