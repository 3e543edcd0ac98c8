import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, vi } from 'vitest'
import { Raft } from '../../src/raft/raft.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { Nodes, WAIT } from './kinds.js'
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

it.each(KINDS)('a node of %s turns unready if a handover hangs, and serves once it is ready again', async kind => {
  await using nodes = await Nodes.create()
  const node = await nodes.add(kind, 'a')
  const others = await Promise.all(['b', 'c'].map(async name => await nodes.add('createNode', name, { bootstrap: node.addresses() })))
  const [cluster] = await Promise.all([node, ...others].map(async each => await each.join(SHOP, THREE)))
  await cluster.ready()
  if (!cluster.isLeader()) await cluster.transferLeadership(node.peerId)
  await expect.poll(() => node.isReady(), WAIT).toBe(true)
  const { term } = cluster.stats()

  // The members in this process win no election, and let no other member start one.
  const { step } = Raft.prototype
  using steps = vi.spyOn(Raft.prototype, 'step').mockImplementation(function (this: Raft, message) {
    if (message.type !== 'vote-reply' && message.type !== 'pre-vote') step.call(this, message)
  })
  const transfer = Promise.allSettled([cluster.transferLeadership(others[0].peerId)])
  await expect.poll(() => cluster.stats().term, WAIT).toBeGreaterThan(term)
  await expect.poll(() => node.isReady(), WAIT).toBe(false)

  steps.mockRestore()
  await transfer
  await expect.poll(() => node.isReady(), WAIT).toBe(true)
  await cluster.set('key', 'value')
})
