/** An application with the default timeouts on a slow or changing network. It is one of three voters, or a client. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { now, serve } from '../../../test/support/rpc.js'
import { loadRaftmesh } from '../../support/mesh/checkout.js'
import type { Client, Cluster, RaftNode } from '../../../src/index.js'

export interface Traffic { readonly sent: number, readonly received: number, readonly ms: number }

export interface Calls {
  readonly errors: string[]
  /** The times at which the calls of each kind have ended. */
  readonly times: Record<'read' | 'write', number[]>
  /** The result of each increment, in the order of the calls. */
  readonly counts: number[]
  readonly hasLock: boolean
}

export interface RoamingMethods {
  start: (config: { readonly bootstrap: string[], readonly dataDir?: string }) => Promise<void>
  lead: (none: null) => Promise<void>
  write: (bytes: number) => Promise<Traffic>
  read: (none: null) => Promise<Traffic>
  /** Takes a lock, and begins to read and to write. The writes do not wait for each other. */
  begin: (none: null) => Promise<void>
  end: (none: null) => Promise<Calls>
}

const NAMESPACE = '/raft/roaming'
const REST_MS = 100
const { createNode } = await loadRaftmesh()
let node: RaftNode
let handle: Client | Cluster
let end: () => Promise<Calls>

/** Returns the bytes that have passed the machine's link during `work`. */
async function measure (work: () => Promise<unknown>): Promise<Traffic> {
  const counters = (): number[] => (/eth0:(.*)/.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1] ?? '').trim().split(/ +/).map(Number)
  const [before, began] = [counters(), now()]
  await work()
  const after = counters()
  return { received: after[0] - before[0], sent: after[8] - before[8], ms: now() - began }
}

async function begin (): Promise<void> {
  const lock = await handle.lock('lock')
  const calls = { errors: [] as string[], times: { read: [now()], write: [now()] }, counts: [] as number[] }
  const open: Array<Promise<unknown>> = []
  const note = async (kind: 'read' | 'write', call: Promise<unknown>): Promise<void> => {
    await call.then(() => calls.times[kind].push(now()), (error: unknown) => calls.errors.push(String(error)))
  }
  const timer = setInterval(() => {
    const number = open.length / 2
    open.push(note('read', handle.get('small')), note('write', handle.increment('count').then(({ value }) => { calls.counts[number] = value })))
  }, REST_MS)
  end = async () => {
    await pause(REST_MS)
    clearInterval(timer)
    await Promise.all(open)
    return { ...calls, hasLock: !lock.signal.aborted }
  }
}

const methods: RoamingMethods = {
  start: async ({ bootstrap, dataDir }) => {
    node = await createNode({ bootstrap, balanceLeaders: false, ...dataDir === undefined ? {} : { dataDir, listen: ['/ip4/0.0.0.0/tcp/4001'] } })
    handle = dataDir === undefined ? node.client(NAMESPACE) : await node.join(NAMESPACE, { admission: 'open', bootstrap: { mode: 'expect', expect: 3 } })
    await handle.set('small', '')
  },
  lead: async () => { if ('isLeader' in handle && !handle.isLeader()) await handle.transferLeadership(node.peerId) },
  write: async bytes => await measure(async () => await handle.set('large', randomBytes(bytes))),
  read: async () => await measure(async () => await handle.get('large')),
  begin,
  end: async () => await end()
}

serve({ ...methods })
