/** Three members of `spawnNode` with a key, for the part `round-trips`. This process is the program of all three. */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import { smallValue, timeFollowerCalls } from '../support/distant-load.js'
import { callServer } from './server-cluster.js'
import type { DelayingProxy } from '../../integration/support/delaying-proxy.js'
import type { Cluster } from '../../src/index.js'
import type { CallTimes, FollowerCalls } from '../support/distant-load.js'

const NAMESPACE = '/raft/bench'
const WAIT_MS = 10_000

interface Taken { readonly token: number, readonly items: ReadonlyArray<{ readonly sequence: number }> }

export async function timeFollowerOfRaftmesh (proxy: DelayingProxy, rounds: number): Promise<{ handle: CallTimes, http: CallTimes }> {
  await using stack = new AsyncDisposableStack()
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-bench-round-trips-'))
  stack.defer(async () => { await rm(directory, { recursive: true, force: true }) })
  const firstPort = await findFreePorts()
  const bootstrap: string[] = []
  const nodes = []
  for (const port of [firstPort, firstPort + 1, firstPort + 2]) {
    const [listen, announce] = [port, await proxy.forward(() => port)].map(each => [`/ip4/127.0.0.1/tcp/${each}`])
    const dataDir = join(directory, String(port))
    const node = stack.use(await spawnNode({ dataDir, listen, announce, bootstrap: [...bootstrap], balanceLeaders: false }))
    bootstrap.push(`${announce[0]}/p2p/${node.peerId.toString()}`)
    nodes.push(node)
  }
  const options = { preset: 'global', bootstrap: { mode: 'expect', expect: 3 }, encryptionKey: randomBytes(32).toString('base64') } as const
  const members = await Promise.all(nodes.map(async node => await node.join(NAMESPACE, options)))
  await Promise.all(members.map(async member => { await member.ready() }))
  const follower = members.findIndex(member => !member.isLeader())
  const others = members.filter((_, i) => i !== follower).map(member => async () => await member.set('other', smallValue()))
  const { url } = stack.use(await serveHttp(nodes[follower], { namespaces: [NAMESPACE], port: 0, secret: false }))
  return {
    handle: await timeFollowerCalls(callsOfHandle(members[follower]), others, rounds),
    http: await timeFollowerCalls(callsOverHttp(url), others, rounds)
  }
}

function callsOfHandle (member: Cluster): FollowerCalls {
  const queue = member.queue('bench')
  return {
    write: async () => await member.set('small', smallValue()),
    read: async () => await member.get('small'),
    lockAndRelease: async () => { await (await member.lock('bench')).release() },
    queue: {
      push: async () => await queue.push(smallValue()),
      take: async () => {
        const [item] = await queue.pop({ wait: WAIT_MS })
        return async () => await item.ack()
      }
    }
  }
}

function callsOverHttp (url: string): FollowerCalls {
  const call = async (method: string, path: string, body?: string): Promise<string> =>
    await callServer(new URL(`/v1/${path}`, url).href, { method, body })
  return {
    write: async () => await call('PUT', 'kv/small', 'value'),
    read: async () => await call('GET', 'kv/small'),
    lockAndRelease: async () => {
      const { lease } = JSON.parse(await call('POST', 'locks/bench', '{}')) as { lease: number }
      await call('DELETE', `leases/${lease}`)
    },
    queue: {
      push: async () => await call('POST', 'queues/bench', 'job'),
      take: async () => {
        const { token, items } = JSON.parse(await call('POST', 'queues/bench/take', JSON.stringify({ wait: WAIT_MS }))) as Taken
        return async () => await call('POST', 'queues/bench/ack', JSON.stringify({ token, items: items.map(item => item.sequence) }))
      }
    }
  }
}
