/** The rows of the matrix: what the neighbours of a bystander can do or suffer. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { CLIENT, namespaceOf, times } from './application.js'
import type { Application, NodeKind } from './application.js'
import type { BatchOperation, JoinOptions, KeyValue, StateMachine } from '../../../src/index.js'

/** All four applications run a step at the same time. The next step begins when all have finished. */
type Step = (app: Application, size: number) => Promise<unknown>

export interface Row {
  /** `N` stands for the size. */
  readonly title: string
  /** The small and the full size. */
  readonly sizes: readonly [number, number]
  /** Steps before the measurement. */
  readonly prepare?: readonly Step[]
  readonly event: readonly Step[]
  /** All nodes stop before the event, and start again. */
  readonly restarts?: boolean
  /** The only kind of node that can do this. */
  readonly kind?: NodeKind
}

const MIB = 1 << 20
/** Most operations of a batch, keys of a lease, and rows of a page. */
const MOST = 10_000
const PAGE = 1_000

const on = (indexes: readonly number[], step: Step): Step => async (app, size) => indexes.includes(app.settings.index) && await step(app, size)
const members = (step: Step): Step => on([0, 1, 2], step)
/** The first member and the client also have a bystander. */
const first = (step: Step): Step => on([0], step)
const client = (step: Step): Step => on([CLIENT], step)

const keyOf = (n: number): string => `k/${String(n).padStart(7, '0')}`
const sets = (count: number, from = 0, bytes = 64): Array<BatchOperation & { type: 'set' }> => {
  const values = randomBytes(count * bytes)
  return times(count, n => ({ type: 'set', key: keyOf(from + n), value: values.subarray(n * bytes, (n + 1) * bytes) }))
}

async function fill (handle: KeyValue, count: number, more: { lease?: number, ttl?: number } = {}, from = 0): Promise<void> {
  for (let done = 0; done < count; done += PAGE) {
    await handle.batch(sets(Math.min(PAGE, count - done), from + done, 256).map(set => ({ ...set, ...more })))
  }
}

/** Makes `count` long calls, three at a time. All at once would outlast the timeout of a request, also without a bystander. */
async function inTurns<T> (count: number, call: (n: number) => Promise<T>): Promise<T[]> {
  // Without `TaskLimit`, because the benchmark runs this file with the library of another version.
  const results: T[] = []
  let next = 0
  await Promise.all(times(3, async () => { for (let n = next++; n < count; n = next++) results[n] = await call(n) }))
  return results
}

async function drain (source: AsyncIterable<unknown>): Promise<void> {
  const iterator = source[Symbol.asyncIterator]()
  while ((await iterator.next()).done !== true);
}

async function until (isDone: () => Promise<boolean> | boolean): Promise<void> {
  while (!await isDone()) await pause(100)
}

/** Founds one neighbour. It gets the same leader as the bystander, so that both share the most. */
const one = (options?: () => JoinOptions): Step => members(async app => {
  await app.join(1, options?.())
  if (app.settings.index === 0) await app.lead(app.clusters[0])
})
const many = members(async (app, size) => { await app.join(size) })
const filled = [one(), first(async (app, size) => { await fill(app.handle, size) })]
const smallRows = [one(), first(async app => await app.handle.batch(sets(MOST)))]
const largeValue = [one(), first(async app => await app.handle.set('large', randomBytes(MIB - 100)))]
const pool = members(async app => await app.pool())

/** Keeps `size` calls in flight. */
const flood = (call: (handle: Application['handle'], n: number) => Promise<unknown>): Step => async (app, size) => {
  await app.flood(size, async n => await call(app.handle, n))
}
const scans = flood(async handle => await handle.scan({ prefix: 'k/', limit: MOST }))
const largeReads = flood(async handle => await handle.get('large'))
const smallWrites = flood(async (handle, n) => await handle.set(keyOf(n % MOST), 'value'))
const largeWrites: Step = async (app, size) => {
  const value = randomBytes(MIB)
  await app.flood(size, async n => await app.handle.set(keyOf(n % size), value))
}

const openTenants = first(async (app, size) => {
  const tenants = await app.pool()
  await Promise.all(times(16, async lane => {
    for (let n = lane; n < size; n += 16) await (await tenants.open(`t${n}`)).set('key', 'value')
  }))
})

function counter (): StateMachine {
  let count = 0
  return {
    apply: commands => commands.map(() => Buffer.from(String(++count))),
    snapshot: async function * () { yield Buffer.from(String(count)) },
    restore: async source => { for await (const bytes of source) count = Number(Buffer.from(bytes).toString()) }
  }
}

