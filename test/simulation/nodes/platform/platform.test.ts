import { afterEach, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../../../src/node/member/cluster.js'
import { inMacrotask } from '../drain.js'
import { runStory } from '../everyday/run.js'
import { IDLE_MS } from './deployment.js'
import { storyOfDeployment } from './platform.js'
import type { Deployment, Step } from './deployment.js'

const pace = { probeMs: 100, gapMs: 0, downMs: 0, restMs: 0 }

async function deploy (nodes: number, steps: readonly Step[], more: Partial<Deployment> = {}, seed = 1): Promise<void> {
  await inMacrotask(() => runStory(storyOfDeployment({ nodes, thinkMs: IDLE_MS, pace, steps, ...more }), seed))
}

describe('the checks of a platform', () => {
  afterEach(() => { vi.restoreAllMocks() })

  /** Makes all members say the same number, whatever happens. */
  function claim (faultTolerance: number): void {
    const { stats } = Cluster.prototype
    vi.spyOn(Cluster.prototype, 'stats').mockImplementation(function (this: Cluster) { return { ...stats.call(this), faultTolerance } })
  }

  it('notice a group that promises too much', async () => {
    claim(1)
    await expect(deploy(3, [{ what: 'trial', causes: ['cut pair'], kills: true }])).rejects.toThrow('as many may fail as the group says')
  })

  it('notice an alarm without a cause', async () => {
    claim(0)
    await expect(deploy(3, [])).rejects.toThrow('an alarm ends with its cause')
  })
})
