/** A member or a client that floods a group, or stands by. */
import { randomBytes } from 'node:crypto'
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { multiaddr } from '@multiformats/multiaddr'
import { systemClock } from '../../../src/base/async/clock.js'
import { createNode } from '../../../src/index.js'
import { cluster, node, served } from '../../../test/support/node-process.js'
import { startBystander } from './bystander.js'
import { flood } from './flood.js'
import { startWaits } from './waits.js'
import type { IncomingMessage } from 'node:http'
import type { Client, Cluster } from '../../../src/index.js'
import type { BystanderReport } from './bystander.js'
import type { FloodOptions, OverloadMethods } from './overload-api.js'

let client: Client | undefined
let floods = new AbortController()
let endBystander: (() => Promise<BystanderReport>) | undefined
let endWaits: ((count: number) => Promise<void>) | undefined
let turns: { longestMs: number } | undefined
const agent = new Agent({ keepAlive: true, maxFreeSockets: Infinity })

const handleOf = (namespace: string): Client | Cluster => client ?? cluster(namespace)

function callOf ({ namespace, operation, name, valueBytes = 100, keys = Infinity, url }: FloodOptions): (n: number) => Promise<unknown> {
  const values = Array.from({ length: 64 }, () => new Uint8Array(randomBytes(valueBytes)))
  const value = (n: number): Uint8Array => values[n % values.length]
  const key = (n: number): string => `${name}/${n % keys}`
  if (url !== undefined) {
    return operation === 'set'
      ? n => send('PUT', `${url}/v1/kv/${key(n)}?ns=${namespace}`, value(n))
      : n => send('POST', `${url}/v1/queues/${name}?ns=${namespace}`, value(n))
  }
  const handle = handleOf(namespace)
  const queue = handle.queue(name)
  return operation === 'set' ? n => handle.set(key(n), value(n)) : n => queue.push(value(n))
}

/** Rejects with the name, message and outcome of the gateway's error. `fetch` would cost the caller more than the gateway. */
async function send (method: string, url: string, body: Uint8Array): Promise<void> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => { request(url, { method, agent }, resolve).on('error', reject).end(body) })
  const answer = await text(response)
  if (Number(response.statusCode) >= 300) throw Object.assign(new Error(), (JSON.parse(answer) as { error: object }).error)
}

/** Counts CPU time, because other processes would add to the wall time. */
function watchTurns (): { longestMs: number } {
  const seen = { longestMs: 0 }
  let before = process.cpuUsage()
  setInterval(() => {
    const { user, system } = process.cpuUsage(before)
    before = process.cpuUsage()
    seen.longestMs = Math.max(seen.longestMs, (user + system) / 1_000)
  }, 10).unref()
  return seen
}

const methods: OverloadMethods = {
  connect: async ({ namespace, addresses, requestMs }) => {
    const { raft } = await createNode({ bootstrap: [...addresses] })
    const timeouts = requestMs === undefined ? undefined : { request: requestMs }
    client = raft.client(namespace, { peers: addresses.map(address => multiaddr(address)), timeouts })
    await client.barrier()
  },
  flood: async options => await flood(systemClock, options.shape, callOf(options), floods.signal),
  endFloods: async () => {
    floods.abort()
    floods = new AbortController()
  },
  stored: async ({ namespace, operation, name }) => {
    const handle = handleOf(namespace)
    return operation === 'set' ? (await handle.keys({ prefix: `${name}/` })).length : (await handle.queue(name).counts()).ready
  },
  startBystander: async ({ namespace, ...options }) => { endBystander = await startBystander(handleOf(namespace), systemClock, options) },
  endBystander: async () => {
    if (endBystander === undefined) throw new Error('There is no bystander: call startBystander first')
    return await endBystander()
  },
  startWaits: async ({ namespace, kind, count }) => { endWaits = await startWaits(handleOf(namespace), kind, count) },
  endWaits: async ({ count }) => {
    if (endWaits === undefined) throw new Error('There are no waits: call startWaits first')
    const startedAt = systemClock.now()
    await endWaits(count)
    return systemClock.now() - startedAt
  },
  waitCosts: async () => {
    const { user, system } = process.cpuUsage()
    return { cpuMs: (user + system) / 1_000, refused: client === undefined ? node().raft.stats().used.watchesRefused : 0 }
  },
  longestTurn: async () => (turns ??= watchTurns()).longestMs,
  compactHistory: async ({ namespace, revision }) => { await handleOf(namespace).compact(revision) },
  serveHttp: async () => (await (await import('raftmesh/gateway')).serveHttp(node(), { secret: false })).url
}

Object.assign(served, methods)
