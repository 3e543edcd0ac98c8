import { afterEach, expect, it, vi } from 'vitest'
import { MemoryFiles } from '../../../src/storage/segments/memory-files.js'
import { Run } from '../../../src/storage/segments/run.js'
import { inMacrotask } from './drain.js'
import { faultKinds } from './plan.js'
import { namespace } from './triangle.js'
import { World } from './world.js'
import type { Plan } from './plan.js'

afterEach(() => { vi.restoreAllMocks() })

it('a run with small segments has files, folds of several steps, views that outlive their segments, and crashes', async () => {
  const [written, rests] = [vi.spyOn(MemoryFiles.prototype, 'write'), vi.spyOn(Run.prototype, 'restFrom')]
  const every = { ...Object.fromEntries(faultKinds.map(kind => [kind, Infinity])), flush: 15, crash: 2_000 } as Plan['every']
  const { nemesis } = await inMacrotask(() => {
    const world = new World(1, {
      plan: {
        nodes: 3, clients: 1, namespaces: [namespace], founded: true, faultsFromStart: false, meetAfterMs: undefined, keys: 4, thinkMs: 20,
        chaosMs: 1_000, outageMs: 50, programs: [], every, segments: { pageBytes: 48, segmentBytes: 96, fileBytes: 0 }
      }
    })
    world.run()
    return world
  })
  const counts = [written.mock.calls.length, rests.mock.calls.length, nemesis.flushes.outlivedViews, nemesis.counts.get('crash') ?? 0]
  expect(Math.min(...counts), counts.join()).toBeGreaterThan(0)
})
