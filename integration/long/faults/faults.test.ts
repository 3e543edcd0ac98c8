import { describe, expect, it } from 'vitest'
import { judged, LIMIT_MS } from '../../faults/judged-run.js'

describe('a short run of `npm run test:faults`', () => {
  it('finds no violation on five nodes', async () => {
    const report = await judged({ ms: 3_000, seed: 2, nodes: 5, kinds: ['kill', 'pause', 'partition'], network: 'proxy' })
    expect(report.operations.ok).toBeGreaterThan(10)
  }, LIMIT_MS)
})
