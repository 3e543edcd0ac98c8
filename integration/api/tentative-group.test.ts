import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { withHooks } from '../../src/api/pool-hooks.js'
import { createNode } from '../../src/index.js'

it('a group that its pool may still discard takes its quota, and writes only once it is ready', async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-tentative-'))
  onTestFinished(async () => { await rm(dataDir, { recursive: true }) })
  const node = await createNode({ dataDir })
  onTestFinished(async () => { await node.stop() })
  const isTentative = vi.fn(() => true)
  const cluster = await node.join('/raft/tentative', { timeouts: { request: 1_500 }, bootstrap: { mode: 'force' }, ...withHooks({ isTentative }) })
  await cluster.waitForLeader()
  await cluster.setQuota({ keys: 10 })
  await expect(cluster.set('early', 'v')).rejects.toThrow(/nothing was written.*takes no writes/)
  isTentative.mockReturnValue(false).mockReturnValueOnce(true)
  await cluster.set('late', 'v')
  expect(await cluster.get('early')).toBeUndefined()
  expect(await cluster.get('late')).toBeDefined()
})
