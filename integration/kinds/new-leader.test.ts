import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { WAIT } from './kinds.js'
import { PLAIN, Replicas, SHOP } from './replicas.js'

it('a new leader never counts a voter that stopped before its election, and counts it again when it is back', async () => {
  await using replicas = await Replicas.start('createNode', PLAIN)
  const clusters = [0, 1].map(i => replicas.cluster(i, SHOP))
  const tolerances = (): Array<number | undefined> => clusters.map(cluster => cluster.stats().faultTolerance)
  await clusters[0].ready()
  await replicas.all[2].stop()
  const seen = new Set<number | undefined>()
  for (let round = 0; round < 4; round++) {
    await expect.poll(tolerances, WAIT).toEqual([0, 0])
    const next = clusters.findIndex(cluster => !cluster.isLeader())
    const transfer = clusters[next].transferLeadership(replicas.all[next].peerId).then(() => true)
    do tolerances().forEach(tolerance => seen.add(tolerance))
    while (!await Promise.race([transfer, nextTurn(false)]))
  }
  expect([...seen]).not.toContain(1)
  await replicas.start(2, PLAIN)
  await replicas.whenSafe(0)
})
