import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { WAIT } from './kinds.js'
import { PLAIN, Replicas, SHOP, THREE, withMail } from './replicas.js'

it.each(KINDS)('a new leader of %s never counts a voter that stopped before its election, and counts it when it is back', async kind => {
  await using replicas = await Replicas.start(kind, PLAIN)
  const clusters = [0, 1].map(i => replicas.cluster(i, SHOP))
  const tolerances = (): Array<number | undefined> => clusters.map(cluster => cluster.stats().faultTolerance)
  await clusters[0].ready()
  await replicas.all[2].stop()
  const seen = new Set<number | undefined>()
  for (let round = 0; round < 4; round++) {
    await expect.poll(tolerances, WAIT).toEqual([0, 0])
    // The report of the old leader's child may arrive after that of the new one.
    await expect.poll(() => clusters.filter(cluster => cluster.isLeader()).length, WAIT).toBe(1)
    const next = clusters.findIndex(cluster => !cluster.isLeader())
    const transfer = clusters[next].transferLeadership(replicas.all[next].peerId).then(() => true)
    do tolerances().forEach(tolerance => seen.add(tolerance))
    while (!await Promise.race([transfer, nextTurn(false)]))
  }
  expect([...seen]).not.toContain(1)
  await replicas.start(2, PLAIN)
  await replicas.whenSafe(0)
})

it.each(KINDS)('every node of %s stays ready during a handover, and none without a majority', async kind => {
  await using replicas = await Replicas.start(kind, withMail({ ...THREE, timeouts: { election: 2_000 } }))
  await Promise.all([0, 1, 2].map(async i => { await replicas.cluster(i, SHOP).close() }))
  const clusters = [0, 1, 2].map(i => replicas.cluster(i))
  await clusters[0].ready()
  const readiness = (): boolean[] => replicas.all.map(node => node.isReady())
  await expect.poll(readiness, WAIT).toEqual([true, true, true])
  const leaderless: boolean[] = []
  for (const [i, cluster] of clusters.entries()) {
    cluster.addEventListener('leader', ({ detail }) => { if (detail.leader === undefined) leaderless.push(replicas.all[i].isReady()) })
  }
  for (const i of [0, 1, 2, 0]) {
    if (!clusters[i].isLeader()) await clusters[i].transferLeadership(replicas.all[i].peerId)
    await clusters[i].set('leader', String(i))
  }
  expect(new Set(leaderless)).toEqual(new Set([true]))

  for (const i of [1, 2]) await replicas.all[i].stop()
  await expect.poll(() => clusters[0].leader(), WAIT).toBeUndefined()
  expect(replicas.all[0].isReady()).toBe(false)
})
