import { OverloadGroup } from '../../integration/support/overload/overload-group.js'
import { presets } from '../../src/index.js'
import { GoProgram } from '../support/go-program.js'
import { startEtcd } from './etcd-system.js'
import type { FloodReport, FloodShape } from '../../integration/support/overload/flood.js'
import type { Observation } from '../../integration/support/overload/overload-group.js'
import type { BenchOptions } from '../support/options.js'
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

/** @param root - directory with the compiled programs of another version */
export async function floodedRaftmesh (operation: 'set' | 'push', { keys, valueBytes }: Values, root?: string): Promise<FloodedSystem> {
  const group = await OverloadGroup.start({ root })
  const caller = await group.client().catch(async (error: unknown) => {
    await group[Symbol.asyncDispose]()
    throw error
  })
  let floods = 0
  // Each flood has a queue of its own, because a full one refuses pushes.
  const name = (): string => operation === 'set' ? 'bench' : `bench-${floods++}`
  return {
    members: group.mesh.nodes,
    callerPid: caller.pid,
    flood: async shape => await caller.call('flood', { namespace: group.namespace, shape, operation, name: name(), keys, valueBytes }),
    observe: async () => await group.observe(),
    [Symbol.asyncDispose]: async () => { await group[Symbol.asyncDispose]() }
  }
}

export async function floodedEtcd ({ server, client }: PeerPrograms, { keys, valueBytes }: Values): Promise<FloodedSystem> {
  const cluster = await startEtcd(server, presets.regional)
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
