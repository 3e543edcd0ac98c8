import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { now } from '../../test/support/rpc.js'
import { startEtcd } from '../systems/etcd-system.js'
import { startHashicorp } from '../systems/hashicorp-system.js'
import { programsForBaseline } from '../support/baseline.js'
import { EtcdLoader, NodeLoader } from '../support/loader.js'
import { describeErrors, median, sumErrors, warmupTurns } from '../support/measure.js'
import { findEtcd, findHashicorp } from '../systems/peers.js'
import { RaftmeshSystem } from '../systems/raftmesh-system.js'
import { secretsFor } from '../support/secrets.js'
import { watchUsage } from '../support/usage.js'
import type { BaselinePrograms } from '../support/baseline.js'
import type { BenchOptions } from '../support/options.js'
import type { LoadOptions } from '../support/load-api.js'
import type { Loader } from '../support/loader.js'
import type { Measurement, Probed } from '../support/measure.js'
import type { System } from '../systems/system.js'
import type { Usage } from '../support/usage.js'

type Operation = 'write' | 'read'

export interface LoadResult extends Measurement {
  /** Name of the contestant. */
  readonly system: string
  readonly operation: Operation
  readonly concurrency: number
  /** Requests per second of each round, in order. All other fields are those of the median round. */
  readonly rounds: readonly number[]
  readonly leader: string
  /** CPU and memory by process name. `load` is the load process. */
  readonly usage: Record<string, Usage>
}

/** A killed leader closes its connections. A frozen one leaves them open, like a machine that has lost its power. */
type LeaderFault = 'killed' | 'frozen'

/** The errors and the slowest write are those of all rounds. */
export interface FailoverResult extends Probed {
  readonly system: string
  readonly fault: LeaderFault
  /** For each round, the time in ms from the fault to the acknowledgement of a write that began after it. */
  readonly outages: readonly number[]
}

/** The same for all systems. These are the timeouts of raftmesh's preset `local`, in ms. */
export const TIMEOUTS = { heartbeat: 50, election: 500 }
const PROBE_MS = 10
const WARMUP_CONCURRENCY = 64
/** Time after a change of concurrency that is not measured. */
const SETTLE_MS = 500
/** Pause before each measurement. The system that was measured before may still be tidying its store. */
const REST_MS = 1_000

type Round = Omit<LoadResult, 'rounds'>

/** A measured system and its load, which comes from a separate process, or from the raftmesh leader itself through its own handle. */
interface Contestant {
  readonly name: string
  readonly system: System
  /** The load process. Undefined for a leader's own handle. */
  readonly load: Loader | undefined
  readonly measure: (options: LoadOptions) => Promise<Measurement>
}

export const OWN_HANDLE = 'own handle'

/** Stops the leader's process with SIGSTOP. `at` is the wall time in ms. */
async function freezeLeader (system: System): Promise<{ at: number, thaw: () => void }> {
  const leader = await system.leaderName()
  const pid = system.processes().find(({ name }) => name === leader)?.pid
  if (pid === undefined) throw new Error(`Cannot freeze ${leader}: its process has ended`)
  process.kill(pid, 'SIGSTOP')
  return { at: now(), thaw: () => { process.kill(pid, 'SIGCONT') } }
}

/** Runs all systems at the same time and measures them in turns, so that other work on the machine affects them equally. */
export class Bench implements AsyncDisposable {
  readonly loads: LoadResult[] = []
  readonly failovers: FailoverResult[] = []
  readonly profiles: Array<{ name: string, path: string }> = []
  readonly #contestants: Contestant[] = []
  #secrets: Awaited<ReturnType<typeof secretsFor>>
  #baseline: BaselinePrograms | undefined

