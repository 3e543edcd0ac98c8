import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { afterEach, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import type { NodeProcess } from '../../../test/support/node.js'

let mesh: Mesh | undefined
const workers: Worker[] = []

afterEach(async () => {
  for (const worker of workers.splice(0)) await worker.terminate()
  await mesh?.[Symbol.asyncDispose]()
  mesh = undefined
})

/** Starts endless loops, so that the nodes get only a small part of the CPU time. */
function overload (): void {
  for (let i = 0; i < 4 * availableParallelism(); i++) workers.push(new Worker('for (;;);', { eval: true }))
}

/** Waits until all nodes have a group, and expects that it is the same one. It may have no leader for a long time. */
async function expectOneGroup (namespace: string, nodes: readonly NodeProcess[]): Promise<void> {
  const clusterIds = async (): Promise<unknown[]> => await Promise.all(nodes.map(async node => (await node.call('stats', { namespace })).clusterId))
  await expect.poll(clusterIds, { timeout: 20 * 60_000, interval: 2_000 }).toEqual(nodes.map(() => expect.stringMatching(/^[0-9a-f]{64}$/)))
  const ids = await clusterIds()
  expect(new Set(ids).size, ids.join()).toBe(1)
}

describe('on an overloaded machine', () => {
  it.each([
    ['at once', 0, 20], ['one after the other', 1_000, 1], ['in two phases', 12_000, 10]
  ])('twenty nodes that start %s form one group', async (_name, pauseMs, together) => {
    const namespace = '/raft/twenty'
    mesh = await Mesh.create({ prefix: 'raftmesh-twenty-' })
    overload()
    const entry = await mesh.start('n0')
    const joined = [entry.call('join', { namespace })]
    for (let next = 1; next < 20; next += together) {
      const names = Array.from({ length: Math.min(together, 20 - next) }, (_, i) => `n${next + i}`)
      joined.push(...names.map(async name => {
        const node = await (mesh as Mesh).start(name, { bootstrap: [entry.address] })
        await node.call('join', { namespace })
      }))
      await new Promise(resolve => { setTimeout(resolve, pauseMs) })
    }
    await Promise.all(joined)
    await expectOneGroup(namespace, mesh.nodes)
  })

  // This needs no endless loops, because 250 members that start at the same time overload two cores.
  it('fifty namespaces on five nodes form one group each', async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-fifty-' })
    const nodes = await mesh.startAll(['a', 'b', 'c', 'd', 'e'])
    const namespaces = Array.from({ length: 50 }, (_, i) => `/raft/fifty/${i}`)
    await Promise.all(nodes.flatMap(node => namespaces.map(async namespace => { await node.call('join', { namespace }) })))
    for (const namespace of namespaces) await expectOneGroup(namespace, nodes)
  })
})

it('a node can join sixty namespaces of another one at once, and no request is refused', async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-sixty-' })
  const [host, joiner] = await mesh.startAll(['a', 'b']) as [NodeProcess, NodeProcess]
  const namespaces = Array.from({ length: 60 }, (_, i) => `/raft/sixty/${i}`)
  await Promise.all(namespaces.map(async namespace => { await host.call('join', { namespace, options: { bootstrap: { mode: 'force' } } }) }))
  await Promise.all(namespaces.map(async namespace => { await joiner.call('join', { namespace, options: { bootstrap: { mode: 'join' } } }) }))
  await Promise.all(namespaces.map(async namespace => { await joiner.call('waitForMembers', { namespace, voters: 2, timeoutMs: 20 * 60_000 }) }))
  expect((await host.call('nodeStats', null)).used.joinsRefused).toBe(0)
})
