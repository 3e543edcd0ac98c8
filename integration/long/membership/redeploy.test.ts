import { afterEach, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { Writer } from '../writer.js'
import type { NodeProcess } from '../../../test/support/node.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'

const NS = '/raft/redeploy'
const ROUNDS = 5
const options: RemoteJoinOptions = { preset: 'local' }

let mesh: Mesh
afterEach(async () => { await mesh?.[Symbol.asyncDispose]() })

describe('a rolling redeploy with fresh disks, under load, that waits only for ready()', () => {
  it.each([3, 5])(`of %i nodes, ${ROUNDS} times in a row, loses no acknowledged write`, async count => {
    mesh = await Mesh.create({ prefix: 'raftmesh-long-' })
    const names = Array.from({ length: count }, (_, i) => `n${i}`)
    await mesh.startAll(names)
    await mesh.joinAll(NS, { ...options, bootstrap: { mode: 'expect', expect: count } })
    await Promise.all(mesh.nodes.map(async node => { await node.call('ready', { namespace: NS, timeoutMs: 60_000 }) }))

    const writer = new Writer(mesh, NS)
    let shortestStepMs = Infinity
    for (let round = 1; round <= ROUNDS; round++) {
      for (const old of mesh.nodes) {
        const startedAt = performance.now()
        await old.kill('SIGKILL')
        const node = await mesh.start(`${old.name.split('-')[0]}-${round}`)
        await node.call('join', { namespace: NS, options: { ...options, bootstrap: { mode: 'join' } } })
        await node.call('ready', { namespace: NS, timeoutMs: 5 * 60_000 })
        shortestStepMs = Math.min(shortestStepMs, performance.now() - startedAt)
      }
    }
    await writer.stop()

    const [node] = mesh.nodes as [NodeProcess]
    const keys = new Set(await node.call('keys', { namespace: NS }))
    expect(writer.acknowledged.filter(key => !keys.has(key))).toEqual([])
    expect(writer.acknowledged.length).toBeGreaterThan(100)
    // An election is much shorter than replacing a node. Without a quorum, writes would stop until the node is replaced.
    expect(writer.longestMs).toBeLessThan(shortestStepMs)
    expect((await node.call('stats', { namespace: NS })).faultTolerance).toBe((count - 1) / 2)
  })
})
