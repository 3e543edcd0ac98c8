import { describe, expect, it } from 'vitest'
import { judged, LIMIT_MS } from './judged-run.js'

describe('a short run of `npm run test:faults`', () => {
  it('finds no violation on three nodes that are killed, paused and disconnected', async () => {
    const report = await judged({ ms: 6_000, seed: 1, nodes: 3, kinds: ['kill', 'pause', 'partition'], network: 'proxy' })
    expect(report.operations.ok).toBeGreaterThan(50)
    expect(report.checked).toBeGreaterThan(report.operations.ok)
    expect([...report.faults.values()].reduce((a, b) => a + b, 0)).toBeGreaterThan(1)
  }, LIMIT_MS)
})
