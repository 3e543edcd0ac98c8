/** A node under test, or a client. Unlike an ordinary node, it listens on and dials from given addresses only. */
import { tcp } from '@libp2p/tcp'
import { createNode } from '../../src/index.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import { JournaledStore } from '../../src/storage/node/journaled-store.js'
import { emit, release, serve } from '../../test/support/rpc.js'
import { CLOSING_FAILED } from './node-api.js'
import { onSentTwice } from './sent-twice.js'
import type { NodeEvents } from '../../test/support/node-api.js'
import type { FaultNodeMethods } from './node-api.js'
import type { Cluster, KeyValue, RaftNode } from '../../src/index.js'
import type { SpawnedNode } from '../../src/spawn/index.js'

// No fault of these runs changes a row, so members that differ have a bug. The end of this process fails the run.
process.on('warning', warning => { if (warning.message.includes('applied a command differently')) throw warning })

let node: RaftNode | SpawnedNode | undefined
let joined: Cluster | undefined
let visited: (KeyValue & { readonly namespace: string }) | undefined

function cluster (namespace: string): Cluster {
  if (joined?.namespace !== namespace) throw new Error(`This node has not joined ${namespace}`)
  return joined
}

function keyValue (namespace: string): KeyValue { return visited?.namespace === namespace ? visited : cluster(namespace) }

function tell<K extends keyof NodeEvents> (event: K, detail: NodeEvents[K]): void { emit(event, detail) }

function watch (cluster: Cluster): void {
  const { namespace } = cluster
  cluster.addEventListener('leader', ({ detail }) => { tell('leader', { namespace, leader: detail.leader?.toString(), term: detail.term }) })
  cluster.addEventListener('state', ({ detail }) => { tell('state', { namespace, ...detail }) })
  cluster.addEventListener('formation', ({ detail }) => { tell('formation', { namespace, ...detail }) })
  cluster.addEventListener('failed', ({ detail }) => { tell('failed', { namespace, message: `${detail.name}: ${detail.message}` }) })
}

const within = (timeoutMs: number | undefined): { signal?: AbortSignal } => timeoutMs === undefined ? {} : { signal: AbortSignal.timeout(timeoutMs) }
const text = (bytes: Uint8Array | undefined): string | undefined => bytes === undefined ? undefined : new TextDecoder().decode(bytes)

/** Makes all writes of this process wait. Returns a function that lets them go on. */
function freezeDisk (): () => void {
  const { prototype } = JournaledStore
  const batch = Reflect.get(prototype, 'batch')
  const thawed = Promise.withResolvers<void>()
  prototype.batch = async function (...args) {
    await thawed.promise
    await batch.apply(this, args)
  }
  return () => {
    prototype.batch = batch
    thawed.resolve()
  }
}

let thaw: (() => void) | undefined

const methods: FaultNodeMethods = {
  start: async ({ dataDir, listen, announce, localAddress, bootstrap, isSpawned }) => {
    const some = (address: string | undefined): string[] => address === undefined ? [] : [address]
    const dialOpts = { noDelay: true, localAddress }
    const options = { dataDir, listen: some(listen), announce: some(announce), bootstrap: [...bootstrap] }
    node = isSpawned === true ? await spawnNode(options) : await createNode({ ...options, libp2p: { transports: [tcp({ dialOpts })] } })
    // The run judges the calls of a failed node, so the process has to live on.
    node.addEventListener('failed', () => {})
    return { peer: node.peerId.toString(), pid: 'pid' in node ? node.pid : process.pid }
  },
  join: async ({ namespace, options }) => {
    if (node === undefined) throw new Error('The node has not been started')
    joined = await node.join(namespace, { ...options?.encryptionKey === undefined ? { admission: 'open' } : {}, ...options })
    watch(joined)
  },
  freezeDisk: async ({ isFrozen }) => {
    thaw?.()
    thaw = isFrozen ? freezeDisk() : undefined
  },
  serveHttp: async () => {
    if (node === undefined) throw new Error('The node has not been started')
    return (await ('pid' in node ? node.serveHttp({ secret: false }) : serveHttp(node, { secret: false }))).url
  },
  visit: async ({ namespace, options }) => {
    if (node === undefined) throw new Error('The node has not been started')
    onSentTwice(() => { emit('sent-twice', null) })
    visited = node.client(namespace, options)
  },
  set: async ({ namespace, key, value, timeoutMs }) => await keyValue(namespace).set(key, value, within(timeoutMs)),
  get: async ({ namespace, key, consistency, timeoutMs }) => text(await keyValue(namespace).get(key, { consistency, ...within(timeoutMs) })),
  increment: async ({ namespace, key }) => (await keyValue(namespace).increment(key)).value,
  delete: async ({ namespace, key }) => await keyValue(namespace).delete(key),
  batch: async ({ namespace, operations }) => await keyValue(namespace).batch(operations),
  barrier: async ({ namespace, timeoutMs }) => await cluster(namespace).barrier(within(timeoutMs)),
  stats: async ({ namespace }) => cluster(namespace).stats(),
  state: async ({ namespace }) => {
    const applied = cluster(namespace).stats().appliedIndex
    const keys = await cluster(namespace).keys({ consistency: 'stale' })
    const values = await Promise.all(keys.map(async key => text(await cluster(namespace).get(key, { consistency: 'stale' })) ?? ''))
    return cluster(namespace).stats().appliedIndex === applied ? { applied, rows: keys.map((key, i) => [key, values[i]] as const) } : undefined
  }
}

async function closeInGoodOrder (): Promise<void> {
  await node?.stop()
  release()
}

process.once('SIGTERM', () => {
  closeInGoodOrder().catch((error: unknown) => {
    console.error('could not close:', error)
    process.exit(CLOSING_FAILED)
  })
})

serve({ ...methods })
