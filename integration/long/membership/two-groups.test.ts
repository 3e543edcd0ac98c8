import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import type { NodeProcess } from '../../../test/support/node.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'
import type { ClusterStats } from '../../../src/index.js'

const NS = '/raft/twice'
const alone: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'force' } }
const joining: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'join' } }

describe('two groups with the same name', () => {
  const pair: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } }
  let mesh: Mesh
  let clusterId: string
  let stranger: NodeProcess
  beforeAll(async () => { mesh = await Mesh.create({ prefix: 'raftmesh-twice-' }) })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

  const statsOf = async (node: NodeProcess): Promise<ClusterStats> => await node.call('stats', { namespace: NS })
  const get = async (node: NodeProcess): Promise<string | undefined> => await node.call('get', { namespace: NS, key: 'k', timeoutMs: 30_000 })

  it('keep their writes apart: a node that joins one of them, which lost its quorum, does not write to the other', async () => {
    const [first, second, joiner, other] = await mesh.startAll(['first', 'second', 'joiner', 'stranger']) as [NodeProcess, NodeProcess, NodeProcess, NodeProcess]
    stranger = other
    await Promise.all([first, second].map(async node => { await node.call('join', { namespace: NS, options: pair }) }))
    clusterId = (await statsOf(await mesh.leader(NS, { among: [first, second] }))).clusterId
    await second.kill('SIGKILL')
    await joiner.call('join', { namespace: NS, options: joining })
    await joiner.call('waitForState', { namespace: NS, states: ['joining'] })
    await first.kill('SIGKILL')
    await stranger.call('join', { namespace: NS, options: alone })
    await stranger.call('waitForLeader', { namespace: NS, timeoutMs: 30_000 })

    expect((await statsOf(joiner)).clusterId).toBe(clusterId)
    await expect(joiner.call('set', { namespace: NS, key: 'k', value: 'v', timeoutMs: 2_000 })).rejects.toThrow()
    expect(await get(stranger)).toBeUndefined()

    const back = await Promise.all(['first', 'second'].map(async name => await mesh.start(name, { bootstrap: [joiner.address] })))
    await Promise.all(back.map(async node => { await node.call('join', { namespace: NS, options: pair }) }))
    await joiner.call('waitForLeader', { namespace: NS, timeoutMs: 30_000 })
    await joiner.call('set', { namespace: NS, key: 'k', value: 'v', timeoutMs: 30_000 })
    expect(await get(back[0])).toBe('v')
    await expect.poll(async () => (await statsOf(stranger)).waitsFor, { timeout: 30_000 }).toBe(clusterId)
    expect(await stranger.call('get', { namespace: NS, key: 'k', consistency: 'stale', timeoutMs: 30_000 })).toBeUndefined()
  })

  it('are reported by all members of both groups', async () => {
    const { clusterId: strangersId } = await statsOf(stranger)
    for (const node of mesh.nodes) {
      const other = node === stranger ? clusterId : strangersId
      const known = async (): Promise<string[]> => (await statsOf(node)).otherGroups.map(group => group.clusterId)
      await expect.poll(known, { timeout: 30_000, message: node.name }).toContain(other)
    }
  })

  it('can be joined by hand: a node that starts with the id of the other group sets its data aside and joins', async () => {
    const { clusterId: left } = await statsOf(stranger)
    await stranger.stop()
    const moved = await mesh.start('stranger', { bootstrap: mesh.nodes.map(({ address }) => address) })
    await moved.call('join', { namespace: NS, options: { ...alone, clusterId } })
    await moved.call('waitForMembers', { namespace: NS, voters: 3, timeoutMs: 60_000 })
    expect(await get(moved)).toBe('v')
    expect(await statsOf(moved)).toMatchObject({ clusterId, setAside: [{ clusterId: left }] })
  })
})
