import { describe, expect, it } from 'vitest'
import { RestTimer } from '../../../src/engine/loop/rest-timer.js'
import { SimClock } from '../support/sim-clock.js'

describe('quiet groups', () => {
  it('rest after a while, unless they wake', () => {
    const clock = new SimClock()
    const until = (at: number): void => { while (clock.now() < at) clock.advanceTo(clock.now() + 500) }
    const rested: string[] = []
    const restTimer = new RestTimer(clock)
    const [a, b, c] = ['a', 'b', 'c'].map(name => ({
      rest: () => rested.push(`${name} ${Math.round(clock.now())}`) !== 2
    }))
    restTimer.begin(a)
    restTimer.begin(b)
    until(2_000)
    restTimer.begin(c)
    restTimer.end(b)
    until(3_000)
    restTimer.begin(a)
    until(60_000)
    expect(rested).toEqual(['c 7000', 'a 8000', 'a 13000'])
    restTimer.begin(b)
    restTimer.stop()
    until(90_000)
    expect(rested).toHaveLength(3)
  })
})
