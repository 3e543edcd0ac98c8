import { expect, it } from 'vitest'
import { SharedLimit } from '../../src/scheduling/shared-limit.js'

/** Adds one at a time until the limit refuses. Returns how many it has taken. */
function fill (limit: SharedLimit, namespace: string, factor = 1): number {
  let taken = 0
  for (; limit.admits(namespace, 1, factor); taken++) limit.add(namespace, 1, factor)
  return taken
}

it('gives a lone namespace exactly the limit', () => {
  const limit = new SharedLimit(1_000)
  expect([fill(limit, 'a'), fill(limit, 'a', 1.25)]).toEqual([1_000, 250])
})

it('leaves a quiet namespace room beside eight that take all they can', () => {
  const limit = new SharedLimit(1_024)
  for (let i = 0; i < 8; i++) fill(limit, `busy${i}`)
  expect(fill(limit, 'quiet')).toBeGreaterThan(40)
  expect(limit.admits('busy0', 1)).toBe(false)
})

it('does not let the reserve use up what a factor adds', () => {
  const limit = new SharedLimit(1_000)
  for (let i = 0; i < 8; i++) fill(limit, `busy${i}`)
  expect(fill(limit, 'busy0', 1.25)).toBe(250)
})

it('stays within twice the limit with any number of namespaces, and is as new when all have ended', () => {
  const limit = new SharedLimit(100)
  const taken = Array.from({ length: 1_000 }, (_, i) => fill(limit, `${i}`))
  expect(limit.total).toBe(200)
  taken.forEach((amount, i) => { limit.remove(`${i}`, amount) })
  expect([limit.total, fill(limit, 'a'), fill(limit, 'b')]).toEqual([0, 100, 11])
})
