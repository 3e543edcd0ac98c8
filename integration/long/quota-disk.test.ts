import { randomBytes } from 'node:crypto'
import { expect, it, vi } from 'vitest'
import { CompactedError } from '../../src/index.js'
import { testMesh } from '../../src/testing/index.js'
import type { Cluster } from '../../src/index.js'

const TIMEOUT = 240_000
const MIB = 1 << 20
/** The budget of a quota of 1 MB. */
const BUDGET = 4 * MIB
const VALUE_BYTES = 100_000

/** Rewrites one key, and returns the largest size of the log. */
async function rewrite (cluster: Cluster, bytes: number): Promise<number> {
  let largest = 0
  for (let written = 0; written < bytes; written += VALUE_BYTES) {
    await cluster.set('key', randomBytes(VALUE_BYTES))
    largest = Math.max(largest, cluster.stats().logBytes)
  }
  return largest
}

async function firstChange (cluster: Cluster, revision: number): Promise<unknown> {
  await using watch = await cluster.watch({ key: 'key', revision })
  return (await watch.nextBatch())[0].revision
}

it('keeps a namespace with a quota of 1 MB small, and a member that was away catches up under writes', async () => {
  await using mesh = await testMesh({ join: { preset: 'regional' } })
  const leader = await mesh.leader()
  const away = mesh.nodes.find(node => node !== leader) as typeof leader
  await leader.cluster.setQuota({ bytes: '1MB' })
  await away.stop()
  expect(await rewrite(leader.cluster, 100 * MIB)).toBeLessThan(10 * BUDGET)

  await away.start()
  while (away.cluster.stats().appliedIndex < leader.cluster.stats().firstIndex) await rewrite(leader.cluster, MIB)
  await rewrite(leader.cluster, 30 * MIB)
  for (const { node, cluster } of mesh.nodes) {
    await cluster.barrier()
    expect(await cluster.get('key', { consistency: 'stale' })).toEqual(await leader.cluster.get('key'))
    await vi.waitFor(async () => { expect((await node.compact()).bytesAfter).toBeLessThan(2 * BUDGET) }, { timeout: 30_000 })
  }
}, TIMEOUT)

it('follows a quota that is set, lowered or removed later', async () => {
  await using mesh = await testMesh({ nodes: 1 })
  const { node, cluster } = mesh.nodes[0]
  const shrinksBelow = async (bytes: number): Promise<void> => {
    await vi.waitFor(async () => { expect((await node.compact()).bytesAfter).toBeLessThan(bytes) }, { timeout: 30_000 })
  }
  await rewrite(cluster, 50 * MIB)
  expect((await node.compact()).bytesAfter).toBeGreaterThan(45 * MIB)
  await cluster.setQuota({ bytes: 20 * MIB })
  await shrinksBelow(30 * MIB)
  await cluster.setQuota({ bytes: '1MB' })
  await shrinksBelow(2 * BUDGET)
  await expect(firstChange(cluster, 2)).rejects.toThrow(CompactedError)
  await cluster.setQuota({})
  await rewrite(cluster, 30 * MIB)
  expect((await node.compact()).bytesAfter).toBeGreaterThan(30 * MIB)
}, TIMEOUT)

it('leaves the limits that the program has set', async () => {
  await using mesh = await testMesh({ nodes: 1, join: { history: { bytes: '64MiB' }, snapshots: { trailing: 10_000 } } })
  const { cluster } = mesh.nodes[0]
  await cluster.setQuota({ bytes: '1MB' })
  const { revision } = await cluster.set('key', 'first')
  expect(await rewrite(cluster, 50 * MIB)).toBeGreaterThan(10 * BUDGET)
  expect(await firstChange(cluster, revision)).toBe(revision)
}, TIMEOUT)
