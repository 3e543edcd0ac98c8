/** An application with a member of raftmesh, or with a client of raftmesh, etcd or Redis. Its own work takes no CPU time, so cores do not matter. */
import { execFileSync } from 'node:child_process'
import { closeSync, openSync, writeSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate, setTimeout as pause } from 'node:timers/promises'
import { emit, now, serve } from '../../test/support/rpc.js'
import { randomText } from '../support/random-value.js'
import { startStore, VALUE_BYTES } from './hosted-stores.js'
import type { Keys, Push, Store, StoreOptions } from './hosted-stores.js'

/** The application blocks for `blockMs` and is free for `freeMs`, or keeps `tasks` of 100 ms in libuv's pool. */
export interface Work { readonly blockMs?: number, readonly freeMs?: number, readonly tasks?: number }
export interface Quiet { readonly latencies: number[], readonly failed: number }

const TASK_MS = 100
const THREADS = 4

let store: Store
let release: () => Promise<boolean>
let push: Push

function keys (): Keys {
  if (store.keys === undefined) throw new Error('This system has no keys or locks')
  return store.keys
}

/** Returns how long a call takes, in ms. */
async function time (call: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await call()
  return performance.now() - began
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
  start: async (options: StoreOptions) => {
    store = await startStore(options)
    return { address: store.address, childPid: store.childPid }
  },
  join: async () => { await store.join?.() },
  lock: async () => { release = await keys().hold() },
  /** Resolves with whether the lock was lost. */
  release: async () => await release(),
  elections: async () => store.elections?.() ?? 0,

  timeWrite: async (key: string) => await time(async () => await keys().set(key)),
  timeRead: async (key: string) => await time(async () => { if (!await keys().get(key)) throw new Error('A key that was written is missing') }),
  timeLock: async (name: string) => await time(async () => { await keys().lockAndRelease(name) }),

  /** The worker emits `done` with the id of each job whose acknowledgement is confirmed. */
  startWorker: async () => {
    if (store.openQueue === undefined) throw new Error('This system has no queues')
    push = await store.openQueue({
      onDone: value => { emit('done', Number.parseInt(value, 10)) },
      onError: error => { emit('workerError', String(error)) }
    })
  },

  /** Resolves with the time at which the push began, which can be compared with that of an event. */
  push: async (id: number) => {
    // BullMQ stores JSON, so all systems get text.
    const value = `${id} ${randomText(VALUE_BYTES)}`.slice(0, VALUE_BYTES)
    const began = now()
    await push(value)
    return began
  },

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
      writes.push(methods.timeWrite('quiet').catch(() => undefined))
    }
    const latencies = (await Promise.all(writes)).filter(latency => latency !== undefined).sort((a, b) => a - b)
    return { latencies, failed: writes.length - latencies.length }
  },

  /** Resolves with the writes per second. */
  rate: async ({ concurrency, ms }: { concurrency: number, ms: number }) => {
    const began = performance.now()
    let done = 0
    await Promise.all(Array.from({ length: concurrency }, async () => {
      for (; performance.now() < began + ms; done++) await keys().set(`key/${done % 10_000}`)
    }))
    return done / (performance.now() - began) * 1_000
  }
}

export type HostedMethods = typeof methods

serve(methods)
