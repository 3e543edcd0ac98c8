import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { silentLog } from '../../src/base/log.js'
import { Copy } from '../../src/pool/copy.js'
import { ManualClock } from '../node/support/manual-clock.js'
import type { CopyInit } from '../../src/pool/copy.js'
import type { Placement } from '../../src/pool/directory.js'

const MOVE: Placement = { state: 'ready', id: 'id', nodes: ['other', 'self'], arriving: ['self'], leaving: ['old'] }

describe('the target of a move', () => {
  function target () {
    const clock = new ManualClock()
    const reach = vi.fn(async () => false)
    const state = vi.fn(() => 'joining')
    const cluster = { clusterId: 'id', state, members: () => [], isLeader: () => false, addEventListener: () => {} }
    const copy = new Copy({
      ports: { self: 'self', clock, random: () => 0.5, log: silentLog, reach, raft: { join: async () => cluster } },
      memory: { set: async () => {} },
      directory: { namespaceOf: () => '/raft/pool/a', read: async () => undefined },
      options: { optionsOf: () => ({ join: {} }) },
      replicas: () => 3
    } as unknown as CopyInit, 'a')
    onTestFinished(async () => { await copy.stop() })
    /** Returns the number of dials in the next seconds. */
    const dialsIn = async (seconds: number): Promise<number> => {
      reach.mockClear()
      for (let i = 0; i < seconds; i++) await clock.advance(1_000)
      return reach.mock.calls.length
    }
    return { copy, state, dialsIn }
  }

  it('dials the other nodes again until it is a member', async () => {
    const { copy, state, dialsIn } = target()
    copy.assign({ value: MOVE, revision: 1 })
    expect(await dialsIn(20)).toBeGreaterThan(2)
    state.mockReturnValue('follower')
    expect(await dialsIn(20)).toBe(0)
  })

  it('dials them after a restart, once the directory has named them', async () => {
    const { copy, dialsIn } = target()
    copy.restore(JSON.stringify({ ...MOVE, nodes: ['self'], arriving: [], leaving: [] }))
    expect(await dialsIn(1)).toBe(0)
    copy.assign({ value: MOVE, revision: 1 })
    expect(await dialsIn(10)).toBeGreaterThan(0)
  })
})
