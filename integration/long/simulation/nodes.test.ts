import { describe, expect, it } from 'vitest'
// This import comes before all sources, because it replaces zlib.
import { inMacrotask } from '../../../test/simulation/nodes/drain.js'
import { runStory } from '../../../test/simulation/nodes/everyday/run.js'
import { stories } from '../../../test/simulation/nodes/everyday/stories.js'
import { faultKinds } from '../../../test/simulation/nodes/plan.js'
import { runNodes, traceDigest } from '../../../test/simulation/nodes/run.js'
import type { Plan } from '../../../test/simulation/nodes/plan.js'

/** Enough for averages. `npm run test:sim` runs many more seeds. */
const SEEDS = 4

describe('whole nodes with faults', () => {
  it('run identically with the same seed, also in long runs', async () => {
    const digests = async (): Promise<number[]> => await Promise.all([2, 3].map(async seed => await inMacrotask(() => traceDigest(seed))))
    const once = await digests()
    expect(await digests()).toEqual(once)
    expect(new Set(once).size).toBe(once.length)
  })

  it('still complete enough operations', async () => {
    const calm = Object.fromEntries(faultKinds.map(kind => [kind, Infinity])) as Plan['every']
    const done = { acknowledged: 0, reads: 0, faults: 0 }
    const possible = { acknowledged: 0, reads: 0 }
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { underFaults, faults } = await inMacrotask(() => runNodes(seed))
      const { underFaults: withoutFaults } = await inMacrotask(() => runNodes(seed, { plan: { every: calm } }))
      for (const kind of ['acknowledged', 'reads'] as const) {
        done[kind] += underFaults[kind]
        possible[kind] += withoutFaults[kind]
      }
      for (const count of faults.values()) done.faults += count
    }
    // Only operations during the faults count. Clients continue until all members are back, so a slow recovery would increase the total.
    expect(done.acknowledged).toBeGreaterThan(possible.acknowledged / 3)
    expect(done.reads).toBeGreaterThan(possible.reads / 3)
    expect(done.faults / SEEDS).toBeGreaterThan(3)
  })
})

describe('ordinary life', () => {
  for (const story of stories.filter(({ isSlow }) => isSlow === true)) it(story.name, async () => { await inMacrotask(() => runStory(story, 1)) })
})
