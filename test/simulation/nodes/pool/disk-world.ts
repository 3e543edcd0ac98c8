import { PoolWorld } from './pool-world.js'
import { Violation } from '../oracle.js'
import { FREE } from '../sim-storage.js'
import { StoreCorruptError } from '../../../../src/errors.js'
import type { PoolSetting } from './pool-world.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'
import type { PoolStatus } from '../../../../src/api/api.js'
import type { Pool } from '../../../../src/addons/pool/pool.js'

export const DISK_FAULTS = ['short', 'full', 'stalled', 'failed'] as const
export type DiskFault = typeof DISK_FAULTS[number]

const DIRECTORY = '/raft/pool'
const LIMIT_MS = 180_000
const LOOK_MS = 500
const FOR_GOOD_MS = 1e9

/** A pool whose disks fill up, stall and fail while the programs run on. */
export class DiskWorld extends PoolWorld {
  readonly faults = new Map<SimNode, DiskFault>()
  /** The nodes that have been short of space since they started. The pool may avoid them for longer than a run lasts. */
  readonly #onceShort = new Set<SimNode>()

  /** The nodes that hosted nothing when their disk stalled or failed. They may never write, and so never notice it. */
  readonly #unprobed = new Set<SimNode>()

  constructor (seed: number, setting: PoolSetting, options: RunOptions = {}) {
    super(seed, setting, options)
    for (const node of this.nodes) node.freeBytes = FREE.ok
  }

  override failed (node: SimNode, error: Error): void {
    if (this.faults.get(node) === 'failed' || node.damaged) this.trace(`${node.name} fails: ${error.message}`)
    else super.failed(node, error)
  }

  override crash (node: SimNode): void {
    this.#onceShort.delete(node)
    super.crash(node)
  }

  /** Gives a disk a fault that lasts until {@link mend}. */
  break (node: SimNode, fault: DiskFault): void {
    this.trace(`the disk of ${node.name} is ${fault}`)
    this.faults.set(node, fault)
    if (fault === 'short' || fault === 'full') {
      node.freeBytes = FREE[fault]
      this.#onceShort.add(node)
      if (node.up) void node.shared.space?.gauge.measure()
      return
    }
    if (fault === 'stalled') node.disk.stall(FOR_GOOD_MS)
    else node.disk.failNextWrite()
    // Only a write shows the fault.
    if (node.hosts.size === 0) this.#unprobed.add(node)
    for (const host of node.hosts.values()) host.cluster.set('probe', '').catch((error: Error) => { this.trace(`a write fails: ${error.message}`) })
  }

  mend (node: SimNode): void {
    this.trace(`the disk of ${node.name} is mended`)
    node.freeBytes = FREE.ok
    node.disk.heal()
    if (this.faults.get(node) === 'failed') this.crash(node)
    this.faults.delete(node)
    this.#unprobed.delete(node)
    this.start(node)
  }

  /** Stops one copy as if its data were damaged. Returns false if the node has no such group. */
  damage (node: SimNode, name: string): boolean {
    const group = node.hosts.get(`${DIRECTORY}/${name}`)?.group
    node.damaged = true
    group?.stopDamaged(new StoreCorruptError(`The data of ${name} is damaged`))
    return group !== undefined
  }

  /** The nodes that run and have a sound disk. */
  get fit (): SimNode[] { return this.nodes.filter(node => node.up && !this.faults.has(node)) }

  /** Returns the nodes that vote in a group, as its leader knows them. Without a name: in the directory. */
  votersOf (name?: string): SimNode[] {
    const clusters = this.nodes.flatMap(node => node.hosts.get(name === undefined ? DIRECTORY : `${DIRECTORY}/${name}`)?.cluster ?? [])
    const members = clusters.find(cluster => cluster.isLeader())?.members() ?? []
    return this.nodes.filter(node => members.some(({ peer, voter }) => voter && peer.toString() === node.peer))
  }

  /** Makes a call, and returns its result or its error. */
  outcome<T> (node: SimNode, use: (pool: Pool) => Promise<T>): T | Error {
    return this.await('a call ends', LIMIT_MS, async () => await use(this.pools.get(node) as Pool).catch((error: Error) => error))
  }

  /** Returns the first status that `holds` accepts. */
  whenStatus (oracle: string, holds: (status: PoolStatus) => boolean): PoolStatus {
    const endsAt = this.scheduler.now + LIMIT_MS
    for (;;) {
      this.pass(LOOK_MS)
      const asked = [...this.fit, ...this.nodes].find(node => this.pools.has(node))
      const status = asked === undefined ? new Error('no pool is open') : this.outcome(asked, async pool => await pool.status())
      if (!(status instanceof Error) && holds(status)) return status
      if (this.scheduler.now < endsAt) continue
      const text = status instanceof Error ? status.message : JSON.stringify(status)
      throw new Violation(oracle, `${this.nodes.reduce((all, { peer, name }) => all.replaceAll(peer, name), text)}: ${this.describe()}`)
    }
  }

  /**
   * Waits until each name has three voters with sound disks, and each faulty disk has an alarm. The faults last meanwhile.
   * If an alarm says that copies wait for an avoided node, and that node really was short of space, it is restarted as the alarm advises.
   */
  whenRepaired (names: readonly string[]): PoolStatus {
    return this.whenStatus('tenants are repaired while a disk is faulty', ({ lackingCount, moveCount, alarms, planner }) => {
      this.#restartAvoided(alarms)
      const { fit } = this
      const plannerNode = this.nodeOf(planner ?? '') as SimNode
      // A planner that hosts nothing needs no disk.
      const planning = this.#isUnused(plannerNode) ? undefined : this.faults.get(plannerNode)
      return lackingCount + moveCount === 0 && planner !== undefined && planning !== 'failed' && planning !== 'stalled' &&
        names.map(name => this.votersOf(name)).every(voters => voters.length === 3 && voters.every(node => fit.includes(node))) &&
        [...this.faults.keys()].every(node => this.#isUnused(node) || alarms.some(alarm => alarm.includes(`node ${node.name} `)))
    })
  }

  #isUnused (node: SimNode): boolean { return this.#unprobed.has(node) && node.hosts.size === 0 }

  #restartAvoided (alarms: readonly string[]): void {
    const named = /Only avoided nodes could take them \((.*?)\)/.exec(alarms.join('\n'))?.[1] ?? ''
    const node = this.fit.find(each => this.#onceShort.has(each) && named.includes(`"${each.name}"`))
    if (node === undefined) return
    this.trace(`${node.name} is restarted, because copies wait for it`)
    this.crash(node)
    this.start(node)
  }

  override finish (): SeedResult {
    for (const node of [...this.faults.keys()]) this.mend(node)
    this.whenStatus('no alarm outlasts its cause', ({ alarms }) => alarms.length === 0)
    return super.finish()
  }
}
