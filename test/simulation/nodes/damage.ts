import { rowDamages, RowForger } from './damaged-rows.js'
import { byteDamages, damageBytes } from './damaged-segments.js'
import { RaftMeshError } from '../../../src/errors.js'
import type { ByteDamage, Strike } from './damaged-segments.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Random } from '../random.js'
import type { KvMachine } from '../../../src/kv/index.js'

/** Time limit for a moment in which an older copy of a disk is safe, and the interval of the checks. */
const SAFE_WITHIN_MS = 400
const LOOK_MS = 1
const VERIFY_MS = 3_000
/** Share of the faults that forge a row. The others damage stored bytes. */
const FORGED_SHARE = 0.3

/** The part of the nemesis that limits the loss of data. */
export interface Losses {
  /** Returns whether the groups survive the loss of one more disk now. */
  readonly mayLose: () => boolean
  /** Records the loss of a disk. */
  readonly lost: () => void
  readonly startLater: (node: SimNode) => void
}

/**
 * Damaged segments and records, forged rows, and an older copy of a whole disk. A member must find the damage and repair itself. Each fault
 * strikes only where the product promises right answers, so all oracles stay in force.
 */
export class Damage {
  /** Whether a disk has been damaged. Its member may find that at any later time. */
  isDone = false
  private coldKeys = 0

  constructor (private readonly world: World, private readonly random: Random, private readonly losses: Losses) {}

  /** Kills a node, and damages any part of its state. The node must notice that before it answers anything. */
  ofStopped (node: SimNode): void {
    const { random } = this
    this.withRows(node, coldKey => random.pick([coldKey, ...this.world.workload.keys]), forger => {
      node.crash()
      if (random.chance(FORGED_SHARE)) {
        const damage = random.pick(rowDamages)
        if (forger.damageStopped(node.disk, damage)) this.record(node, `has a forged row (${damage})`)
      } else {
        const strike = this.draw(node, forger.runs.shelf.slot.namespace, byteDamages)
        if (strike !== undefined) node.disk.offline(strike)
      }
      this.losses.startLater(node)
    })
  }

  /** Damages the rows below a running node. Until the next scrub, no read notices a forged row. So that is one which no program reads. */
  ofRunning (node: SimNode): void {
    const { random } = this
    this.withRows(node, coldKey => coldKey, forger => {
      if (random.chance(FORGED_SHARE)) {
        const damage = random.pick(rowDamages)
        this.run(forger.store(forger.wrongRows(damage)))
        this.record(node, `has a forged row (${damage})`)
      } else {
        const strike = this.draw(node, forger.runs.shelf.slot.namespace, byteDamages.filter(({ place }) => place !== 'history'))
        if (strike !== undefined) this.run(strike(node.disk.store))
      }
    })
  }

  /**
   * Copies the disk of a node, and later starts the node from that copy. No member can know by itself that it has forgotten a vote or an
   * entry. So the copy is used only if no term and no configuration has changed since, and all other members have the node's entries.
   */
  olderCopy (node: SimNode): void {
    const { scheduler } = this.world
    if (!this.losses.mayLose() || node.disk.store.failure !== undefined) return
    const copy = node.disk.copy()
    const epoch = this.epochOf(node)
    const ageMs = this.random.int(20, 300)
    const giveUpAt = scheduler.now + ageMs + SAFE_WITHIN_MS
    const look = (): void => {
      if (this.losses.mayLose() && this.epochOf(node) === epoch && this.othersHaveLogOf(node)) {
        node.crash()
        node.disk.replace(copy)
        this.record(node, 'is an older copy')
        this.losses.startLater(node)
      } else if (scheduler.now < giveUpAt) scheduler.after(LOOK_MS, look)
    }
    scheduler.after(ageMs, look)
  }

  /** Has the members scrub their rows and compare them, as they do by themselves every few hours. */
  verify (node: SimNode): void {
    for (const { cluster } of node.hosts.values()) this.run(cluster.verify())
  }

