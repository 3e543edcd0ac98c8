/** A member or a client for the part `growth`. */
import { writeFile } from 'node:fs/promises'
import { multiaddr } from '@multiformats/multiaddr'
import { createNode } from '../../src/index.js'
import { serve } from '../../test/support/rpc.js'
import { MARK_KEY, ORDERS_AT_A_TIME, orderValue, repeat, startQuietWriter, stockPair, waitFor, writeStock, writeValues } from '../support/growth-load.js'
import { tuneIfAsked } from '../support/tuned.js'
import { keyOption } from '../support/key-option.js'
import type { Client, Cluster, JoinOptions, RaftNode } from '../../src/index.js'
import type { Pair, QuietResult } from '../support/growth-load.js'

/** A write, and a log index that includes it. */
export interface Mark { readonly value: string, readonly index: number }

const NAMESPACE = '/raft/bench'
/** Long enough that a stall shows as latency, and not as a failure. */
const timeouts = { request: 60_000 }

await tuneIfAsked()

let node: RaftNode
let encryptionKey: string | undefined
let member: Cluster
let client: Client
let endQuietWriter: () => Promise<QuietResult>

const transact = async (pairs: Pair[]): Promise<unknown> => await client.txn({ then: pairs.map(pair => ({ type: 'set', ...pair })) })

const methods = {
  start: async ({ dataDir, port, bootstrap, key }: { dataDir: string, port: number, bootstrap: string[], key: string | undefined }) => {
    encryptionKey = key
    node = await createNode({ dataDir, listen: [`/ip4/127.0.0.1/tcp/${port}`], bootstrap, balanceLeaders: false })
    return { peer: node.peerId.toString(), address: node.addresses()[0].toString() }
  },
  join: async (options: Pick<JoinOptions, 'bootstrap' | 'role' | 'snapshots'>) => {
    member = await node.join(NAMESPACE, { ...options, timeouts, ...keyOption(encryptionKey) })
  },
  close: async () => { await member.close() },
  awaitVoters: async (count: number) => {
    await waitFor(`${count} voters`, () => member.members().filter(({ voter }) => voter).length === count)
  },
  leads: async () => {
    await member.barrier()
    return member.isLeader()
  },
  awaitMark: async ({ value, index }: Mark) => {
    // A read alone proves nothing, because the leader serves it while this member is behind.
    await waitFor(`log entry ${index}`, () => member.stats().appliedIndex >= index)
    const found = await member.getText(MARK_KEY, { consistency: 'stale' })
    if (found !== value) throw new Error(`The member has applied log entry ${index}, but its mark is ${found} instead of ${value}`)
  },
  source: async () => member.stats().snapshotsInstalled > 0 ? 'snapshot' as const : 'log' as const,
  remove: async (peer: string) => { await member.removeServer(peer) },
  backup: async (path: string) => { await writeFile(path, member.backup(), { flush: true }) },

  visit: async ({ peers, key }: { peers: string[], key: string | undefined }) => {
    node = await createNode({ listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: peers })
    client = node.client(NAMESPACE, { peers: peers.map(peer => multiaddr(peer)), timeouts, ...keyOption(key) })
    await client.barrier()
  },
  startQuietWriter: async () => { endQuietWriter = startQuietWriter(async (key, value) => await client.set(key, value)) },
  endQuietWriter: async () => await endQuietWriter(),
  writeValues: async (options: { count: number, valueBytes: number }) => { await writeValues(transact, options) },
  finishOrders: async (count: number) => {
    await writeStock(transact)
    const queue = client.queue('orders')
    const stop = new AbortController()
    let handled = 0
    const consuming = queue.consume(async () => {
      await transact([stockPair(handled++)])
    }, { concurrency: ORDERS_AT_A_TIME, signal: stop.signal })
    const pushing = async (): Promise<void> => {
      await repeat(count, ORDERS_AT_A_TIME, async () => await queue.push(orderValue()))
      await waitFor('the end of all orders', async () => {
        if (handled < count) return false
        const { ready, taken } = await queue.counts()
        return ready + taken === 0
      })
      stop.abort()
    }
    await Promise.all([consuming, pushing()])
    if (handled !== count) throw new Error(`${count} orders were pushed, but the handler was called ${handled} times`)
  },
  writeMark: async (value: string): Promise<Mark> => {
    await client.set(MARK_KEY, value)
    return { value, index: await client.barrier() }
  }
}

export type GrowingMethods = typeof methods

serve(methods)
