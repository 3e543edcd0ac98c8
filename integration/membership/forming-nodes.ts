import { afterAll, beforeAll, beforeEach, expect } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import type { NodeProcess } from '../../test/support/node.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'

export const auto: RemoteJoinOptions = { preset: 'local', bootstrap: { timeout: 3_000 } }

export let mesh: Mesh
export let a: NodeProcess
export let b: NodeProcess
export let c: NodeProcess

/** All tests use the same three processes. Each test has a new namespace. */
export let namespace: string
let count = 0

export async function join (node: NodeProcess, options: RemoteJoinOptions = auto): Promise<void> {
  await node.call('join', { namespace, options })
}

/** Expects one group: all nodes have the same cluster id, the same voters and the same leader. */
export async function expectOneGroup (...nodes: NodeProcess[]): Promise<NodeProcess> {
  await Promise.all(nodes.map(async node => await node.call('waitForMembers', { namespace, voters: nodes.length, learners: 0, timeoutMs: 30_000 })))
  const leader = await mesh.leader(namespace, { among: nodes })
  const stats = await Promise.all(nodes.map(async node => await node.call('stats', { namespace })))
  expect(new Set(stats.map(each => each.clusterId)).size).toBe(1)
  const members = await Promise.all(nodes.map(async node => (await node.call('members', { namespace })).map(member => member.peer).sort()))
  for (const each of members) expect(each).toEqual(nodes.map(node => node.peer).sort())
  return leader
}

export const expectForming = async (node: NodeProcess): Promise<void> => { expect(['forming', 'joining']).toContain((await node.call('stats', { namespace })).state) }

/** Looks up the processes again, after a test has restarted some. */
export function restarted (): void {
  [a, b, c] = ['a', 'b', 'c'].map(name => mesh.node(name)) as [NodeProcess, NodeProcess, NodeProcess]
}

/** Starts three processes, and chooses a new namespace for each test. */
export function useFormingNodes (): void {
  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-formation-' });
    [a, b, c] = await mesh.startAll(['a', 'b', 'c']) as [NodeProcess, NodeProcess, NodeProcess]
  })
  beforeEach(() => { namespace = `/raft/formation/${++count}` })
  afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })
}
