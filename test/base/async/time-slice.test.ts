import { describe, expect, it } from 'vitest'
import { TimeSlice } from '../../../src/base/async/time-slice.js'

describe('a time slice', () => {
  it('is used up by all callers together, and new in the next turn', () => {
    let now = 0
    const immediates: Array<() => void> = []
    const slice = new TimeSlice({ now: () => now, setImmediate: fire => { immediates.push(fire); return { cancel: () => {} } } }, 5)
    const over = [slice.isOver]
    now = 4
    over.push(slice.isOver)
    now = 6
    over.push(slice.isOver, slice.isOver)
    for (const fire of immediates.splice(0)) fire()
    over.push(slice.isOver)
    expect(over).toEqual([false, false, true, true, false])
  })
})
