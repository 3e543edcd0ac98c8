import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { WAIT } from './kinds.js'
import { PLAIN, Replicas, SHOP } from './replicas.js'

it.each(KINDS)('a new leader of %s never counts a voter that stopped before its election, and counts it when it is back', async kind => {
  await using replicas = await Replicas.start(kind, PLAIN)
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
