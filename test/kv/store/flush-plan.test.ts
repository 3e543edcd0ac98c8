import { describe, expect, it } from 'vitest'
import { FlushPlan } from '../../../src/kv/store/flush-plan.js'
import type { Overlay } from '../../../src/kv/rows/overlay.js'

const changes = (size: number, bytes = 0, unpackedBytes = 0): Overlay => ({ size, bytes, unpackedBytes }) as unknown as Overlay

describe('the plan of when to write rows', () => {
  it('waits for another number of rows each time, so that not all members write at once', () => {
    const parts = [0, 0.5, 0.99]
    const plan = new FlushPlan({ flushRows: 100, flushBytes: 1_000, random: () => parts.shift() ?? 0 })
    const due = (): boolean[] => [changes(74), changes(75), changes(99), changes(100), changes(125), changes(0, 1_250)].map(all => plan.isDue(all))
    expect(due()).toEqual([false, true, true, true, true, true])
    plan.next()
    expect(due()).toEqual([false, false, false, true, true, true])
    plan.next()
    expect(due()).toEqual([false, false, false, false, true, true])
  })

  it('writes large values sooner, because LevelDB copies them', () => {
    const plan = new FlushPlan({ flushBytes: 1_000 })
    expect([changes(1, 500), changes(1, 500, 250)].map(all => plan.isDue(all))).toEqual([false, true])
  })

  it('waits while more changes are coming, but not for ever', () => {
    const plan = new FlushPlan({})
    const waits = (): number => {
      let count = 0
      while (plan.mayWait()) count++
      return count
    }
    expect(waits()).toBe(9)
    plan.next()
    expect(waits()).toBe(9)
  })

  it('has a limit for changes that are not written yet', () => {
    const plan = new FlushPlan({ maxPendingRows: 10, maxPendingBytes: 100 })
    expect([changes(9, 99), changes(10), changes(1, 100)].map(all => plan.isFull(all))).toEqual([false, true, true])
  })
})
