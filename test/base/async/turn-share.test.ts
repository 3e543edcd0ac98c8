import { describe, expect, it } from 'vitest'
import { TurnShare } from '../../../src/base/async/turn-share.js'

describe('a share of a turn', () => {
  it('is used up by all callers together, and new in the next turn', () => {
    let now = 0
    const immediates: Array<() => void> = []
    const turns = new TurnShare({ now: () => now, setImmediate: fire => { immediates.push(fire); return { cancel: () => {} } } }, 5)
    const over = [turns.isOver]
    now = 4
    over.push(turns.isOver)
    now = 6
    over.push(turns.isOver, turns.isOver)
    for (const fire of immediates.splice(0)) fire()
    over.push(turns.isOver)
    expect(over).toEqual([false, false, true, true, false])
  })
})
