import { describe, expect, it } from 'vitest'
import { PERIOD_MS, SENIORS, SteadyUse } from '../../../src/base/async/steady-use.js'

/** Returns whether a namespace with uses at these times is steady when another one is used at `askedAt`. */
function isSteady (times: readonly number[], askedAt = Math.max(...times)): boolean {
  let now = 0
  const steady = new SteadyUse({ now: () => now })
  for (now of times) steady.note('/a')
  now = askedAt
  steady.note('/b')
  return steady.standingOf('/a') !== 'new'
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

  it('is steady from its first lease on', () => {
    const steady = new SteadyUse({ now: () => 0 })
    expect([false, true].map(hasLeases => {
      steady.note('/a', hasLeases)
      return steady.standingOf('/a')
    })).toEqual(['new', 'senior'])
  })

  it('is senior if it is among the first, or once one of those is forgotten', () => {
    let now = 0
    const steady = new SteadyUse({ now: () => now })
    const names = Array.from({ length: SENIORS + 2 }, (_, n) => `/${n}`)
    const useUntil = (end: number, used: string[]): string[] => {
      for (let n = 0; now < end; now += 100) steady.note(used[n++ % used.length])
      return [names[0], ...names.slice(-3)].map(name => steady.standingOf(name))
    }
    expect(useUntil(3 * PERIOD_MS, names)).toEqual(['senior', 'senior', 'steady', 'steady'])
    expect(useUntil(6 * PERIOD_MS, names.slice(1)).sort()).toEqual(['new', 'senior', 'senior', 'steady'])
  })

  it('does not become senior in a crowd, but after it', () => {
    let now = 0
    const steady = new SteadyUse({ now: () => now })
    const crowd = Array.from({ length: 300 }, (_, n) => `/${n}`)
    for (; now < 5_000; now += 1_000) for (const name of crowd) steady.note(name)
    expect(crowd.filter(name => steady.standingOf(name) !== 'steady')).toEqual([])
    for (; now < 7_000; now += 1_000) steady.note('/7')
    expect(steady.standingOf('/7')).toBe('senior')
  })

  it('stays steady through a pause, and is forgotten after a long one', () => {
    expect(isSteady([0, 1_000, 2_000], 2_000 + PERIOD_MS)).toBe(true)
    expect(isSteady([0, 1_000, 2_000], 2_000 + 2 * PERIOD_MS)).toBe(false)
  })
})
