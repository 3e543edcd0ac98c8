/**
 * A raftmesh node in a process of its own. The parent process controls it through the methods in node-api.ts.
 */
import { setImmediate, setTimeout as pause } from 'node:timers/promises'
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import { collectGarbage } from './collect-garbage.js'
import { createNode } from 'raftmesh'
import { profilerMethods } from './profiler.js'
import { emit, release, serve } from './rpc.js'
import type { NodeEvents, NodeMethods, RemoteMember } from './node-api.js'
import type { Method } from './rpc.js'
import type { Cluster, ClusterState } from 'raftmesh'

type RunningNode = Awaited<ReturnType<typeof createNode>>

let running: RunningNode | undefined
const clusters = new Map<string, Cluster>()

export function node (): RunningNode {
  if (running === undefined) throw new Error('The node has not been started')
  return running
}

export function cluster (namespace: string): Cluster {
  const found = clusters.get(namespace)
  if (found === undefined) throw new Error(`This node has not joined ${namespace}`)
  return found
}

function tell<K extends keyof NodeEvents> (event: K, detail: NodeEvents[K]): void { emit(event, detail) }

const within = (timeoutMs: number | undefined): { signal?: AbortSignal } =>
  timeoutMs === undefined ? {} : { signal: AbortSignal.timeout(timeoutMs) }

function watch (joined: Cluster): void {
  const { namespace } = joined
  joined.addEventListener('formation', ({ detail }) => { tell('formation', { namespace, ...detail }) })
  joined.addEventListener('leader', ({ detail }) => { tell('leader', { namespace, leader: detail.leader?.toString(), term: detail.term }) })
  joined.addEventListener('state', ({ detail }) => { tell('state', { namespace, ...detail }) })
  joined.addEventListener('failed', ({ detail }) => { tell('failed', { namespace, message: detail.message }) })
  joined.addEventListener('members', ({ detail }) => {
    const voters = detail.members.filter(member => member.voter).length
    tell('members', { namespace, voters, learners: detail.members.length - voters, index: detail.index })
  })
}

function membersOf (joined: Cluster): RemoteMember[] {
  return joined.members().map(({ peer, incarnation, voter, leader, self }) => ({ peer: peer.toString(), incarnation, voter, leader, self }))
}

/** Resolves with the first result of `look` that is not undefined. Calls it now and after each event of these kinds. */
async function until<T> (
  joined: Cluster, kinds: ReadonlyArray<'members' | 'state' | 'leader'>, look: () => T | undefined, what: string, timeoutMs = 30_000
): Promise<T> {
  const first = look()
  if (first !== undefined) return first
  return await new Promise((resolve, reject) => {
    const check = (): void => {
      const found = look()
      if (found !== undefined) { finish(); resolve(found) }
    }
    const timer = setTimeout(() => {
      finish()
      const members = JSON.stringify(membersOf(joined))
      reject(new Error(`${what}: not seen within ${timeoutMs} ms; state ${joined.state()}, members ${members}`))
    }, timeoutMs)
    const finish = (): void => {
      clearTimeout(timer)
      for (const kind of kinds) joined.removeEventListener(kind, check)
    }
    for (const kind of kinds) joined.addEventListener(kind, check)
  })
}

/** Resources of the channel to the parent process, and of the standard output. */
const OF_PARENT: ReadonlySet<string> = new Set(['PipeWrap', 'TTYWrap'])

const decoder = new TextDecoder()
const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : decoder.decode(value)