export const ROWS: Readonly<Record<string, Row>> = {
  nothing: { title: 'nothing', sizes: [1, 1], event: [first(async app => { await pause(1_000 * app.settings.seconds) })] },

  foundings: { title: 'N are founded', sizes: [100, 300], event: [many] },
  'late-founder': {
    title: 'N are founded, and one founder is 30 ms late for each',
    sizes: [150, 1_000],
    event: [members(async (app, size) => {
      if (app.settings.index === 2) await pause(30 * size)
      await app.join(size)
    })]
  },
  'gateway-foundings': {
    title: 'N are founded while the gateway serves them',
    sizes: [100, 300],
    prepare: [members(async (app, size) => await app.node.serveHttp({ secret: false, port: 0, namespaces: times(size, namespaceOf) }))],
    event: [many]
  },
  restart: {
    title: 'all nodes restart with N',
    sizes: [100, 1_000],
    prepare: [many, first(async app => { for (const cluster of app.clusters) await cluster.batch(sets(20)) })],
    restarts: true,
    event: [many]
  },
  closing: {
    title: 'N are closed, and their data is dropped',
    sizes: [100, 1_000],
    prepare: [many],
    event: [
      members(async app => await Promise.all(app.clusters.map(async cluster => { await cluster.close() }))),
      members(async (app, size) => await Promise.all(times(size, async n => { await app.node.raft.dropData(namespaceOf(n)) })))
    ]
  },
  destroying: {
    title: 'N are destroyed',
    sizes: [100, 300],
    prepare: [many],
    event: [first(async app => await Promise.all(app.clusters.map(async cluster => { await cluster.destroy() })))]
  },
  handovers: {
    title: 'N hand over their leadership',
    sizes: [100, 1_000],
    prepare: [many],
    event: [first(async app => await Promise.all(app.clusters.map(async cluster => { await cluster.transferLeadership() })))]
  },
  leaving: {
    title: 'a member leaves N',
    sizes: [100, 1_000],
    prepare: [many],
    event: [on([2], async app => await Promise.all(app.clusters.map(async cluster => { await cluster.leave() })))]
  },
  merges: {
    title: 'N are founded twice, and merge',
    sizes: [20, 100],
    event: [on([0, 1], async (app, size) => {
      await app.join(size, { bootstrap: { mode: 'force' }, onSplit: 'last-writer' })
      await until(() => app.clusters.every(cluster => cluster.members().length === 2))
    })]
  },

  scans: { title: 'N scans of 10,000 rows at a time', sizes: [16, 16], prepare: smallRows, event: [first(scans)] },
  'push-many': {
    title: 'pushMany of N, in a loop',
    sizes: [MOST, MOST],
    prepare: [one()],
    event: [first(async (app, size) => {
      const items = times(size, () => ({ value: 'job' }))
      await app.flood(1, async () => await app.handle.queue('q').pushMany(items))
    })]
  },
  'large-writes': { title: 'N writes of 1 MiB at a time', sizes: [8, 32], prepare: [one()], event: [first(largeWrites)] },
  'large-reads': { title: 'N reads of 1 MiB at a time', sizes: [32, 128], prepare: largeValue, event: [first(largeReads)] },
  'small-writes': { title: 'N small writes at a time', sizes: [1_000, 1_000], prepare: [one()], event: [first(smallWrites)] },
  'client-scans': { title: 'a client: N scans of 10,000 rows at a time', sizes: [16, 16], prepare: smallRows, event: [client(scans)] },
  'client-large-writes': { title: 'a client: N writes of 1 MiB at a time', sizes: [8, 32], prepare: [one()], event: [client(largeWrites)] },
  'client-large-reads': { title: 'a client: N reads of 1 MiB at a time', sizes: [32, 128], prepare: largeValue, event: [client(largeReads)] },
  'client-small-writes': { title: 'a client: N small writes at a time', sizes: [1_000, 10_000], prepare: [one()], event: [client(smallWrites)] },
  'busy-neighbours': {
    title: 'N each get batches of 1,000 from all members',
    sizes: [8, 8],
    prepare: [many],
    event: [members(async app => {
      const batch = sets(PAGE)
      await Promise.all(app.clusters.map(async cluster => { await app.flood(1, async () => await cluster.batch(batch)) }))
    })]
  },
  transactions: {
    title: 'transactions with N comparisons and writes, in a loop',
    sizes: [MOST, MOST],
    prepare: [one()],
    event: [first(async (app, size) => {
      const txn = { compare: times(size, n => ({ key: keyOf(n), lease: 0 })), then: sets(size) }
      await app.flood(1, async () => await app.handle.txn(txn))
    })]
  },
  'large-results': {
    title: 'N transactions at a time that read 1 MiB',
    sizes: [4, 16],
    prepare: largeValue,
    event: [client(flood(async handle => await handle.txn({ then: [{ type: 'get', key: 'large' }, { type: 'increment', key: 'n' }] })))]
  },
  http: {
    title: 'N scans of 1,000 rows at a time, through the gateway',
    sizes: [16, 64],
    prepare: smallRows,
    event: [first(async (app, size) => {
      await using server = await app.node.serveHttp({ secret: false, port: 0, namespaces: [namespaceOf(0)] })
      await app.flood(size, async () => {
        const response = await fetch(`${server.url}/v1/kv?ns=${namespaceOf(0)}&prefix=k/&limit=${PAGE}&values=true`)
        await response.arrayBuffer()
        if (!response.ok) throw Object.assign(new Error(), { name: `status ${response.status}` })
      })
    })]
  },
  'own-machine': {
    title: 'N commands at a time for a state machine of your own',
    sizes: [1_000, 10_000],
    kind: 'createNode',
    prepare: [one(() => ({ machine: counter() }))],
    event: [first(flood(async handle => await handle.apply(new Uint8Array(64))))]
  },

  'delete-range': {
    title: 'N keys are deleted, and their history is compacted',
    sizes: [30_000, 300_000],
    prepare: filled,
    event: [first(async ({ handle }, size) => {
      const deletions = await inTurns(Math.ceil(size / MOST), async () => await handle.deleteRange({ prefix: 'k/', limit: MOST }))
      await handle.compact(Math.max(...deletions.map(({ revision }) => revision)))
    })]
  },
  revocations: {
    title: 'N leases with 10,000 keys each are revoked',
    sizes: [3, 10],
    prepare: [one(), first(async ({ handle }, size) => {
      for (let n = 0; n < size; n++) await fill(handle, MOST, { lease: (await handle.lease()).id }, n * MOST)
    })],
    event: [first(async ({ handle: { leases } }) => {
      const all = await leases.list()
      await inTurns(all.length, async n => { await leases.revoke(all[n].id) })
    })]
  },
  ttls: {
    title: 'N keys are written with a ttl, and expire',
    sizes: [20_000, 100_000],
    prepare: [one()],
    event: [first(async ({ handle }, size) => {
      await fill(handle, size, { ttl: 2_000 })
      await until(async () => (await handle.keys({ limit: 1 })).length === 0)
    })]
  },
  leases: {
    title: 'N leases are granted, and expire',
    sizes: [3_000, 20_000],
    prepare: [one()],
    event: [first(async ({ handle: { leases } }, size) => {
      await Promise.all(times(size, async () => await leases.grant({ ttl: 3_000 })))
      await pause(3_000)
      await until(async () => (await leases.list()).length === 0)
    })]
  },
  purge: {
    title: 'N delayed items are promoted and purged',
    sizes: [20_000, 100_000],
    prepare: [one(), first(async ({ handle }, size) => {
      for (let n = 0; n < size; n += PAGE) await handle.queue('q').pushMany(times(PAGE, () => ({ value: 'job', delay: '1d' })))
    })],
    event: [first(async ({ handle }) => await handle.queue('q').promoteAll()), first(async ({ handle }) => await handle.queue('q').purge())]
  },
  quota: {
    title: 'a quota counts N keys',
    sizes: [30_000, 300_000],
    prepare: filled,
    event: [first(async ({ handle }, size) => {
      await handle.setQuota({ keys: 2 * size })
      await until(async () => !(await handle.quota()).counting)
    })]
  },

  watchers: {
    title: 'N watchers on each node get every write',
    sizes: [200, 1_000],
    prepare: [one(), async ({ handle }, size) => {
      for (const watch of await Promise.all(times(size, async () => await handle.watch({ prefix: 'k/' })))) void drain(watch)
    }],
    event: [first(async app => await smallWrites(app, 16))]
  },
  topics: {
    title: 'N listeners on each node get every message',
    sizes: [50, 200],
    prepare: [one(), async ({ handle }, size) => {
      for (const listener of await Promise.all(times(size, async () => await handle.subscribe('topic')))) void drain(listener)
    }],
    event: [first(async app => { await app.flood(16, async () => await app.handle.publish('topic', 'message')) })]
  },
  waiters: {
    title: 'N waiters on each node take turns at a lock',
    sizes: [100, 1_000],
    prepare: [one()],
    event: [async ({ handle }, size) => await Promise.all(times(size, async () => { await (await handle.lock('lock')).release() }))]
  },
  consumers: {
    title: 'consumers on all members work off N items',
    sizes: [5_000, 50_000],
    prepare: [one(), first(async ({ handle }, size) => {
      for (let n = 0; n < size; n += PAGE) await handle.queue('q').pushMany(times(PAGE, () => ({ value: 'job' })))
    })],
    event: [members(async ({ handle }) => {
      const [queue, stop] = [handle.queue('q'), new AbortController()]
      const untilEmpty = until(async () => (await queue.counts()).ready === 0).finally(() => { stop.abort() })
      await Promise.all([untilEmpty, queue.consume(() => {}, { concurrency: 100, signal: stop.signal })])
    })]
  },
  'cron-jobs': {
    title: 'N cron jobs run every second',
    sizes: [100, 1_000],
    prepare: [one()],
    event: [first(async ({ handle: { cron }, work, settings }, size) => {
      await Promise.all(times(size, async n => {
        await cron.add({ name: `job-${n}`, schedule: '* * * * * *', delivery: 'at-most-once' })
        await cron.run(`job-${n}`, () => { work.calls++ })
      }))
      await pause(1_000 * settings.seconds)
    })]
  },

  snapshots: {
    title: 'writes to N keys, with a snapshot after every 100 entries',
    sizes: [30_000, 300_000],
    prepare: [one(() => ({ snapshots: { threshold: 100, trailing: 10 } })), filled[1]],
    event: [first(async app => await smallWrites(app, 16))]
  },
  'new-member': {
    title: 'a new member gets N keys',
    sizes: [30_000, 300_000],
    prepare: [
      on([0, 1], async app => { await app.join(1, { bootstrap: { mode: 'expect', expect: 2 }, snapshots: { threshold: 10, trailing: 1 } }) }),
      filled[1]
    ],
    event: [on([2], async app => {
      await app.join(1, { bootstrap: { mode: 'join' } })
      await app.clusters[0].ready()
    })]
  },
  backup: {
    title: 'each member reads a backup of N keys',
    sizes: [30_000, 300_000],
    prepare: filled,
    event: [members(async ({ handle }) => { await drain(handle.backup()) })]
  },
  'scheduled-backups': {
    title: 'N are founded, written to and backed up',
    sizes: [30, 300],
    event: [
      members(async (app, size) => { await app.join(size, { backups: { to: join(app.settings.directory, 'backups'), every: '10s' } }) }),
      first(async app => await Promise.all(app.clusters.map(async cluster => await cluster.batch(sets(100))))),
      first(async app => { await until(() => app.clusters.every(cluster => cluster.stats().backups?.state === 'current')) })
    ]
  },
  'key-change': {
    title: 'the key of N keys changes',
    sizes: [30_000, 300_000],
    prepare: [...filled, members(async ({ ring, settings }) => ring.add(settings.keys[1]))],
    event: [members(async ({ ring, settings, clusters: [cluster] }) => {
      const id = ring.add(settings.keys[1])
      ring.use(id)
      await until(() => cluster.stats().atRest?.needs.join() === id)
    })]
  },
  'key-changes': {
    title: 'the key of N changes',
    sizes: [100, 1_000],
    prepare: [
      many,
      first(async app => { for (const cluster of app.clusters) await cluster.batch(sets(20)) }),
      members(async ({ ring, settings }) => ring.add(settings.keys[1]))
    ],
    event: [members(async ({ ring, settings, clusters }) => {
      const id = ring.add(settings.keys[1])
      ring.use(id)
      for (const cluster of clusters) await until(() => cluster.stats().atRest?.needs.join() === id)
    })]
  },
  scrub: {
    title: 'the members scrub and compare N keys',
    sizes: [30_000, 300_000],
    prepare: filled,
    event: [first(async ({ handle }) => await handle.verify())]
  },
  compaction: {
    title: 'all nodes compact a store with N keys',
    sizes: [30_000, 300_000],
    prepare: filled,
    event: [members(async ({ node }) => await node.compact())]
  },

  tenants: { title: 'a pool creates N tenants', sizes: [50, 300], prepare: [pool], event: [openTenants] },
  'tenant-workers': {
    title: 'workers of a pool take N tenants, and write to them',
    sizes: [50, 300],
    prepare: [pool, openTenants],
    event: [members(async app => {
      const worker = await (await app.pool()).work('work', async (tenant, _, signal) => {
        await app.flood(1, async () => signal.aborted ? await pause(100) : await tenant.increment('n'))
      })
      await pause(1_000 * app.settings.seconds)
      await worker.close()
    })]
  },
  'tenant-restore': {
    title: 'a pool restores a tenant with N keys',
    sizes: [30_000, 300_000],
    prepare: [pool, first(async (app, size) => { await fill(await (await app.pool()).open('old'), size) })],
    event: [first(async app => {
      const tenants = await app.pool()
      await tenants.restore('new', { from: (await tenants.open('old')).backup() })
    })]
  }
}

export const titleOf = (row: string, size: number): string => ROWS[row].title.replace(/\bN\b/, size.toLocaleString('en-US'))
