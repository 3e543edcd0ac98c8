/** A raftmesh node in a process of its own that hosts many namespaces. */
import { setImmediate } from 'node:timers/promises'
import v8 from 'node:v8'
import { collectGarbage } from '../../test/support/collect-garbage.js'
import { createNode } from '../../src/index.js'
import { profilerMethods } from '../../test/support/profiler.js'
import { now, release, serve } from '../../test/support/rpc.js'
import { describeErrors, measure, median } from '../support/measure.js'
import { randomValue } from '../support/random-value.js'
import type { ManyMethods } from './many-api.js'
import type { Cluster } from '../../src/index.js'

type RunningNode = Awaited<ReturnType<typeof createNode>>

let running: RunningNode | undefined
const clusters = new Map<string, Cluster>()

function node (): RunningNode {
  if (running === undefined) throw new Error('The node has not been started')
  return running
}

/** Resolves with the number of namespaces for which `isDone` is still false after `timeoutMs`. */
async function untilAll (isDone: (cluster: Cluster) => boolean, timeoutMs: number): Promise<number> {
  const left = new Set([...clusters.values()].filter(cluster => !isDone(cluster)))
  if (left.size === 0) return 0
  await new Promise<void>(resolve => {
    const timer = setTimeout(resolve, timeoutMs)
    for (const cluster of left) {
      const check = (): void => {
        if (!isDone(cluster) || !left.delete(cluster)) return
        cluster.removeEventListener('leader', check)
        if (left.size > 0) return
        clearTimeout(timer)
        resolve()
      }
      cluster.addEventListener('leader', check)
    }
  })
  return left.size
}

const methods: ManyMethods = {
  ...profilerMethods,
  start: async ({ dataDir, bootstrap }) => {
    running = await createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: [...bootstrap] })
    return running.libp2p.getMultiaddrs()[0]?.toString() ?? ''
  },
  join: async ({ namespaces, timeoutMs, ...options }) => {
    const began = performance.now()
    await Promise.all(namespaces.map(async namespace => {
      clusters.set(namespace, await node().raft.join(namespace, { bootstrap: { mode: 'expect', expect: 3 }, ...options }))
    }))
    const missing = await untilAll(cluster => cluster.leader() !== undefined, timeoutMs)
    return { ms: performance.now() - began, missing }
  },
  led: async () => [...clusters.values()].filter(cluster => cluster.isLeader()).length,
  untilLedByAnother: async ({ peer, timeoutMs }) => {
    const isDone = (cluster: Cluster): boolean => cluster.leader() !== undefined && cluster.leader()?.toString() !== peer
    const missing = await untilAll(isDone, timeoutMs)
    if (missing > 0) throw new Error(`${missing} namespaces have no new leader after ${timeoutMs} ms`)
    return now()
  },
  write: async ({ namespaces, concurrency, ms, run = 1 }) => {
    const targets = namespaces.map(namespace => clusters.get(namespace) as Cluster)
    const write = async (n: number): Promise<void> => { await targets[Math.floor(n / run) % targets.length]?.set(`key/${n % 1_000}`, randomValue(256)) }
    const { perSecond, errors } = await measure(write, { concurrency, warmupMs: ms / 2, measureMs: ms })
    const failed = describeErrors(errors)
    if (failed.length > 0) throw new Error(`Writes failed: ${failed.join(', ')}`)
    return perSecond
  },
  wake: async ({ namespaces }) => {
    const latencies: number[][] = [[], [], [], []]
    for (const namespace of namespaces) {
      for (const ofRound of latencies) {
        const began = performance.now()
        await clusters.get(namespace)?.set('key', randomValue(8))
        ofRound.push(performance.now() - began)
      }
    }
    return [median(latencies[0], ms => ms), median(latencies[latencies.length - 1], ms => ms)]
  },
  memory: async () => {
    // Native buffers are released one turn after their owners were collected.
    for (let i = 0; i < 3; i++) {
      collectGarbage()
      await setImmediate()
    }
    const { heapUsed, external } = process.memoryUsage()
    return heapUsed + external
  },
  heapSnapshot: async ({ path }) => { v8.writeHeapSnapshot(path) },
  close: async () => {
    await running?.[Symbol.asyncDispose]()
    release()
  }
}

serve({ ...methods })