  /** Resolves when all members of all groups have intact and equal states. */
  async whenEqual (): Promise<void> {
    const { nodes, plan } = this.world
    for (const { name, founders } of plan.namespaces) {
      for (;;) {
        const node = nodes[this.random.pick(founders)]
        const { life } = node
        const verifying = node.hosts.get(name)?.cluster.verify({ timeout: VERIFY_MS })
        // The node may still crash, because of an earlier write error.
        const death = new Promise<undefined>(resolve => { life?.onDeath(() => { resolve(undefined) }) })
        if (verifying !== undefined && (await Promise.race([unlessRefused(verifying), death]))?.ok === true) break
        await this.world.sleep(50)
      }
    }
  }

  /**
   * Brings rows to the disk, some in two versions, because a short run writes few by itself. Then calls `strike`, if a disk may be lost.
   * No program reads `coldKey`. Each fault has its own, because a write reads the version of its row.
   */
  private withRows (node: SimNode, keyToForge: (coldKey: string) => string, strike: (forger: RowForger) => void): void {
    if (node.hosts.size === 0 || !this.losses.mayLose()) return
    const coldKey = `${this.coldKeys++}-cold`
    const { life } = node
    const { namespace, cluster, kv } = this.random.pick([...node.hosts.values()])
    const machine = kv.state as KvMachine | undefined
    const runs = node.disk.runsOf(namespace)
    if (runs === undefined) return
    const forger = new RowForger(runs, keyToForge(coldKey))
    const isRunning = (): boolean => {
      return node.life === life && kv.state === machine && node.disk.runsOf(namespace) === runs && node.disk.store.failure === undefined
    }
    const write = async (): Promise<boolean> => {
      await cluster.set(coldKey, this.world.workload.value())
      await cluster.barrier()
      // A flush is refused while a snapshot is installed.
      return isRunning() && machine !== undefined && await machine.flush().then(() => true, () => false)
    }
    this.run((async () => {
      if (!await write()) return
      forger.remember()
      if (!await write()) return
      // A crash must be an event of its own, because it drains the promise reactions.
      this.world.scheduler.after(0, () => { if (isRunning() && this.losses.mayLose()) strike(forger) })
    })())
  }

  private run (call: Promise<unknown>): void {
    unlessRefused(call).catch((error: Error) => { this.world.fail('a call ends as documented', String(error.stack)) })
  }

  /** Returns the first of the damages, in a random order, that the disk can have. */
  private draw (node: SimNode, namespace: string, damages: readonly ByteDamage[]): Strike | undefined {
    const { slot } = this.world.watch.imageOf(node, namespace)
    for (const damage of this.random.shuffle([...damages])) {
      const strike = damageBytes(node.disk, { namespace, slot }, damage, this.random)
      if (strike === undefined) continue
      this.record(node, `has a damaged ${damage.place} (${damage.harm})`)
      return strike
    }
    return undefined
  }

  private record (node: SimNode, what: string): void {
    this.world.trace(`the disk of ${node.name} ${what}`)
    this.isDone = node.damaged = true
    this.losses.lost()
  }

  private othersHaveLogOf (node: SimNode): boolean {
    return [...node.hosts].every(([namespace, { group }]) => {
      const own = group?.status()
      return own !== undefined && this.world.nodes.every(other => {
        const status = other.hosts.get(namespace)?.group?.status()
        return status === undefined || (status.term === own.term && Math.min(status.commit, status.storedIndex) >= own.lastIndex)
      })
    })
  }

  /** Returns the incarnation, term, vote and configuration of a node in all its groups, as text. The disk may be behind the memory. */
  private epochOf (node: SimNode): string {
    return JSON.stringify([...node.hosts].map(([namespace, { group }]) => {
      const status = group?.status()
      const { hard } = this.world.watch.imageOf(node, namespace)
      return [status?.id, status?.term, status?.vote, status?.configurationIndex, hard?.term, hard?.vote]
    }))
  }
}

/** Resolves with undefined if the call ends with a documented error, which is normal among faults. */
async function unlessRefused<T> (call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (error instanceof RaftMeshError) return undefined
    throw error
  }
}
