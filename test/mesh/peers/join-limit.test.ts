import { describe, expect, it } from 'vitest'
import { BusyError } from '../../../src/errors.js'
import { JoinLimit } from '../../../src/mesh/peers/join-limit.js'
import { ManualClock } from '../../formation/clock.js'

describe('requests to join', () => {
  it('are limited for each peer and namespace within a minute', async () => {
    const clock = new ManualClock()
    const limit = new JoinLimit(clock, 3)
    for (let i = 0; i < 3; i++) limit.enter('a', '/raft/x')
    expect(() => { limit.enter('a', '/raft/x') }).toThrow(BusyError)
    limit.enter('b', '/raft/x')
    await clock.advance(59_000)
    expect(() => { limit.enter('a', '/raft/x') }).toThrow(/again in 1 s/)
    await clock.advance(1_000)
    limit.enter('a', '/raft/x')
    expect(limit.refused).toBe(2)
  })

  it('for many namespaces have separate limits, and one limit for all together', () => {
    const limit = new JoinLimit(new ManualClock(), 3)
    for (let i = 0; i < 600; i++) limit.enter('a', `/raft/${i}`)
    expect(() => { limit.enter('a', '/raft/last') }).toThrow(/namespaces of this node 600 times/)
    limit.enter('b', '/raft/last')
  })

  it('are counted for a limited number of recent peers', () => {
    const limit = new JoinLimit(new ManualClock(), 1)
    for (let i = 0; i < 20_000; i++) limit.enter(`peer ${i}`, '/raft/x')
    limit.enter('peer 0', '/raft/x')
    expect(() => { limit.enter('peer 19999', '/raft/x') }).toThrow(BusyError)
  })
})
