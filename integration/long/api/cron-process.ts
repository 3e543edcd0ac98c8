/** For the tests: a node in a process of its own that runs jobs, and can hang at a given point of a run. */
import { createNode } from 'raftmesh'
import { Cron } from '../../../src/recipes/cron/cron.js'
import { CallOrder } from '../../../src/recipes/shared/call-order.js'
import { systemClock } from '../../../src/base/async/clock.js'
import { silentLog } from '../../../src/base/log.js'
import { emit, release, serve } from '../../../test/support/rpc.js'
import type { Cluster, KeyValue, RaftNode, Txn } from 'raftmesh'
import type { NewJob, Run } from '../../../src/recipes/cron/types.js'

/** Where the worker hangs: after it was given a run and before it reports the start, or in the handler. */
export type StopAt = 'claim' | 'handler' | 'nowhere'

export interface CronMethods {
  start: (args: { dataDir: string, bootstrap: readonly string[] }) => Promise<string>
  join: (args: { namespace: string, expect: number }) => Promise<void>
  isLeader: (args: null) => Promise<boolean>
  add: (args: NewJob) => Promise<void>
  subscribe: (args: { job: string, stopAt: StopAt }) => Promise<void>
  history: (args: { job: string }) => Promise<readonly Run[]>
  close: (args: null) => Promise<void>
}

let node: RaftNode | undefined
let joined: Cluster | undefined

function cluster (): Cluster {
  if (joined === undefined) throw new Error('Call join first')
  return joined
}

/** So long that only the closed connection, and not the end of the lease, can give the claimed run to another worker. */
const CLAIM_TTL_MS = 24 * 3_600_000

const never = async (): Promise<never> => await new Promise<never>(() => {})
const begins = ({ then = [] }: Txn): boolean =>
  then.some(operation => operation.type === 'set' && String(operation.value).includes('"state":"running"'))

/** Hangs at the write that reports the start of a run, and passes on everything else. */
function stopsAtClaim (kv: KeyValue): KeyValue {
  return new Proxy(kv, {
    get: (target, name) => {
      const value: unknown = Reflect.get(target, name, target)
      if (typeof value !== 'function') return value
      return async (...args: unknown[]): Promise<unknown> => {
        if (name === 'txn' && begins(args[0] as Txn)) {
          emit('stopped', null)
          return await never()
        }
        return await (value as (...args: unknown[]) => Promise<unknown>).apply(target, args)
      }
    }
  })
}

const methods: CronMethods = {
  start: async ({ dataDir, bootstrap }) => {
    node = await createNode({ dataDir, listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: [...bootstrap] })
    return String(node.addresses()[0])
  },
  join: async ({ namespace, expect }) => {
    joined = await node?.join(namespace, { preset: 'local', bootstrap: { mode: 'expect', expect } })
    await joined?.waitForLeader()
  },
  isLeader: async () => cluster().isLeader(),
  add: async job => { await cluster().cron.add(job) },
  subscribe: async ({ job, stopAt }) => {
    const cron = stopAt !== 'claim' ? cluster().cron : new Cron({
      order: new CallOrder({ clock: systemClock, requestMs: 10_000, signal: new AbortController().signal }),
      waitForItems: async () => { throw new Error('not for cron') },
      waitsOf: () => { throw new Error('not for cron') }, countTickets: () => { throw new Error('not for cron') },
      pagesOf: () => { throw new Error('not for cron') },
      jumpsUpTo: () => { throw new Error('not for cron') },
      newId: () => { throw new Error('Cron makes no ids') },
      renew: () => { throw new Error('not used') }, keepRenewing: () => { throw new Error('Cron gets its leases from kv') },
      leaseWithGrace: () => { throw new Error('This worker has no grace') },
      keepLease: async () => { throw new Error('Cron gets its leases from kv') },
      self: node?.peerId.toString(),
      kv: stopsAtClaim(cluster()),
      live: cluster(),
      clock: systemClock,
      requestMs: 10_000, random: Math.random,
      log: silentLog,
      signal: new AbortController().signal,
      run: async () => { throw new Error('not for cron') }
    })
    await cron.run(job, async ({ tick, attempt, token }) => {
      emit('ran', { tick: tick.getTime(), attempt, token })
      if (stopAt === 'handler') await never()
    }, { ttl: stopAt === 'claim' ? CLAIM_TTL_MS : 2_000 })
  },
  history: async ({ job }) => await cluster().cron.history(job),
  close: async () => {
    await node?.stop()
    release()
  }
}

serve(methods as never)
