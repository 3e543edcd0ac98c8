import { describe, expect, it, vi } from 'vitest'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { closeNamespaces } from '../../../src/node/stop/close-namespaces.js'
import { ManualClock } from '../support/manual-clock.js'

const IDLE = { leading: false, rank: 0, movesVote: false, handOver: async () => {} }

describe('a node that stops with many namespaces', () => {
  it('closes a few at a time, those that it leads first, and all others when its peers take too long', async () => {
    const clock = new ManualClock()
    const closing: number[] = []
    const ends = Array.from({ length: 1_000 }, () => Promise.withResolvers<void>())
    const hosts = ends.map(({ promise }, i) => ({ ...IDLE, leading: i >= 800, stop: async () => { closing.push(i); await promise } }))
    const [onError, onDone] = [vi.fn(), vi.fn()]
    const done = closeNamespaces(hosts, { deadlines: new Deadlines(clock), share: UNLIMITED_SHARE, onError }).then(onDone)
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

  it('hands over the namespaces in use first, and closes them last, unless their votes must move', async () => {
    const clock = new ManualClock()
    const events: string[] = []
    const handedOver = Promise.withResolvers<void>()
    const host = (name: string, facts: object): Parameters<typeof closeNamespaces>[0][number] => ({
      ...IDLE, ...facts,
      handOver: async () => {
        events.push(`hand over ${name}`)
        await handedOver.promise
      },
      stop: async () => { events.push(name) }
    })
    const inUse = [host('locks', { leading: true, rank: 9 }), host('calls', { rank: 2 }), host('five voters', { rank: 1, movesVote: true })]
    const idle = Array.from({ length: 200 }, () => host('idle', { leading: true }))
    const done = closeNamespaces([...inUse, ...idle], { deadlines: new Deadlines(clock), share: UNLIMITED_SHARE, onError: vi.fn() })
    await clock.advance(100)
    expect(events.splice(0)).toEqual(['hand over locks', 'hand over calls'])
    handedOver.resolve()
    await done
    expect(events).toEqual(['five voters', ...idle.map(() => 'idle'), 'calls', 'locks'])
  })
})
