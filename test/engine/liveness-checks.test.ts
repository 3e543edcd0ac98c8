import { describe, expect, it } from 'vitest'
import { LivenessChecks, waitsForSlow } from '../../src/engine/group/liveness-checks.js'
import type { Core } from '../../src/raft/types.js'

const ELECTION_MS = 1_000
const ROUND = 7

/** Starts a check on leader `a` at time 0. `at` ticks it, and returns its result if it has ended. */
function startCheck () {
  const [a, b, c] = ['a', 'b', 'c'].map(member => ({ member, answered: ROUND, recentlyActive: true }))
  const core = { status: () => ({ id: 'a', role: 'leader', round: ROUND, progress: [a, b, c] }) } as unknown as Core
  const checks = new LivenessChecks()
  const result = checks.start(core, 0, waitsForSlow(ELECTION_MS))
  const at = async (now: number): Promise<string[] | 'open'> => {
    checks.tick(core, now)
    return checks.pending ? 'open' : [...await result]
  }
  b.answered++
  return { b, c, at }
}

describe('a liveness check', () => {
  it('counts a member whose responses arrive steadily but late', async () => {
    const { c, at } = startCheck()
    expect(await at(2 * ELECTION_MS)).toBe('open')
    c.answered++
    expect(await at(3 * ELECTION_MS)).toEqual(['a', 'b', 'c'])
  })

  it('waits one election timeout for a silent member', async () => {
    const { c, at } = startCheck()
    c.recentlyActive = false
    expect(await at(ELECTION_MS - 1)).toBe('open')
    expect(await at(ELECTION_MS)).toEqual(['a', 'b'])
  })

  it('ends without a member that responds only to earlier heartbeats', async () => {
    expect(await startCheck().at(4 * ELECTION_MS)).toEqual(['a', 'b'])
  })

  it('does not count a member that died while the check waited for another one', async () => {
    const { b, c, at } = startCheck()
    expect(await at(ELECTION_MS / 2)).toBe('open')
    b.recentlyActive = false
    c.answered++
    expect(await at(ELECTION_MS)).toEqual(['a', 'c'])
  })
})
