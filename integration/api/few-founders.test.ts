import { expect, it, vi } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { clusterIdOf } from '../../src/formation/index.js'
import { createNode } from '../../src/index.js'
import { foundersWarning } from '../../src/member/membership/founders-warning.js'

it('a node warns of a stored group with fewer founders than it expects, and still gets ready', async () => {
  using emitted = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  await using mesh = await Mesh.create()
  const warningsWith = async (founders: number): Promise<unknown[]> => {
    emitted.mockClear()
    await using node = await createNode({ dataDir: mesh.dataDir('laptop') })
    const cluster = await node.join('/raft/shop', { bootstrap: { mode: 'expect', expect: founders } })
    await cluster.set('a', 'b')
    await expect.poll(() => node.isReady(), { timeout: 30_000 }).toBe(true)
    return emitted.mock.calls.filter(([, options]) => JSON.stringify(options).includes('RAFTMESH_FEW_FOUNDERS')).map(([text]) => text)
  }
  expect(await warningsWith(1)).toEqual([])
  expect(await warningsWith(1)).toEqual([])
  expect(await warningsWith(3)).toEqual([expect.stringMatching(/expects 3 founders of \/raft\/shop.*only 1\..*an empty one/)])
})

it('a group that has shrunk gets no warning', () => {
  const clusterId = clusterIdOf('/raft/shop', ['a.1', 'b.1', 'c.1'])
  expect(foundersWarning('/raft/shop', clusterId, ['a.1'], 3)).toBeUndefined()
  expect(foundersWarning('/raft/shop', clusterId, ['c.1', 'a.1', 'b.1'], 5)).toContain('only 3')
})
