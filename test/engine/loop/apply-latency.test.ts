import { describe, expect, it } from 'vitest'
import { ApplyLatency, LATENCY_BOUNDS } from '../../../src/engine/loop/apply-latency.js'
import type { Entry } from '../../../src/raft/types.js'

const entry = (time: number, term = 3): Entry => ({ index: 1, term, kind: 'normal', time, data: new Uint8Array(0) }) as unknown as Entry

describe('the latency of writes', () => {
  it('is counted in classes, without entries of other leaders, and never negative', () => {
    const latency = new ApplyLatency()
    latency.add([entry(1_000), entry(997), entry(1_009), entry(0, 2)], 3, 1_000)
    latency.add([entry(1_000)], 3, 99_000)
    expect(latency.counts).toEqual([2, 0, 1, ...LATENCY_BOUNDS.slice(3).map(() => 0), 1])
    expect(latency.sum).toBe(98_003)
  })
})
