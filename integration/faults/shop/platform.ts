import { namesOf, Replica } from './replica.js'
import type { Settings } from './app/types.js'
import type { Machine } from './machine.js'
import type { Release } from './releases.js'
import type { ReplicaInit } from './replica.js'

/** A deploy fails if a new replica takes longer. It covers the faults that overlap with the deploy. */
const READY_MS = 90_000

export interface PlatformInit extends Pick<ReplicaInit, 'timeline' | 'onReady'> {
  readonly machines: readonly Machine[]
  readonly settings: Pick<Settings, 'namespace' | 'key' | 'backups' | 'ledger'>
}

/** Runs the replicas of the shop. Like a container platform, it knows only their probes and signals. */
export class Platform implements AsyncDisposable {
  readonly replicas: Replica[] = []
  /** The machines without a replica. The one that has been free for longest is first. */
  readonly #free: Machine[]

  constructor (private readonly init: PlatformInit) { this.#free = [...init.machines] }

  get ready (): Replica[] { return this.replicas.filter(({ isReady }) => isReady) }

  /** Makes replicas with empty disks, which do not run yet. */
  async create (count: number, release: Release, key = this.init.settings.key): Promise<Replica[]> {
    const { timeline, onReady, settings } = this.init
    // As a DNS name would, this lists the replicas that exist at each start.
    const settingsNow: ReplicaInit['settings'] = () => ({ ...settings, key, peers: this.replicas.map(({ machine }) => machine.place.announce) })
    return await Promise.all(this.#free.splice(0, count).map(async machine => {
      await machine.wipe()
      return new Replica(machine, { timeline, release, onReady, settings: settingsNow })
    }))
  }

  start (replicas: readonly Replica[]): void {
    this.replicas.push(...replicas)
    for (const replica of replicas) replica.start()
  }

  /** Starts replicas, and waits for their probes. */
  async deploy (replicas: readonly Replica[]): Promise<void> {
    const [{ timeline }, began] = [this.init, Date.now()]
    this.start(replicas)
    await timeline.expect(`${namesOf(replicas)} ready`, READY_MS, () => replicas.every(({ isReady }) => isReady))
    timeline.journal.say(`  ${namesOf(replicas)} ready after ${Date.now() - began} ms`)
  }

  /** Stops replicas at the same moment. They keep their disks, so they can be started again. */
  async stop (replicas: readonly Replica[], signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    await Promise.all([...replicas].map(async replica => {
      await replica.stop(signal)
      this.replicas.splice(this.replicas.indexOf(replica), 1)
    }))
  }

  /** Stops replicas, and gives their machines to others. */
  async remove (replicas: readonly Replica[], signal?: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const machines = replicas.map(({ machine }) => machine)
    await this.stop(replicas, signal)
    await Promise.all(machines.map(async machine => { await machine.wipe() }))
    this.#free.push(...machines)
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.stop(this.replicas, 'SIGKILL') }
}
