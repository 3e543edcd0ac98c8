import { describe, expect, it } from 'vitest'
import { PERIOD_MS, SteadyUse } from '../../../src/base/async/steady-use.js'

/** Returns whether a namespace with uses at these times is steady when another one is used at `askedAt`. */
function isSteady (times: readonly number[], askedAt = Math.max(...times)): boolean {
  let now = 0
  const steady = new SteadyUse({ now: () => now })
  for (now of times) steady.note('/a')
  now = askedAt
  steady.note('/b')
  return steady.has('/a')
}

describe('a namespace', () => {
  it.each([[100, 21], [1_000, 3], [60_000, 3]])('with a use in every %i ms is steady from use %i on', (everyMs, uses) => {
    const times = (count: number): number[] => Array.from({ length: count }, (_, n) => n * everyMs)
    expect([uses - 1, uses, 50 * uses].map(count => isSteady(times(count)))).toEqual([false, true, true])
  })

  it('is not steady after one burst, nor after rare uses', () => {
    expect(isSteady(Array.from({ length: 999 }, (_, n) => n))).toBe(false)
    expect(isSteady([0, 1, 2, 3].map(n => n * 2 * PERIOD_MS))).toBe(false)
  })

  it('stays steady through a pause, and is forgotten after a long one', () => {
    expect(isSteady([0, 1_000, 2_000], 2_000 + PERIOD_MS)).toBe(true)
    expect(isSteady([0, 1_000, 2_000], 2_000 + 2 * PERIOD_MS)).toBe(false)
  })
})
