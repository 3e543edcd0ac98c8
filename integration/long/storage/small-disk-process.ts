/** A program that does the steps which its parent sends. Argument: the data directory. */
import { createReadStream } from 'node:fs'
import { asError } from '../../../src/errors.js'
import { createNode, restoreGroup } from '../../../src/index.js'
import type { Cluster, RaftNode } from '../../../src/index.js'

const [dataDir] = process.argv.slice(2)
let node: RaftNode
const clusters = new Map<string, Cluster>()
const refusals: string[] = []
let writer: NodeJS.Timeout | undefined
const keyed = (encryptionKey: string | undefined) => encryptionKey === undefined ? {} : { encryptionKey }

const steps = {
  async start (bootstrap: string[], diskReserve?: number) {
    node = await createNode({ dataDir, bootstrap, diskReserve, listen: ['/ip4/127.0.0.1/tcp/0'] })
  },
  async join (namespace: string, mode: 'force' | 'join', key?: string) {
    clusters.set(namespace, await node.join(namespace, { bootstrap: { mode }, ...keyed(key) }))
  },
  async compact () { await node.compact() },
  async stop () { await node.stop() },
  async set (namespace: string) { await clusters.get(namespace)?.set('key', 'value') },
  /** Writes until `refusals` is called. */
  async keepWriting (namespace: string) {
    writer = setInterval(() => { steps.set(namespace).catch((error: unknown) => { refusals.push(asError(error).message) }) }, 20)
  },
  async refusals () {
    clearInterval(writer)
    return refusals
  },
  async has (namespace: string, key: string) {
    const cluster = clusters.get(namespace) as Cluster
    return cluster.stats().appliedIndex > 0 && await cluster.get(key, { consistency: 'stale' }) !== undefined
  },
  async disk () { return node.raft.stats().disk?.state },
  async failure () { return node.raft.failure?.message },
  async restore (namespace: string, file: string, key?: string) { await restoreGroup(createReadStream(file), { dataDir, namespace, ...keyed(key) }) },
  async restoreInPool (file: string, key?: string) {
    const pool = await node.pool('/raft/pool', { replicas: 1, directory: { bootstrap: { mode: 'force' } }, ...keyed(key) })
    await pool.restore('name', { from: file })
  }
}

export type Steps = typeof steps

process.on('message', ([step, ...args]: [keyof Steps, ...unknown[]]) => {
  (steps[step] as (...args: unknown[]) => Promise<unknown>)(...args).then(
    value => process.send?.({ value }), (error: unknown) => process.send?.({ error: `${asError(error).name}: ${asError(error).message}` }))
})
process.send?.({})