  /** The systems that are measured. */
  get systems (): System[] { return [...new Set(this.#contestants.map(({ system }) => system))] }

  constructor (readonly options: BenchOptions, readonly results: string, readonly say: (text: string) => void) {}

  async run (): Promise<void> {
    await this.#start()
    for (const operation of ['write', 'read'] as const) {
      if (!this.options.parts.includes(`${operation}s`)) continue
      for (const { load } of this.#contestants) await load?.fill({ keys: this.options.keys, valueBytes: this.options.valueBytes })
      await this.#warmUp(operation)
      for (const concurrency of this.options.concurrency) await this.#level(operation, concurrency)
    }
    if (this.options.parts.includes('failover')) {
      for (const contestant of this.#contestants) await this.#failOver(contestant, 'killed')
      // HashiCorp Raft has no client of its own, and that of this benchmark leaves a leader only when the connection closes.
      const withClients = this.#contestants.filter(({ system }) => system.name !== 'hashicorp-raft')
      for (const contestant of withClients) await this.#failOver(contestant, 'frozen')
    }
  }

  async #start (): Promise<void> {
    const { peers, baseline, ownHandle } = this.options
    const secrets = this.#secrets = await secretsFor(this.options)
    this.say('starting three raftmesh nodes')
    const own = await RaftmeshSystem.start(TIMEOUTS, { secrets })
    await this.#enter(own, new NodeLoader(own.name))
    if (ownHandle) {
      this.#contestants.push({ name: OWN_HANDLE, system: own, load: undefined, measure: async options => await own.measureMember(options) })
    }
    if (baseline !== undefined) {
      this.say(`starting three raftmesh nodes of ${baseline}`)
      const { root } = this.#baseline = await programsForBaseline(baseline)
      await this.#enter(await RaftmeshSystem.start(TIMEOUTS, { root, secrets }), new NodeLoader('baseline', root), 'baseline')
    }
    const etcd = peers.includes('etcd') ? findEtcd(this.say) : undefined
    if (etcd !== undefined) {
      this.say(`starting three members of etcd ${etcd.server.version}`)
      await this.#enter(await startEtcd(etcd.server, TIMEOUTS, secrets?.tls), new EtcdLoader(etcd.client))
    }
    const hashicorp = peers.includes('hashicorp-raft') ? findHashicorp(this.say) : undefined
    if (hashicorp !== undefined) {
      this.say(`starting three members of hashicorp-raft ${hashicorp.version}`)
      await this.#enter(await startHashicorp(hashicorp, TIMEOUTS), new NodeLoader('hashicorp-raft'))
    }
  }

  async #enter (system: System, load: Loader, name: string = system.name): Promise<void> {
    this.#contestants.push({ name, system, load, measure: async options => await load.measure(options) })
    await load.open(await system.target())
  }

  /** Puts load on the systems before the measurement, so that Node's compiler has done its work. */
  async #warmUp (operation: Operation): Promise<void> {
    const { warmupSeconds, keys, valueBytes } = this.options
    this.say(`warming up each system with ${operation}s for ${warmupSeconds} s`)
    const load = { operation, concurrency: WARMUP_CONCURRENCY, warmupMs: 0, keys, valueBytes }
    for (const measureMs of warmupTurns(warmupSeconds)) {
      for (const { measure } of this.#contestants) await measure({ ...load, measureMs })
    }
  }

  /** Measures each system several times, in turns, and keeps the median round. Other programs may disturb single rounds. */
  async #level (operation: Operation, concurrency: number): Promise<void> {
    const rounds = new Map<Contestant, Round[]>(this.#contestants.map(contestant => [contestant, []]))
    for (let round = 0; round < this.options.rounds; round++) {
      for (const [contestant, results] of rounds) results.push(await this.#measure(contestant, operation, concurrency))
    }
    for (const results of rounds.values()) {
      const middle = median(results, ({ perSecond }) => perSecond)
      this.loads.push({ ...middle, rounds: results.map(({ perSecond }) => perSecond) })
    }
  }

  async #measure ({ name, system, load, measure }: Contestant, operation: Operation, concurrency: number): Promise<Round> {
    const { seconds, keys, valueBytes } = this.options
    await pause(REST_MS)
    const leader = await system.leaderName()
    const endUsage = await watchUsage([...system.processes(), ...load === undefined ? [] : [{ name: 'load', pid: load.pid }]])
    const endProfile = this.options.profile && name === 'raftmesh' && system instanceof RaftmeshSystem && load instanceof NodeLoader
      ? await this.#profile(system, load, `${operation}s-${concurrency}`)
      : undefined
    const measurement = await measure({ operation, concurrency, warmupMs: SETTLE_MS, measureMs: seconds * 1_000, keys, valueBytes })
    const result: Round = { system: name, operation, concurrency, leader, usage: await endUsage(), ...measurement }
    await endProfile?.()
    this.say([`${operation}s, concurrency ${concurrency}, ${name}: ${Math.round(result.perSecond)}/s`, ...describeErrors(result.errors)].join(', '))
    return result
  }

  /** Starts CPU profiles of the leader, one follower and the load process. The two followers do the same work. */
  async #profile (system: RaftmeshSystem, load: NodeLoader, what: string): Promise<() => Promise<void>> {
    const leader = await system.leader()
    const [follower] = system.mesh.followers(leader)
    const profiled = [{ role: 'leader', process: leader }, { role: 'follower', process: follower }, { role: 'load', process: load.child }]
    for (const { process } of profiled) await process?.call('startProfile', null)
    return async () => {
      for (const { role, process } of profiled) {
        const path = join(this.results, `${what}-${role}.cpuprofile`)
        await process?.call('endProfile', { path })
        this.profiles.push({ name: `${role}, ${what}`, path })
      }
    }
  }

  async #failOver ({ name, system, load }: Contestant, fault: LeaderFault): Promise<void> {
    if (load === undefined) return
    const outages: number[] = []
    const probes: Probed[] = []
    for (let round = 0; round < this.options.failovers; round++) {
      await load.open(await system.target())
      await load.probe({ everyMs: PROBE_MS, valueBytes: this.options.valueBytes })
      await load.acknowledgedAfter(now() + SETTLE_MS)
      const frozen = fault === 'frozen' ? await freezeLeader(system) : undefined
      try {
        const failedAt = frozen?.at ?? await system.killLeader()
        outages.push(await load.acknowledgedAfter(failedAt) - failedAt)
        probes.push(await load.endProbe())
      } finally {
        frozen?.thaw()
      }
      const outage = `next write acknowledged ${Math.round(outages[round])} ms after the leader was ${fault}`
      this.say([`failover ${round + 1} of ${this.options.failovers}, ${name}: ${outage}`, ...describeErrors(probes[round].errors)].join(', '))
      await system.heal()
    }
    const slowestMs = Math.max(...probes.map(probe => probe.slowestMs))
    this.failovers.push({ system: name, fault, outages, slowestMs, errors: sumErrors(probes) })
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    for (const { load } of this.#contestants) await load?.[Symbol.asyncDispose]()
    for (const system of this.systems) await system[Symbol.asyncDispose]()
    for (const files of [this.#baseline, this.#secrets]) await files?.[Symbol.asyncDispose]()
  }
}
