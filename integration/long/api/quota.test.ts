import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { createNode, QuotaExceededError, restoreGroup } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { testMesh } from '../../../src/testing/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Cluster, JoinOptions } from '../../../src/index.js'

const NS = '/raft/tenant'
const wait = { timeout: 60_000, interval: 50 }
const alone: JoinOptions = { preset: 'local', bootstrap: { mode: 'force' } }

async function expectFull (cluster: Cluster): Promise<void> {
  expect(await cluster.quota()).toEqual({ limits: { keys: 1 }, usage: { bytes: 2, keys: 1 }, counting: false })
  await expect(cluster.set('b', '1')).rejects.toThrow(QuotaExceededError)
}

describe('a quota', () => {
  it('is counted to the end by the next leader, under writes, and all members refuse the same', async () => {
    await using mesh = await testMesh({ nodes: 3 })
    const first = await mesh.leader()
    const other = mesh.nodes.find(node => node !== first)?.cluster as Cluster
    for (let part = 10; part < 16; part++) {
      await other.batch(Array.from({ length: 9_000 }, (_, i) => ({ type: 'set', key: `${part}/${1_000 + i}`, value: 'old' })))
    }
    await other.setQuota({ keys: 54_000 })
    await first.cluster.transferLeadership()
    expect((await other.quota()).counting).toBe(true)
    for (let i = 1_000; (await other.quota()).counting; i++) {
      await other.batch([{ type: 'delete', key: `15/${i}` }, { type: 'set', key: `00/${i}`, value: 'new' }, { type: 'set', key: `13/${i}`, value: 'new' }])
    }
    await first.restart()
    for (const { cluster } of mesh.nodes) {
      expect((await cluster.quota()).usage).toEqual({ bytes: 540_000, keys: 54_000 })
      const results = await Promise.allSettled([cluster.set('x', ''), cluster.set('10/1000', 'new'), cluster.set('y', '')])
      expect(results.map(one => one.status === 'rejected' && one.reason instanceof QuotaExceededError)).toEqual([true, false, true])
    }
    expect(await other.verify()).toMatchObject({ ok: true })
  })

  it('survives a backup and a recovery', async () => {
    await using nodes = await LocalNodes.start(['a', 'b', 'c'])
    const [cluster] = await Promise.all(nodes.all.map(async node => await node.join(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })))
    await cluster.setQuota({ keys: 1 })
    await cluster.set('a', '1')
    await restoreGroup(cluster.backup(), { dataDir: join(nodes.directory, 'copy'), namespace: NS })
    await Promise.all(nodes.all.map(async node => { await node.stop() }))
    await recoverGroup({ dataDir: join(nodes.directory, 'a'), namespace: NS, confirm: async () => true })
    for (const name of ['copy', 'a']) {
      await using node = await createNode({ dataDir: join(nodes.directory, name), listen: ['/ip4/127.0.0.1/tcp/0'] })
      await expectFull(await node.join(NS, { preset: 'local' }))
    }
  })

  it.each(['stays', 'gives way', 'both'])('survives a merge, which loses no data, if this group has it: %s', async which => {
    await using nodes = await LocalNodes.start([])
    const pair = await Promise.all(['l', 'r'].map(async name => {
      const node = await createNode({ dataDir: join(nodes.directory, name), listen: ['/ip4/127.0.0.1/tcp/0'] })
      nodes.all.push(node)
      const cluster = await node.join(NS, { ...alone, onSplit: 'keep-both' })
      await cluster.set(name, '1')
      return cluster
    }))
    const [stays, gives] = pair.sort((a, b) => (a.clusterId as string) < (b.clusterId as string) ? -1 : 1)
    if (which !== 'gives way') await stays.setQuota({ keys: 1 })
    if (which !== 'stays') await gives.setQuota({ keys: which === 'both' ? 9 : 1 })
    await nodes.all[0].libp2p.dial(nodes.all[1].addresses())
    await expect.poll(() => gives.clusterId === stays.clusterId && gives.members().length === 2, wait).toBe(true)
    expect(await gives.keys()).toEqual(['l', 'r'])
    // The third row notes that the import is complete.
    expect(await gives.quota()).toMatchObject({ limits: { keys: 1 }, usage: { keys: 3 } })
  })
})
