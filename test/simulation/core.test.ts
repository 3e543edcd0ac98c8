import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { runSeed, traceDigest } from './run.js'

/** Enough for averages. `npm run test:sim` runs many more seeds. */
const SEEDS = 40

describe('groups of Raft cores with faults', () => {
  it('keep all promises, and still complete enough operations', async () => {
    const totals = { acknowledged: 0, reads: 0, terms: 0, quietWithoutMember: 0, rests: 0 }
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { acknowledged, reads, terms, quietWithoutMember, rests } = runSeed(seed)
      totals.acknowledged += acknowledged
      totals.reads += reads
      totals.terms += terms
      totals.quietWithoutMember += quietWithoutMember
      totals.rests += rests
      // A run is synchronous. Let the test runner see between two runs that this worker is alive.
      await setImmediate()
    }
    expect(totals.acknowledged / SEEDS).toBeGreaterThan(50)
    expect(totals.reads / SEEDS).toBeGreaterThan(15)
    expect(totals.terms / SEEDS).toBeGreaterThan(4)
    expect(totals.quietWithoutMember).toBeGreaterThan(SEEDS / 20)
    expect(totals.rests).toBeGreaterThan(SEEDS)
  })

  it('keep them if members with an empty log get snapshots, although the leader has the whole log', async () => {
    const plan = { snapshotEvery: 5, trailing: 1e9 }
    let changedRuns = 0
    for (let seed = 1; seed <= SEEDS / 2; seed++) {
      if (runSeed(seed, { plan: { ...plan, prefersSnapshots: true } }).events !== runSeed(seed, { plan }).events) changedRuns++
      await setImmediate()
    }
    // Few runs have such a member.
    expect(changedRuns).toBeGreaterThan(0)
  })

  it('run identically with the same seed', () => {
    for (const seed of [1, 2, 3, 4, 5]) expect(traceDigest(seed)).toBe(traceDigest(seed))
    expect(traceDigest(1)).not.toBe(traceDigest(2))
  })
})
