import { describe, expect, it } from 'vitest'
import { Departures } from '../../../src/member/membership/departures.js'

describe('departed members', () => {
  it('are reported once, after their removal is committed', () => {
    const departures = new Departures()
    expect(departures.note(['a', 'b'], false)).toEqual([])
    expect(departures.note(['a'], true)).toEqual([])
    expect(departures.note(['a'], false)).toEqual(['b'])
    expect(departures.note(['a'], false)).toEqual([])
  })

  it('are reported even if they were only seen before their addition was committed', () => {
    const departures = new Departures()
    departures.note(['a'], false)
    departures.note(['a', 'b'], true)
    // The addition was committed and the removal proposed between two calls.
    expect(departures.note(['a'], true)).toEqual([])
    expect(departures.note(['a'], false)).toEqual(['b'])
  })

  it('are not reported if their removal was rolled back', () => {
    const departures = new Departures()
    departures.note(['a', 'b'], false)
    departures.note(['a'], true)
    expect(departures.note(['a', 'b'], false)).toEqual([])
    expect(departures.note(['a'], false)).toEqual(['b'])
  })
})
