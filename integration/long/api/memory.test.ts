import { expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { TIMEOUTS } from '../../../bench/scenarios/bench.js'
import { RaftmeshSystem } from '../../../bench/systems/raftmesh-system.js'
import { watchUsage } from '../../../bench/support/usage.js'

const SMALL = { keys: 10_000, valueBytes: 256, concurrency: 1_024 }
const LOADS = [
  { ...SMALL, operation: 'write' },
  { ...SMALL, operation: 'read' },
  { keys: 1_000, valueBytes: 65_536, concurrency: 64, operation: 'write' }
] as const

// The leader sends the requests itself, because it then needs more memory than with a client. The test does not count pages of files,
// because the system takes them back when it needs memory.
it.runIf(process.platform === 'linux').each(LOADS)(
  'the memory of a node stops growing with $concurrency $operation calls of $valueBytes bytes at a time', async load => {
    await using system = await RaftmeshSystem.start(TIMEOUTS, { root: programPath('') })
    await system.measureMember({ ...SMALL, operation: 'write', warmupMs: 0, measureMs: 5_000 })
    const peakMb = async (): Promise<number> => {
      const endUsage = await watchUsage(system.processes(), { peaks: true })
      const { errors, operations } = await system.measureMember({ ...load, warmupMs: 0, measureMs: 30_000 })
      const peaks = Object.values(await endUsage()).map(({ peak }) => Math.round(peak / 1e6))
      console.warn(`${operations} calls; peaks of ${peaks.join(', ')} MB`)
      expect(errors).toEqual({})
      expect(peaks).toHaveLength(3)
      return Math.max(...peaks)
    }
    const first = await peakMb()
    // Peaks vary by a fifth, depending on when V8 collects the log entries.
    expect(await peakMb()).toBeLessThan(1.25 * first)
  })
