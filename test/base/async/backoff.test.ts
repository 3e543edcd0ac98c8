import { describe, expect, it } from 'vitest'
import { Backoff } from '../../../src/base/async/backoff.js'

describe('back-off', () => {
  it('doubles up to its maximum, varies down to half of it, and can be reset', () => {
    const most = new Backoff({ minMs: 50, maxMs: 1_000 }, () => 1)
    expect(Array.from({ length: 7 }, () => most.next())).toEqual([50, 100, 200, 400, 800, 1_000, 1_000])
    most.reset()
    expect(most.next()).toBe(50)
    const least = new Backoff({ minMs: 50, maxMs: 1_000 }, () => 0)
    expect([least.next(), least.next()]).toEqual([25, 50])
  })

  it('works after any number of steps', () => {
    const backoff = new Backoff({ minMs: 50, maxMs: 5_000 }, () => 1)
    for (let i = 0; i < 5_000; i++) backoff.next()
    expect(backoff.next()).toBe(5_000)
  })
})
