import { describe, expect, it } from 'vitest'
import { peerOf } from '../../../src/wire/index.js'
import { timings, World } from '../support/world.js'

describe('a leader whose program makes a long burst of calls', () => {
  it('sends heartbeats without a turn, and hands over after two election timeouts', async () => {
    const world = await World.group(['a', 'b', 'c'], { leaseReads: true })
    const peer = peerOf((await world.leader()).handle.self)
    await world.propose('before')
    // The leader does not learn that the others have its last entry.
    world.wire.loses = ({ to }) => peerOf(to) === peer
    void world.node(peer).member().handle.propose([Uint8Array.of(1)])
    await world.pass(10)
    const burst = (ms: number): string[] => {
      const since = world.wire.frames.length
      for (let i = 0; i < ms; i++) {
        world.clock.stall(1)
        world.node(peer).engine.noteCall()
      }
      return [...new Set(world.said(peer, since).map(({ type }) => type))]
    }
    for (let i = 0; i < 4; i++) expect(burst(timings.electionMs / 2)).toEqual(['heartbeat'])
    expect(burst(timings.electionMs / 2)).toContain('timeout-now')
  })
})
