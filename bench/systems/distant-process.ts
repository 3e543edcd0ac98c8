/** A member or a client for the part `distance`. */
import { setTimeout as pause } from 'node:timers/promises'
import { multiaddr } from '@multiformats/multiaddr'
import { createNode } from '../../src/index.js'
import { serve } from '../../test/support/rpc.js'
import { fill, smallValue, timeCalls, writeLargeValues } from '../support/distant-load.js'
import type { Client, Cluster, RaftNode } from '../../src/index.js'

const NAMESPACE = '/raft/bench'

let node: RaftNode
let member: Cluster
let handle: Cluster | Client

const put = async (key: string, value: Uint8Array): Promise<unknown> => await handle.set(key, value)

const methods = {
  /** Returns the node's address at the proxy. */
  join: async ({ dataDir, port, proxyPort, bootstrap }: { dataDir: string, port: number, proxyPort: number, bootstrap: string[] }) => {
    const [listen, announce] = [port, proxyPort].map(each => [`/ip4/127.0.0.1/tcp/${each}`])
    node = await createNode({ dataDir, listen, announce, bootstrap, balanceLeaders: false })
    handle = member = await node.join(NAMESPACE, {
      preset: 'global', bootstrap: { mode: 'expect', expect: 3 }, snapshots: { trailing: 1 }, history: { revisions: 1 }
    })
    return `${announce[0]}/p2p/${node.peerId.toString()}`
  },
  visit: async (peers: string[]) => {
    node = await createNode({ bootstrap: peers })
    // Not the preset, which a baseline may not know for clients.
    handle = node.client(NAMESPACE, { peers: peers.map(peer => multiaddr(peer)), timeouts: { request: 30_000 } })
  },
  leads: async () => {
    await member.barrier()
    return member.isLeader()
  },
  timeCalls: async (rounds: number) => {
    const queue = handle.queue('bench')
    return await timeCalls(rounds, async time => {
      await time('write', async () => await handle.set('small', smallValue()))
      await time('read', async () => await handle.get('small'))
      const lock = await time('lock', async () => await handle.lock('bench'))
      await time('release', async () => { await lock.release() })
      await time('push', async () => await queue.push(smallValue()))
      const [item] = await time('take', async () => await queue.pop())
      await item.ack()
    })
  },
  writeLargeValues: async (options: { warmupMs: number, ms: number }) => await writeLargeValues(put, options),
  /** Returns the log index of the last write. */
  fill: async (options: { count: number, mark: string }) => {
    await fill(put, options)
    return member.stats().appliedIndex
  },
  /** A backup begins with a snapshot, after which the log is deleted. */
  dropLog: async () => {
    const backup = member.backup()[Symbol.asyncIterator]()
    await backup.next()
    await backup.return?.()
  },
  catchUp: async (index: number) => {
    // Not by a read, which the leader would serve meanwhile.
    while (member.stats().appliedIndex < index) await pause(20)
    return node.raft.stats().links.snapshotsIn > 0 ? 'snapshot' as const : 'log' as const
  }
}

export type DistantMethods = typeof methods

serve(methods)
