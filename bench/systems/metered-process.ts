/** A member that makes single calls, and reports the work of its process. */
import { createHook } from 'node:async_hooks'
import { existsSync, readFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { setFlagsFromString } from 'node:v8'
import { serve } from '../../test/support/rpc.js'
import { randomValue } from '../support/random-value.js'
import { keyOption } from '../support/key-option.js'
import type { Cluster, Lock, RaftNode } from '../../src/index.js'

export type Call = 'write' | 'read' | 'lock' | 'job'
/** Totals since the start of the process. */
export type Work = Record<'functions' | 'ownFunctions' | 'messages' | 'systemCalls' | 'timers' | 'promises' | 'cpuMs', number>

const VALUE_BYTES = 256
const IO = '/proc/self/io'

const counts = { functions: 0, ownFunctions: 0, timers: 0, promises: 0 }
const resources = createHook({
  init: (_id, type) => {
    if (type === 'PROMISE') counts.promises++
    else if (type === 'Timeout' || type === 'Immediate') counts.timers++
  }
})
let coverage: Session | undefined
let node: RaftNode
let cluster: Cluster
let changes: AsyncIterator<unknown> | undefined
let held: Lock
let onJob: (() => void) | undefined

const calls: Record<Call, () => Promise<unknown>> = {
  write: async () => await cluster.set('key', randomValue(VALUE_BYTES)),
  read: async () => await cluster.get('key'),
  lock: async () => { await (await cluster.lock('lock')).release() },
  job: async () => {
    const queue = cluster.queue('jobs')
    if (onJob === undefined) void queue.consume(() => { onJob?.() })
    await Promise.all([new Promise<void>(resolve => { onJob = resolve }), queue.push(randomValue(VALUE_BYTES))])
  }
}

/** Returns the number of reads and writes, of files and sockets. Only Linux tells it. */
function systemCalls (): number {
  if (!existsSync(IO)) return NaN
  return [...readFileSync(IO, 'utf8').matchAll(/sysc[rw]: (\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0)
}

const methods = {
  /** `countsFunctions` slows the process down, because optimized code would not be counted. */
  start: async ({ dataDir, bootstrap, countsFunctions }: { dataDir: string, bootstrap: string[], countsFunctions: boolean }) => {
    if (countsFunctions) {
      setFlagsFromString('--no-opt')
      coverage = new Session()
      coverage.connect()
      await coverage.post('Profiler.enable')
      await coverage.post('Profiler.startPreciseCoverage', { callCount: true })
    }
    node = await (await import('../../src/index.js')).createNode({ dataDir, bootstrap })
    return String(node.addresses()[0])
  },
  /** Resolves with whether this member leads. The preset has few heartbeats, which would count as the work of calls. */
  join: async (encryptionKey: string | undefined) => {
    cluster = await node.join('/raft/calls', { preset: 'global', bootstrap: { mode: 'expect', expect: 3 }, ...keyOption(encryptionKey) })
    await cluster.ready()
    return cluster.isLeader()
  },
  run: async ({ call, times }: { call: Call, times: number }) => { for (let done = 0; done < times; done++) await calls[call]() },
  watch: async () => { changes ??= (await cluster.watch({ key: 'key' }))[Symbol.asyncIterator]() },
  /** Resolves when the watch has heard of the next write. */
  hear: async () => { await (changes as AsyncIterator<unknown>).next() },
  hold: async () => { held = await cluster.lock('lock') },
  release: async () => { await held.release() },
  /** The hook runs functions of its own, so those are counted without it. */
  countResources: async (isOn: boolean) => { resources[isOn ? 'enable' : 'disable']() },
  work: async (): Promise<Work> => {
    for (const { url, functions } of (await coverage?.post('Profiler.takePreciseCoverage'))?.result ?? []) {
      const called = functions.reduce((sum, { ranges }) => sum + ranges[0].count, 0)
      if (url !== import.meta.url) counts.functions += called
      if (url.includes('/dist/src/') && !url.includes('/node_modules/')) counts.ownFunctions += called
    }
    const { user, system } = process.cpuUsage()
    return { ...counts, messages: node.raft.stats().links.messagesOut, systemCalls: systemCalls(), cpuMs: (user + system) / 1_000 }
  }
}

export type MeteredMethods = typeof methods

serve(methods)
