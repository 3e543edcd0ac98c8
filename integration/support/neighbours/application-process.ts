/** An application with a member or a client of the bystander's namespace. It also runs the steps of a row in other namespaces. */
import { join } from 'node:path'
import { systemClock } from '../../../src/base/async/clock.js'
import { serve } from '../../../test/support/rpc.js'
import { callQuietly, startBystander } from '../overload/bystander.js'
import { Application, CLIENT, THREE_FOUNDERS } from './application.js'
import { meterNextChild } from './child-meter.js'
import { startMeter } from './meter.js'
import { ROWS } from './rows.js'
import type { ApplicationSettings, NodeKind, Work } from './application.js'
import type { Rounds } from './meter.js'
import type { Client, Cluster } from '../../../src/index.js'
import type { BystanderReport, QuietWrite } from '../overload/bystander.js'

export interface QuietReport extends BystanderReport {
  readonly reads: readonly QuietWrite[]
  readonly pushes: readonly QuietWrite[]
  /** Errors of the consumer of those pushes. */
  readonly consumerErrors: readonly string[]
}

export interface MemberReport {
  readonly node: Rounds
  /** The same as `node` with `createNode`. */
  readonly application: Rounds
  /** Number of probes that found the node unready after it had been ready. */
  readonly unready: number
}

const NAMESPACE = '/raft/bystander'
const READ_EVERY_MS = 333
const PUSH_EVERY_MS = 1_000
const PROBE_EVERY_MS = 50

let app: Application
let handle: Cluster | Client
let startChildMeter: typeof startMeter | undefined
let endBystander: () => Promise<QuietReport>
let endWatch: () => Promise<MemberReport>

const methods = {
  /** Resolves with the node's address. */
  start: async ({ kind, ...settings }: ApplicationSettings & { kind: NodeKind }) => {
    const { index, directory, bootstrap, keys } = settings
    const options = { bootstrap, listen: ['/ip4/127.0.0.1/tcp/0'], dataDir: index === CLIENT ? undefined : join(directory, String(index)) }
    if (kind === 'spawnNode' && index !== CLIENT) {
      const { KeyRing, spawnNode } = await import('../../../src/spawn/index.js')
      startChildMeter = meterNextChild()
      app = new Application(await spawnNode(options), new KeyRing(keys[0]), settings)
    } else {
      const { KeyRing, createNode } = await import('../../../src/index.js')
      app = new Application(await createNode(options), new KeyRing(keys[0]), settings)
    }
    return String(app.node.addresses().at(0))
  },
  stop: async () => { await app.node.stop() },

  /** Resolves with the number of neighbours whose `join` has resolved before the bystander's. */
  openBystander: async () => {
    const { index, bootstrap, keys: [encryptionKey] } = app.settings
    handle = index === CLIENT
      ? app.node.client(NAMESPACE, { encryptionKey, peers: bootstrap })
      : await app.node.join(NAMESPACE, { encryptionKey, bootstrap: THREE_FOUNDERS })
    const ahead = Object.keys(app.clusters).length
    if ('waitForLeader' in handle) await handle.waitForLeader()
    return ahead
  },
  /** Resolves when the bystander has its lock and its job, and its cron job has run. */
  startBystander: async (name: string) => {
    const end = await startBystander(handle, systemClock, { name })
    const queue = handle.queue(`${name}-flow`)
    const stop = new AbortController()
    const consumerErrors: string[] = []
    const onError = (error: unknown): void => { consumerErrors.push(String(error)) }
    const consuming = queue.consume(() => {}, { signal: stop.signal, onError }).catch(onError)
    const endReads = callQuietly(systemClock, async () => await handle.get(name), READ_EVERY_MS)
    const endPushes = callQuietly(systemClock, async () => await queue.push('job'), PUSH_EVERY_MS)
    endBystander = async () => {
      const [report, reads, pushes] = await Promise.all([end(), endReads(), endPushes()])
      stop.abort()
      await consuming
      return { ...report, reads, pushes, consumerErrors }
    }
  },
  endBystander: async () => await endBystander(),

  /** Watches a member. `profile` is the file for a CPU profile of its node. */
  startWatch: async ({ profile }: { profile: string | undefined }) => {
    let wasReady = app.node.isReady()
    let unready = 0
    const probes = setInterval(() => {
      if (app.node.isReady()) wasReady = true
      else if (wasReady) unready++
    }, PROBE_EVERY_MS)
    const endChild = await startChildMeter?.(profile)
    const endOwn = await startMeter(endChild === undefined ? profile : undefined)
    endWatch = async () => {
      clearInterval(probes)
      const application = await endOwn()
      return { node: await endChild?.() ?? application, application, unready }
    }
  },
  endWatch: async () => await endWatch(),
  takeLeadership: async () => { await app.lead(handle as Cluster) },
  term: async () => (handle as Cluster).stats().term,

  /** Resolves with the work of all floods so far. */
  step: async ({ row, phase, step, size }: { row: string, phase: 'prepare' | 'event', step: number, size: number }): Promise<Work> => {
    await ROWS[row][phase]?.[step](app, size)
    return app.work
  }
}

export type ApplicationMethods = typeof methods

serve(methods)
