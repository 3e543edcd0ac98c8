import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { KINDS } from '../../test/docs/either-kind.js'
import { Nodes, WAIT } from './kinds.js'
import { encryptionKey, PLAIN, Replicas, SHOP } from './replicas.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

const REFUSED = { [SHOP]: expect.stringMatching(/^no voter may fail now|not known how many voters may fail/) }

/** Returns a follower and the two other replicas, once each of them may stop. */
async function whenAllSafe (replicas: Replicas): Promise<{ lost: number, others: number[] }> {
  for (const i of [0, 1, 2]) await replicas.whenSafe(i)
  const lost = [0, 1, 2].findIndex(i => !replicas.cluster(i, SHOP).isLeader())
  return { lost, others: [0, 1, 2].filter(i => i !== lost) }
}

async function reasonsAt (replicas: Replicas, others: number[]): Promise<unknown[]> {
  return await Promise.all(others.map(async i => (await replicas.all[i].safeToStop()).reasons))
}

it.each(KINDS)('no node of %s may stop after the shutdown of a follower, until that one is back', async kind => {
  await using replicas = await Replicas.start(kind, PLAIN)
  const { lost, others } = await whenAllSafe(replicas)
  await replicas.all[lost].shutdown()
  const isMissedAt = (i: number): boolean => String(replicas.cluster(i, SHOP).stats().faults).includes('does not answer')
  do {
    expect(await reasonsAt(replicas, others)).toEqual([REFUSED, REFUSED])
    await sleep(10)
  } while (!others.every(isMissedAt))
  await replicas.start(lost, PLAIN)
  await whenAllSafe(replicas)
})

it('no node may stop right after a follower has frozen, until it runs again', async () => {
  await using replicas = await Replicas.start('spawnNode', PLAIN)
  const { lost, others } = await whenAllSafe(replicas)
  const { pid } = replicas.all[lost] as SpawnedNode
  process.kill(pid, 'SIGSTOP')
  const reasons = await reasonsAt(replicas, others).finally(() => process.kill(pid, 'SIGCONT'))
  expect(reasons).toEqual([REFUSED, REFUSED])
  await whenAllSafe(replicas)
})

it('one of five voters may stop although another one has frozen, and the group goes on', async () => {
  await using nodes = await Nodes.create()
  const all = []
  for (const i of [0, 1, 2, 3, 4]) all.push(await nodes.add(i === 4 ? 'spawnNode' : 'createNode', `web-${i}`))
  const [, shop] = await Promise.all(all.map(async node => await node.join(SHOP, { encryptionKey, bootstrap: { mode: 'expect', expect: 5 } })))
  await expect.poll(() => shop.stats().faultTolerance, WAIT).toBe(2)
  const [stopping, { pid }] = [all[0], all[4] as SpawnedNode]
  process.kill(pid, 'SIGSTOP')
  try {
    await expect.poll(async () => (await stopping.safeToStop()).reasons, WAIT).toEqual({})
    await stopping.stop()
    await shop.set('a', '1')
    expect(await shop.getText('a')).toBe('1')
  } finally {
    process.kill(pid, 'SIGCONT')
  }
})

it('none of five voters may stop right after one has frozen, if another one has closed the namespace', async () => {
  await using nodes = await Nodes.create()
  const all = []
  for (const i of [0, 1, 2, 3, 4]) all.push(await nodes.add(i >= 3 ? 'spawnNode' : 'createNode', `web-${i}`))
  // The leader does not notice the frozen voter while this test asks.
  const options = { encryptionKey, bootstrap: { mode: 'expect', expect: 5 }, timeouts: { election: 5_000 } } as const
  const shops = await Promise.all(all.map(async node => await node.join(SHOP, options)))
  await expect.poll(() => shops[0].stats().faultTolerance, WAIT).toBe(2)
  if (!shops[0].isLeader()) await shops[0].transferLeadership(all[0].peerId)
  await shops[2].close()
  const asked = all.slice(0, 2)
  const reasons = async (): Promise<unknown[]> => await Promise.all(asked.map(async node => (await node.safeToStop()).reasons))
  await expect.poll(() => [0, 1].map(i => shops[i].stats().faultTolerance), WAIT).toEqual([1, 1])
  expect(await reasons()).toEqual([{}, {}])
  const { pid } = all[4] as SpawnedNode
  process.kill(pid, 'SIGSTOP')
  expect(await reasons().finally(() => process.kill(pid, 'SIGCONT'))).toEqual([REFUSED, REFUSED])
})
