import { afterEach, describe, expect, it, vi } from 'vitest'
import { Raft } from '../../../src/raft/raft.js'
import { Departures } from '../../../src/member/membership/departures.js'
import { GroupHealth } from '../../../src/member/membership/group-health.js'
import { Steward } from '../../../src/formation/index.js'
import { inMacrotask } from './drain.js'
import { runMerge } from './merge.js'

describe('two provisional groups that meet', () => {
  afterEach(() => { vi.restoreAllMocks() })

  it('stop everything that a node ran for its old group when it moves', async () => {
    // Each membership has one Departures, and one GroupHealth. Only those that have led have a Steward.
    const noted = vi.spyOn(Departures.prototype, 'note')
    const leading = vi.spyOn(Steward.prototype, 'setLeading')
    const closed = vi.spyOn(Steward.prototype, 'close')
    const ended = vi.spyOn(GroupHealth.prototype, 'close')
    await inMacrotask(() => runMerge(1, { faults: false }))
    // There is one for each node, and another one for each node that moved.
    const memberships = new Set(noted.mock.contexts).size
    expect(memberships).toBeGreaterThan(2)
    expect(new Set(ended.mock.contexts).size).toBe(memberships)
    expect(leading).toHaveBeenCalled()
    for (const steward of leading.mock.contexts) expect(closed.mock.contexts.includes(steward)).toBe(true)
  })

  it('would lose writes if a retired group accepted them', async () => {
    vi.spyOn(Raft.prototype, 'closed', 'get').mockReturnValue(false)
    const outcomes = await Promise.all([1, 2, 3, 4, 5, 6].map(async seed => await inMacrotask(() => runMerge(seed, { faults: false })).then(() => 'fine', (error: Error) => error.message)))
    expect(outcomes.some(outcome => outcome.startsWith('every acknowledged write is in the result'))).toBe(true)
  })
})
