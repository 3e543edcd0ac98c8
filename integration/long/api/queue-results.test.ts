import { afterAll, beforeAll, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { createNode } from '../../../src/index.js'
import type { RaftNode } from '../../../src/index.js'

const NS = '/raft/results'

let mesh: Mesh
let nodes: RaftNode[] = []

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-results-' })
  await mesh.startAll(['a', 'b', 'c'])
  await mesh.joinAll(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  await mesh.leader(NS)
  nodes = await Promise.all([0, 1].map(async () => await createNode({ bootstrap: mesh.nodes.map(node => node.address) })))
})
afterAll(async () => {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await mesh?.[Symbol.asyncDispose]()
})

it('results reach those who wait while the leader is killed, and are pruned after their age', async () => {
  const [reports, work] = nodes.map(node => node.client(NS).json<{ month: number }>().queue<{ pages: number }>('reports'))
  await reports.configure({ keep: { count: 100, age: '7d' } })
  const months = Array.from({ length: 12 }, (_, month) => month)
  const pushed = await reports.pushMany(months.map(month => ({ value: { month } })))
  const results = Promise.all(pushed.map(async ({ sequence }) => await reports.result(sequence)))
  let finish = (): void => {}
  const killed = new Promise<void>(resolve => { finish = resolve })
  const stop = new AbortController()
  const working = work.consume(async item => {
    item.progress(50)
    await killed
    return { pages: 2 * item.value.month }
  }, { concurrency: 4, visibility: '2m', worker: 'printer', signal: stop.signal })
  await expect.poll(async () => await reports.get(1), { timeout: 60_000 }).toMatchObject({ state: 'taken', holder: 'printer', progress: 50 })

  await (await mesh.leader(NS)).kill()
  finish()
  expect(await results).toEqual(months.map(month => ({ pages: 2 * month })))
  stop.abort()
  await working
  expect(await reports.counts()).toMatchObject({ ready: 0, taken: 0, done: 12 })

  await reports.configure({ keep: { age: '100ms' } })
  // The items that finished after the first mark get theirs a step later.
  await expect.poll(async () => (await reports.counts()).done, { timeout: 60_000 }).toBe(0)
  await expect(reports.result(1)).rejects.toMatchObject({ name: 'NoResultError', reason: 'gone' })
})
