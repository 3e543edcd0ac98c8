import { expect, it } from 'vitest'
import { PeriodicSweep } from '../../src/scheduling/periodic-sweep.js'
import { SimClock } from '../engine/support/sim-clock.js'

const HOUR = 60 * 60_000

it('visits each part once in a round, at different times', () => {
  const clock = new SimClock()
  const pass = (ms: number): void => { for (const end = clock.now() + ms; clock.now() < end;) clock.advanceTo(Math.min(end, clock.nextTimer ?? end)) }
  const visits: Array<[string, number]> = []
  const sweep = new PeriodicSweep(clock, 6 * HOUR)
  const parts = ['a', 'b', 'c'].map(name => ({ visit: () => { visits.push([name, clock.now()]) } }))
  for (const part of parts) sweep.add(part)
  pass(12.1 * HOUR)
  expect(visits.map(([name]) => name)).toEqual(['a', 'b', 'c', 'a', 'b', 'c'])
  const pauses = visits.slice(1).map(([, at], i) => at - visits[i][1])
  for (const pause of pauses) expect(pause / HOUR).toBeCloseTo(2, 1)
  sweep.delete(parts[0])
  visits.length = 0
  pass(6.1 * HOUR)
  expect(visits.map(([name]) => name)).toEqual(['b', 'c'])
  for (const part of parts) sweep.delete(part)
  expect(clock.nextTimer).toBeUndefined()
})
