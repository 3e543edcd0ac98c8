// One end of a thin link. The server leads two namespaces. The other end holds locks while it moves large data, and prints what happened.
import { setTimeout } from 'node:timers/promises'
import { randomBytes } from 'node:crypto'
import { loadRaftmesh } from '../../support/mesh/checkout.js'
import type { Client, Cluster } from '../../../src/index.js'

export interface BulkPlan {
  readonly dataDir: string
  /** Address of the server. Without it, this process is the server. */
  readonly server?: string
  readonly encryptionKey?: string | undefined
  /** `join` and `restore` add a learner to a namespace that has the large values already. It gets the log, or a snapshot. */
  readonly work?: 'write' | 'read' | 'join' | 'restore'
  /** Whether the caller is a learner that forwards its calls, and gets the log. Default: it is a client. */
  readonly isMember?: boolean
  /** Number and size of the large values. */
  readonly values: number
  readonly valueBytes: number
}

export interface BulkReport {
  readonly lostLocks: string[]
  readonly errors: string[]
  readonly workMs: number
  /** The time of each small write in the quiet namespace. */
  readonly smallMs: number[]
}

const [BUSY, QUIET, STORED] = ['/raft/busy', '/raft/quiet', '/raft/stored']
/** Number of large calls at a time. */
const CALLERS = 40
const { createNode } = await loadRaftmesh()
const { dataDir, server, encryptionKey, work, isMember, values, valueBytes } = JSON.parse(process.argv[2]) as BulkPlan
const keys = Array.from({ length: values }, (_, i) => `large/${i}`)
const key = encryptionKey === undefined ? {} : { encryptionKey }
const access = encryptionKey === undefined ? { admission: 'open' } as const : key
const timeouts = { request: 90_000 }
const node = await createNode({ dataDir, listen: ['/ip4/0.0.0.0/tcp/4001'], bootstrap: server === undefined ? [] : [server] })

async function serve (): Promise<void> {
  const snapshots = work === 'restore' ? { trailing: 1, threshold: 1, interval: 1_000 } : {}
  const options = { ...access, bootstrap: { mode: 'force' }, snapshots } as const
  const [, , stored] = await Promise.all([BUSY, QUIET, STORED].map(async name => await node.join(name, options)))
  for (const name of keys) await stored.set(name, randomBytes(valueBytes))
  await stored.set('last', '')
  while (work === 'restore' && stored.stats().firstIndex < values) await setTimeout(100)
  process.stdout.write(`${node.peerId.toString()}\n`)
}

const join = async (name: string): Promise<Cluster> => await node.join(name, { ...access, timeouts, role: 'learner', bootstrap: { mode: 'join' } })
const open = async (name: string): Promise<Client | Cluster> =>
  isMember === true ? await join(name) : node.client(name, { ...key, timeouts, peers: [server as string] })

async function catchUp (): Promise<void> {
  const stored = await join(STORED)
  while (stored.stats().appliedIndex < values + 2) await setTimeout(100)
  if (stored.stats().snapshotsInstalled !== Number(work === 'restore')) throw new Error('the data has come in the other way')
}

function begin (busy: Client | Cluster): Array<Promise<unknown>> {
  if (work === 'join' || work === 'restore') return [catchUp()]
  const rest = keys.values()
  return keys.slice(0, CALLERS).map(async () => {
    for (const name of rest) await (work === 'read' ? busy.get(name) : busy.set(name, randomBytes(valueBytes)))
  })
}

async function call (): Promise<BulkReport> {
  const [busy, quiet] = [await open(work === 'read' ? STORED : BUSY), await open(QUIET)]
  const locks = { busy: await busy.lock('lock', { ttl: 5_000 }), quiet: await quiet.lock('lock', { ttl: 5_000 }) }
  const errors: string[] = []
  const smallMs: number[] = []
  const began = performance.now()
  const state = { workMs: 0 }
  void Promise.allSettled(begin(busy)).then(results => {
    for (const result of results) if (result.status === 'rejected') errors.push(String(result.reason))
    state.workMs = performance.now() - began
  })
  while (state.workMs === 0) {
    await setTimeout(100)
    const sent = performance.now()
    await quiet.set('small', '').catch((error: unknown) => errors.push(String(error)))
    smallMs.push(Math.round(performance.now() - sent))
  }
  return { lostLocks: Object.entries(locks).filter(([, { signal }]) => signal.aborted).map(([name]) => name), errors, ...state, smallMs }
}

if (server === undefined) await serve()
else process.stdout.write(`${JSON.stringify(await call())}\n`)