const methods: NodeMethods = {
  ...profilerMethods,
  start: async config => {
    const privateKey = config.privateKey === undefined ? undefined : privateKeyFromProtobuf(config.privateKey)
    const { dataDir, listen, bootstrap, limits, name } = config
    const options = { dataDir, listen: [...listen], bootstrap: [...bootstrap], privateKey, limits, name }
    // Imported late, because the benchmark's baseline may be a release without it.
    if (process.env.SPAWN_NODES === '1') running = await (await import('raftmesh/spawn')).spawnNode(options) as unknown as RunningNode
    else {
      running = await createNode(options)
      running.libp2p.addEventListener('peer:connect', ({ detail }) => { tell('peer:connect', { peer: detail.toString() }) })
      running.libp2p.addEventListener('peer:disconnect', ({ detail }) => { tell('peer:disconnect', { peer: detail.toString() }) })
    }
    // Tests ask a failed node for its state, so the process has to live on.
    running.addEventListener('failed', () => {})
    return { peer: running.peerId.toString(), addresses: running.addresses().map(address => address.toString()) }
  },
  join: async ({ namespace, options }) => {
    const joined = await node().raft.join(namespace, options)
    clusters.set(namespace, joined)
    watch(joined)
  },
  leave: async ({ namespace }) => {
    await cluster(namespace).close()
    clusters.delete(namespace)
  },
  connectedPeers: async () => node().libp2p.getPeers().map(peer => peer.toString()),
  namespaces: async () => node().raft.namespaces(),

  set: async ({ namespace, key, value, forward, timeoutMs }) => await cluster(namespace).set(key, value, { forward, ...within(timeoutMs) }),
  get: async ({ namespace, key, consistency, timeoutMs }) => text(await cluster(namespace).get(key, { consistency, ...within(timeoutMs) })),
  delete: async ({ namespace, key }) => await cluster(namespace).delete(key),
  keys: async ({ namespace, ...options }) => await cluster(namespace).keys(options),
  batch: async ({ namespace, operations }) => await cluster(namespace).batch(operations),
  barrier: async ({ namespace, timeoutMs }) => await cluster(namespace).barrier(within(timeoutMs)),
  lock: async ({ namespace, name, wait }) => { await (await cluster(namespace).lock(name, { wait })).release() },
  dump: async ({ namespace, prefix }) => {
    const joined = cluster(namespace)
    const keys = await joined.keys({ prefix, consistency: 'stale' })
    const values = await Promise.all(keys.map(async key => text(await joined.get(key, { consistency: 'stale' })) ?? ''))
    return keys.map((key, i) => [key, values[i] ?? ''])
  },

  waitForLeader: async ({ namespace, timeoutMs }) => (await cluster(namespace).waitForLeader(within(timeoutMs))).toString(),
  waitForMembers: async ({ namespace, voters, learners, timeoutMs }) => {
    const joined = cluster(namespace)
    const look = (): RemoteMember[] | undefined => {
      const members = membersOf(joined)
      const seen = members.filter(member => member.voter).length
      return seen === voters && (learners === undefined || members.length - seen === learners) ? members : undefined
    }
    const what = `${voters} voters${learners === undefined ? '' : ` and ${learners} learners`} in ${namespace}`
    return await until(joined, ['members', 'state', 'leader'], look, what, timeoutMs)
  },
  waitForState: async ({ namespace, states, timeoutMs }) => {
    const joined = cluster(namespace)
    const look = (): ClusterState | undefined => states.find(state => state === joined.state())
    return await until(joined, ['state', 'leader'], look, `state ${states.join(' or ')} in ${namespace}`, timeoutMs)
  },
  isLeader: async ({ namespace }) => cluster(namespace).isLeader(),
  members: async ({ namespace }) => membersOf(cluster(namespace)),
  stats: async ({ namespace }) => cluster(namespace).stats(),
  nodeStats: async () => node().raft.stats(),
  memory: async () => {
    // Native buffers are released one turn after their owners were collected.
    for (let i = 0; i < 3; i++) {
      collectGarbage()
      await setImmediate()
    }
    const { heapUsed, external } = process.memoryUsage()
    return heapUsed + external
  },
  removeServer: async ({ namespace, peer, force }) => { await cluster(namespace).removeServer(peer, { force }) },
  addLearner: async ({ namespace, peer, incarnation }) => { await cluster(namespace).addLearner(peer, incarnation) },
  addVoter: async ({ namespace, peer, incarnation }) => { await cluster(namespace).addVoter(peer, incarnation) },
  joinVoter: async ({ namespace }) => { await cluster(namespace).joinVoter() },
  ready: async ({ namespace, timeoutMs }) => { await cluster(namespace).ready({ timeout: timeoutMs }) },
  leaveGroup: async ({ namespace }) => {
    await cluster(namespace).leave()
    clusters.delete(namespace)
  },
  setRole: async ({ namespace, peer, role, prefix }) => { await cluster(namespace).setRole(peer, role, prefix === undefined ? {} : { prefix }) },
  transferLeadership: async ({ namespace, to }) => { await cluster(namespace).transferLeadership(to) },

  stopForGood: async () => {
    await running?.stop({ leave: true })
    running = undefined
    release()
  },
  close: async () => {
    await running?.[Symbol.asyncDispose]()
    running = undefined
    clusters.clear()
    await untilNothingKeepsAlive()
  }
}

/** How long a closed node may keep its process alive. Longer is a bug. */
const RELEASE_MS = 15_000

/** Waits until nothing would keep this process alive except its parent. */
async function untilNothingKeepsAlive (): Promise<void> {
  const startedAt = performance.now()
  for (;;) {
    const left = process.getActiveResourcesInfo().filter(resource => !OF_PARENT.has(resource))
    if (left.length === 0) return
    if (performance.now() - startedAt > RELEASE_MS) {
      throw new Error(`The node was closed, but this would keep its process alive: ${left.join(', ')}`)
    }
    await pause(10, undefined, { ref: false })
  }
}

/** The methods that the parent can call. A program that imports this one can add its own. */
export const served: Record<string, Method> = { ...methods }
serve(served)
