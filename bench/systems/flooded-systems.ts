import { OverloadGroup } from '../../integration/support/overload/overload-group.js'
import { presets } from '../../src/index.js'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { GoProgram } from '../support/go-program.js'
import { programOf } from '../support/program-of.js'
import { startEtcd } from './etcd-system.js'
import { keyOption } from '../support/key-option.js'
import type { FloodReport, FloodShape } from '../../integration/support/overload/flood.js'
import type { Observation } from '../../integration/support/overload/overload-group.js'
import type { BenchOptions } from '../support/options.js'
import type { Tls, Variant } from '../support/secrets.js'
import type { FloodingMethods } from './flooding-process.js'
import type { PeerPrograms } from './peers.js'

export type FloodCounts = Pick<FloodReport, 'offered' | 'acknowledged' | 'refused' | 'unknown' | 'usefulRate'>
/** etcd has no cron ticks. */
export type Observed = Pick<Observation, 'losses' | 'writes' | 'elections'> & Partial<Observation>
type Values = Pick<BenchOptions, 'keys' | 'valueBytes'>

/** Three members with the default timeouts of raftmesh, and a process that floods them. */
export interface FloodedSystem extends AsyncDisposable {
  readonly members: ReadonlyArray<{ name: string, pid: number }>
  readonly callerPid: number
  flood: (shape: Extract<FloodShape, { ms: number }>) => Promise<FloodCounts>
  /** Starts a bystander in another process. The returned function ends it. */
  observe: () => Promise<() => Promise<Observed>>
}

export async function floodedRaftmesh (
  operation: 'set' | 'push', { keys, valueBytes }: Values, { root = programPath(''), secrets }: Variant
): Promise<FloodedSystem> {
  const encryptionKey = secrets?.encryptionKey
  const group = await OverloadGroup.start({ root, ...keyOption(encryptionKey) })
  const { namespace, addresses, mesh } = group
  const clients: Array<Child<FloodingMethods>> = []
  const startClient = async (): Promise<Child<FloodingMethods>> => {
    const client = new Child<FloodingMethods>({ name: `client-${clients.length}`, script: programOf(root, 'systems/flooding-process.js') })
    clients.push(client)
    await client.call('open', { system: 'raftmesh', addresses, namespace, encryptionKey })
    return client
  }
  const term = async (): Promise<number> => Math.max(...await Promise.all(mesh.nodes.map(async node => (await node.call('stats', { namespace })).term)))
  const dispose = async (): Promise<void> => {
    await Promise.all(clients.map(async client => await client.kill()))
    await group[Symbol.asyncDispose]()
  }
  const caller = await startClient().catch(async (error: unknown) => {
    await dispose()
    throw error
  })
  let floods = 0
  // Each flood has a queue of its own, because a full one refuses pushes.
  const name = (): string => operation === 'set' ? 'bench' : `bench-${floods++}`
  return {
    members: mesh.nodes,
    callerPid: caller.pid,
    flood: async shape => await caller.call('flood', { shape, operation, name: name(), keys, valueBytes }),
    observe: async () => {
      const bystander = await startClient()
      await bystander.call('startBystander', bystander.name)
      const before = await term()
      return async () => {
        const report = await bystander.call('endBystander', undefined)
        await bystander.kill()
        return { ...report, elections: await term() - before }
      }
    },
    [Symbol.asyncDispose]: dispose
  }
}

export async function floodedEtcd ({ server, client }: PeerPrograms, { keys, valueBytes }: Values, tls?: Tls): Promise<FloodedSystem> {
  const cluster = await startEtcd(server, presets.regional, tls)
  const [caller, bystander] = ['load', 'bystander'].map(name => new GoProgram(`${name} of etcd`, client))
  return {
    members: cluster.processes(),
    callerPid: caller.pid,
    flood: async shape => {
      await caller.call('open', await cluster.target())
      return await caller.call('flood', { ...shape, keys, valueBytes }) as FloodCounts
    },
    observe: async () => {
      await bystander.call('open', await cluster.target())
      await bystander.call('startBystander', null)
      return async () => await bystander.call('endBystander', null) as Observed
    },
    [Symbol.asyncDispose]: async () => { for (const part of [caller, bystander, cluster]) await part[Symbol.asyncDispose]() }
  }
}
