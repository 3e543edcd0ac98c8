import { describe, expect, it } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { silentLog } from '../../../src/base/log.js'
import { DiskFullError } from '../../../src/errors.js'
import { DiskGauge } from '../../../src/health/space/disk-gauge.js'
import { RoomGuard, UNLIMITED_ROOM } from '../../../src/storage/index.js'

const MIB = 1 << 20

/**
 * Stores a state in a store that may compact its newest 40 MiB at any time. Sizes are in MiB. Returns how much the guard has allowed, and
 * the states that the disk has had.
 */
async function store (size: number, { free, reserve }: { free: number, reserve: number }): Promise<{ stored: number, states: string[] }> {
  let [stored, output] = [0, 0]
  const upper = (): number => Math.min(stored, 40)
  const gauge = new DiskGauge({
    clock: systemClock, log: silentLog, reserveBytes: reserve * MIB, pendingBytes: () => 0, onChange: () => {},
    measure: async () => ({ freeBytes: (free - stored - output) * MIB, totalBytes: free * MIB }),
    workingBytes: async () => (upper() + Math.min(stored, 24)) * MIB
  })
  const measure = async (): Promise<void> => { await gauge.measure() }
  await measure()
  const room = { ...UNLIMITED_ROOM, bytes: () => gauge.room, measure, headroomCheck: () => gauge.headroomCheck() }
  const claim = new RoomGuard(room, systemClock, () => new DiskFullError('no room')).begin(0, Infinity)
  const states = new Set([gauge.state])
  while (stored < size && await claim.take(MIB).then(() => true, () => false)) {
    stored++
    for (output of [upper(), 0]) {
      await measure()
      states.add(gauge.state)
    }
  }
  return { stored, states: [...states] }
}

describe('a stream', () => {
  it.each([[100, 5], [200, 10], [600, 512], [900, 512]])('ends before %d MiB with a reserve of %d are short', async (free, reserve) => {
    expect((await store(Infinity, { free, reserve })).states).toEqual(['ok'])
  })

  it.each([[20, 100, 5], [200, 920, 512]])('of %d MiB fits into %d with a reserve of %d', async (size, free, reserve) => {
    expect(await store(size, { free, reserve })).toEqual({ stored: size, states: ['ok'] })
  })

  it('still reaches a node that is short of space, and does not make it full', async () => {
    const { stored, states } = await store(Infinity, { free: 120, reserve: 128 })
    expect([stored > 20, states]).toEqual([true, ['short']])
  })
})
