/** An application with a member of raftmesh, or with a client of raftmesh or etcd. Its own work takes no CPU time, so cores do not matter. */
import { execFileSync } from 'node:child_process'
import { closeSync, openSync, writeSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate, setTimeout as pause } from 'node:timers/promises'
import { serve } from '../../test/support/rpc.js'
import { randomValue } from '../support/random-value.js'
import type { Cluster } from '../../src/index.js'

export type Kind = 'createNode' | 'spawnNode' | 'etcd'
/** The application blocks for `blockMs` and is free for `freeMs`, or keeps `tasks` of 100 ms in libuv's pool. */
export interface Work { readonly blockMs?: number, readonly freeMs?: number, readonly tasks?: number }
export interface Quiet { readonly latencies: number[], readonly failed: number }

/** `cert` is the certificate of etcd, if it uses TLS. */
interface StartOptions { kind: Kind, dataDir?: string, peers: string[], encryptionKey?: string, cert?: string }

interface Store {
  readonly set: (key: string) => Promise<unknown>
  /** Resolves with a function that releases the lock, and returns whether it was lost. */
  readonly lock: () => Promise<() => Promise<boolean>>
}

const NAMESPACE = '/raft/hosted'
const VALUE_BYTES = 256
const TASK_MS = 100
const THREADS = 4

let store: Store
let release: () => Promise<boolean>
let cluster: Cluster | undefined
let joinGroup: (() => Promise<void>) | undefined

async function startRaftmesh ({ kind, dataDir, peers: bootstrap, encryptionKey }: StartOptions): Promise<{ address: string, pids: number[] }> {
  const start = kind === 'spawnNode' ? (await import('../../src/spawn/index.js')).spawnNode : (await import('../../src/index.js')).createNode
  const node = await start({ dataDir, bootstrap })
  joinGroup = async () => {
    if (dataDir !== undefined) cluster = await node.join(NAMESPACE, { bootstrap: { mode: 'expect', expect: 3 }, encryptionKey })
    const handle = cluster ?? node.client(NAMESPACE, { encryptionKey })
    await handle.ready()
    store = {
      set: async key => await handle.set(key, randomValue(VALUE_BYTES)),
      lock: async () => {
        const lock = await handle.lock('held')
        return async () => lock.signal.aborted || await lock.release().then(() => false, () => true)
      }
    }
  }
  return { address: String(node.addresses().at(0)), pids: 'pid' in node ? [process.pid, node.pid] : [process.pid] }
}

async function startEtcd ({ peers: hosts, cert }: StartOptions): Promise<{ address: string, pids: number[] }> {
  // The name of a TLS server must not be an IP address.
  const tls = cert === undefined ? {} : { credentials: { rootCertificate: Buffer.from(cert) }, grpcOptions: { 'grpc.ssl_target_name_override': 'localhost' } }
  const client = new (await import('etcd3')).Etcd3({ hosts, ...tls })
  store = {
    set: async key => await client.put(key).value(Buffer.from(randomValue(VALUE_BYTES))).exec(),
    lock: async () => {
      const lease = client.lease(10)
      await lease.put('held').value('').exec()
      return async () => lease.revoked() || await lease.revoke().then(() => false)
    }
  }
  return { address: '', pids: [process.pid] }
}

/** Keeps tasks in libuv's pool that wait for a byte from a named pipe. Each byte ends one of them. */
async function fillPool (directory: string, tasks: number, endsAt: number): Promise<void> {
  const path = join(directory, `pipe-${process.pid}-${Math.round(endsAt)}`)
  execFileSync('mkfifo', [path])
  await using pipe = await open(path, 'r+')
  const writer = openSync(path, 'w')
  const feeder = setInterval(() => { writeSync(writer, Buffer.alloc(performance.now() < endsAt ? THREADS : tasks)) }, TASK_MS)
  await Promise.all(Array.from({ length: tasks }, async () => { while (performance.now() < endsAt) await pipe.read(Buffer.alloc(1), 0, 1) }))
  clearInterval(feeder)
  closeSync(writer)
}

const methods = {
  start: async (options: StartOptions) => options.kind === 'etcd' ? await startEtcd(options) : await startRaftmesh(options),
  join: async () => { await joinGroup?.() },
  lock: async () => { release = await store.lock() },
  /** Resolves with whether the lock was lost. */
  release: async () => await release(),
  elections: async () => cluster?.stats().elections ?? 0,

  work: async ({ blockMs, freeMs, tasks, ms, directory }: Work & { ms: number, directory: string }) => {
    const endsAt = performance.now() + ms
    if (tasks !== undefined) await fillPool(directory, tasks, endsAt)
    while (blockMs !== undefined && performance.now() < endsAt) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockMs * (0.75 + Math.random() / 2))
      await (freeMs === undefined ? setImmediate() : pause(freeMs))
    }
  },

  /** Begins `perSecond` writes in each second, whether the earlier ones have ended or not. */
  quiet: async ({ perSecond, ms }: { perSecond: number, ms: number }): Promise<Quiet> => {
    const writes: Array<Promise<number | undefined>> = []
    for (const endsAt = performance.now() + ms; performance.now() < endsAt; await pause(1_000 / perSecond)) {
      const began = performance.now()
      writes.push(store.set('quiet').then(() => performance.now() - began, () => undefined))
    }
    const latencies = (await Promise.all(writes)).filter(latency => latency !== undefined).sort((a, b) => a - b)
    return { latencies, failed: writes.length - latencies.length }
  },

  /** Resolves with the writes per second. */
  rate: async ({ concurrency, ms }: { concurrency: number, ms: number }) => {
    const began = performance.now()
    let done = 0
    await Promise.all(Array.from({ length: concurrency }, async () => {
      for (; performance.now() < began + ms; done++) await store.set(`key/${done % 10_000}`)
    }))
    return done / (performance.now() - began) * 1_000
  }
}

export type HostedMethods = typeof methods

serve(methods)
