import { afterEach, describe, expect, it, vi } from 'vitest'
import { Raft } from '../../../src/raft/raft.js'
import { GroupMembership } from '../../../src/node/member/group-membership.js'
import { Steward } from '../../../src/formation/index.js'
import { inMacrotask } from './drain.js'
import { runMerge } from './merge.js'

describe('two provisional groups that meet', () => {
  afterEach(() => { vi.restoreAllMocks() })

  it('stop everything that a node ran for its old group when it moves', async () => {
    const started = vi.spyOn(GroupMembership.prototype, 'start')
    const stopped = vi.spyOn(GroupMembership.prototype, 'close')
    const leading = vi.spyOn(Steward.prototype, 'setLeading')
    const closed = vi.spyOn(Steward.prototype, 'close')
    await inMacrotask(() => runMerge(1, { faults: false }))
    // There is one for each node, and another one for each node that moved.
    expect(new Set(started.mock.contexts).size).toBeGreaterThan(2)
    for (const membership of started.mock.contexts) expect(stopped.mock.contexts.includes(membership)).toBe(true)
    for (const steward of leading.mock.contexts) expect(closed.mock.contexts.includes(steward)).toBe(true)
  })

  it('would lose writes if a retired group accepted them', async () => {
    vi.spyOn(Raft.prototype, 'closed', 'get').mockReturnValue(false)
    const outcomes = await Promise.all([1, 2, 3, 4, 5, 6].map(async seed => await inMacrotask(() => runMerge(seed, { faults: false })).then(() => 'fine', (error: Error) => error.message)))
    expect(outcomes.some(outcome => outcome.startsWith('every acknowledged write is in the result'))).toBe(true)
  })
})
