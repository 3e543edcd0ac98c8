import { describe, expect, it, vi } from 'vitest'
import { Deadlines } from '../../../src/base/async/signals.js'
import { defer } from '../../../src/base/async/deferred.js'
import { closeNamespaces } from '../../../src/node/service/close-namespaces.js'
import { ManualClock } from '../support/manual-clock.js'

describe('a node that stops with many namespaces', () => {
  it('closes a few at a time, those that it leads first, and all others when its peers take too long', async () => {
    const clock = new ManualClock()
    const closing: number[] = []
    const ends = Array.from({ length: 1_000 }, () => defer())
    const hosts = ends.map(({ promise }, i) => ({ leading: i >= 800, stop: async () => { closing.push(i); await promise } }))
    const [onError, onDone] = [vi.fn(), vi.fn()]
    const done = closeNamespaces(hosts, new Deadlines(clock), onError).then(onDone)
    expect([closing.length, Math.min(...closing)]).toEqual([128, 800])
    ends[800].reject(new Error('disk full'))
    await clock.advance(14_000)
    expect(closing).toHaveLength(129)
    expect(onError.mock.calls).toEqual([[new Error('disk full')]])
    await clock.advance(2_000)
    expect([closing.length, new Set(closing).size]).toEqual([1_000, 1_000])
    expect(onDone).not.toHaveBeenCalled()
    for (const { resolve } of ends) resolve()
    await done
  })
})
