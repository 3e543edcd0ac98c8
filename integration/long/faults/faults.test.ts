import { describe, expect, it, onTestFinished } from 'vitest'
import { History } from '../../../test/linearizability/history.js'
import { Random } from '../../../test/simulation/random.js'
import { judged, LIMIT_MS } from '../../faults/judged-run.js'
import { Load } from '../../faults/load.js'
import { onSentTwice } from '../../faults/sent-twice.js'
import { untilServing } from '../../faults/serving.js'
import { verify } from '../../faults/verify.js'
import { World } from '../../faults/world.js'

describe('a short run of `npm run test:faults`', () => {
  it('finds no violation on five nodes', async () => {
    const report = await judged({ ms: 3_000, seed: 2, nodes: 5, kinds: ['kill', 'pause', 'partition'], network: 'proxy' })
    expect(report.operations.ok).toBeGreaterThan(10)
  }, LIMIT_MS)

  // The random faults of a short run may miss the leader.
  it('has increments that are sent twice when the leader dies, and each counts once', async () => {
    let sentTwice = 0
    onTestFinished(onSentTwice(() => { sentTwice++ }))
    await using world = await World.create({ network: 'proxy', nodes: 3, clients: 4, print: () => {} })
    onTestFinished(async () => { await world.removeFiles() })
    const history = new History(() => performance.now())
    const load = new Load(world, history, new Random(1))
    try {
      for (let kills = 0; kills < 20; kills++) {
        const { leader } = world
        await leader?.kill()
        await leader?.start()
        await untilServing(world)
        if (sentTwice >= 10) break
      }
    } finally {
      await load.stop()
    }
    await verify(world, history)
    expect(world.violations).toEqual([])
    expect(sentTwice).toBeGreaterThan(0)
  }, LIMIT_MS)
})
