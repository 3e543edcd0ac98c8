/** Measures whether the cost of a step grows faster than the number of events, items or keys that it handles. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createNode } from '../../src/index.js'
import { figure, table } from '../../test/support/table.js'
import { keyOption } from '../support/key-option.js'
import { randomValue } from '../support/random-value.js'
import { secretsFor } from '../support/secrets.js'
import type { Cluster } from '../../src/index.js'
import type { BenchOptions } from '../support/options.js'

interface Cost { readonly units: number, readonly cpuUs: number, readonly heapBytes: number }
export interface BacklogResult { readonly step: string, readonly small: Cost, readonly large: Cost }

/** Returns the number of events, items, keys or calls that it has handled. */
type Step = () => Promise<number>
type Story = (cluster: Cluster, size: number, value: () => Uint8Array) => Record<string, Step>

const BATCH = 100
/** Number of calls of a step whose work should not depend on the size. */
const CALLS = 500
const CONCURRENCY = 64
const LOOK_MS = 100

async function times (count: number, run: (n: number) => Promise<unknown>, concurrency = CONCURRENCY): Promise<number> {
  let next = 0
  await Promise.all(Array.from({ length: concurrency }, async () => { while (next < count) await run(next++) }))
  return count
}

async function inBatches<T> (size: number, make: (n: number) => T, send: (batch: T[]) => Promise<unknown>): Promise<number> {
  return BATCH * await times(size / BATCH, async n => await send(Array.from({ length: BATCH }, (_, i) => make(n * BATCH + i))), 8)
}

const log: Story = (cluster, size, value) => {
  const events = cluster.eventLog('log')
  return {
    append: async () => await times(size, async () => await events.append(value())),
    lastIndex: async () => await times(CALLS, async () => await events.lastIndex()),
    follow: async () => {
      let count = 0
      const last = await events.lastIndex()
      for await (const { index } of events.follow()) {
        count++
        if (index === last) break
      }
      return count
    },
    trim: async () => await events.trim(Number.MAX_SAFE_INTEGER).then(() => size),
    'read after the trim': async () => await times(CALLS, async () => await events.read())
  }
}

const backlog = (optionsOf: (n: number) => { delay?: number, priority?: number }): Story => (cluster, size, value) => {
  const queue = cluster.queue('queue')
  const take = async (limit: number): Promise<number> => (await Promise.all((await queue.pop({ limit })).map(async item => await item.ack()))).length
  return {
    push: async () => await inBatches(size, n => ({ value: value(), ...optionsOf(n) }), async items => await queue.pushMany(items)),
    'push, pop and ack beside it': async () => await times(CALLS, async () => await queue.push(value()).then(async () => await take(1)), 1),
    'counts and peek': async () => await times(CALLS, async () => await Promise.all([queue.counts(), queue.peek({ limit: 10 })])),
    'promote and drain': async () => {
      await queue.promoteAll()
      let taken = 0
      for (let last = BATCH; last > 0; taken += last) last = await take(BATCH)
      return taken
    }
  }
}

const expiry: Story = (cluster, size, value) => {
  const write = async (ttl: () => number): Promise<number> =>
    await inBatches(size, n => ({ type: 'set' as const, key: `key/${n}`, value: value(), ttl: ttl() }), async batch => await cluster.batch(batch))
  let endsAt = 0
  return {
    write: async () => {
      const began = Date.now()
      await write(() => 3_600_000)
      endsAt = Date.now() + 4 * (Date.now() - began) + 1_000
      return size
    },
    'write again, with one end': async () => await write(() => Math.max(1, endsAt - Date.now())),
    'delete at that end': async () => {
      await using watch = await cluster.watch({ prefix: 'key/' })
      if (Date.now() >= endsAt) throw new Error('The keys have expired while they were written: run nothing else on this machine')
      let deleted = 0
      for await (const { type } of watch) if (type === 'delete' && ++deleted === size) break
      return deleted
    },
    'list afterwards': async () => await times(CALLS, async () => await cluster.keys({ prefix: 'key/' }))
  }
}

/** Each story, and the part of `--many-keys` that it takes. */
const STORIES: Record<string, readonly [Story, number]> = {
  log: [log, 1],
  'delayed items': [backlog(n => ({ delay: 3_600_000 + n * 7_919 % 3_600_000 })), 1 / 5],
  'items with priorities': [backlog(n => ({ priority: n * 7_919 % 256 })), 1 / 5],
  'keys that expire': [expiry, 1 / 5]
}

async function costOf (step: Step): Promise<Cost> {
  const [before, running] = [process.cpuUsage(), step()]
  let heapBytes = 0
  do heapBytes = Math.max(heapBytes, process.memoryUsage().heapUsed)
  while (await Promise.race([running, sleep(LOOK_MS)]) === undefined)
  const [units, { user, system }] = [await running, process.cpuUsage(before)]
  return { units, cpuUs: (user + system) / units, heapBytes }
}

export async function measureBacklogs (options: BenchOptions, say: (text: string) => void): Promise<BacklogResult[]> {
  await using secrets = await secretsFor(options)
  const play = async (story: Story, size: number): Promise<Map<string, Cost>> => {
    const dataDir = await mkdtemp(join(tmpdir(), 'raftmesh-bench-'))
    try {
      await using node = await createNode({ dataDir })
      const cluster = await node.join('/raft/bench', { bootstrap: { mode: 'force' }, ...keyOption(secrets?.encryptionKey) })
      await cluster.ready()
      const costs = new Map<string, Cost>()
      for (const [name, step] of Object.entries(story(cluster, size, () => randomValue(options.valueBytes)))) {
        const cost = await costOf(step)
        costs.set(name, cost)
        say(`${name}: ${figure(cost.units)} times ${figure(cost.cpuUs)} µs`)
      }
      return costs
    } finally {
      await rm(dataDir, { recursive: true, force: true })
    }
  }
  const results: BacklogResult[] = []
  for (const [name, [story, part]] of Object.entries(STORIES).filter(([name]) => options.loads.test(name))) {
    const size = BATCH * Math.ceil(options.manyKeys * part / 10 / BATCH)
    say(`${name}: ${figure(size)} and ${figure(10 * size)}`)
    await play(story, size)
    const [small, large] = [await play(story, size), await play(story, 10 * size)]
    for (const [step, cost] of small) results.push({ step: `${name}: ${step}`, small: cost, large: large.get(step) as Cost })
  }
  return results
}

export function backlogsTable (results: readonly BacklogResult[]): string {
  return table(['step', 'units', 'µs at a tenth', 'µs', 'growth', 'most heap, MB'], results.map(({ step, small, large }) =>
    [step, ...[large.units, small.cpuUs, large.cpuUs, large.cpuUs / small.cpuUs, large.heapBytes / 1e6].map(figure)]))
}
