import { afterAll, beforeAll, expect, it } from 'vitest'
import { ALONE, Nodes } from '../kinds/kinds.js'
import type { Cluster } from '../../src/index.js'

/** Far more calls than fit into a round of the event loop. */
const MOST_CALLS = 20_000
const STALE = { consistency: 'stale' } as const

let nodes: Nodes
let cluster: Cluster

beforeAll(async () => {
  nodes = await Nodes.create()
  cluster = await (await nodes.add('createNode', 'a')).join('/raft/loops', ALONE)
  await cluster.set('key', 'value')
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })

const CALLS: Record<string, () => Promise<unknown>> = {
  publish: async () => await cluster.publish('topic', 'message'),
  emit: async () => await cluster.eventLog('log').emit('event'),
  get: async () => await cluster.get('key', STALE),
  scan: async () => await cluster.scan(STALE),
  barrier: async () => await cluster.barrier()
}

it.each(Object.keys(CALLS))('a loop of %s that needs no peer lets the event loop of its node run', async name => {
  const state = { hasRun: false }
  setImmediate(() => { state.hasRun = true })
  for (let calls = 0; calls < MOST_CALLS && !state.hasRun; calls++) await CALLS[name]()
  expect(state.hasRun).toBe(true)
})
