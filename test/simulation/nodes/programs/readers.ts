import { Program } from './program.js'
import { contradiction } from './versions.js'
import type { Handle, Place } from './program.js'
import type { Told } from './versions.js'
import type { NamespacePlan } from '../plan.js'
import type { LogReplay } from '../replay.js'
import type { Cluster } from '../../../../src/api/api.js'

/** Number of barriers in a row. */
const ROUNDS = 3
/** Longest pause between two reads that have no barrier of their own. */
const PAUSE_MS = 100

/**
 * Loops `barrier()` and a stale read on every member, while members are removed and join again with an empty store. A read may fail, but it
 * never misses a write that was acknowledged before an earlier barrier of its handle.
 */
export class Readers extends Program {
  readonly name = 'a stale read after a barrier is up to date'
  private readonly told: Told[] = []
  /** The revision that the last barrier of each handle covers. */
  private readonly floors = new WeakMap<Handle, number>()

  start (): void {
    const { nodes, plan: { every, namespaces } } = this.world
    if (every.remove === Infinity && every.removeUnheard === Infinity) return
    for (const namespace of namespaces) {
      for (const index of [...namespace.founders, ...namespace.late]) {
        this.run(nodes[index], namespace, async place => { await this.readAfterBarriers(place) })
        this.run(nodes[index], namespace, async place => { await this.readAtChanges(place) })
      }
    }
  }

  override judge (replay: LogReplay, { group }: NamespacePlan): void {
    for (const told of this.told) {
      const wrong = told.group === group ? contradiction(told, replay) : undefined
      if (wrong !== undefined) this.fail(`${told.who} in ${group}: ${wrong}`)
    }
  }

  private async readAfterBarriers (place: Place): Promise<void> {
    const { scheduler, workload } = this.world
    for (let round = 0; round < ROUNDS && !this.stopped; round++) {
      const floor = workload.known(place.namespace).before(scheduler.now)
      await place.kv.barrier()
      this.floors.set(place.kv, floor)
      await this.read(place)
    }
  }

  /** Reads whenever the state of the member changes. A removal takes only a few ms, so reads at random times would seldom meet one. */
  private async readAtChanges (place: Place): Promise<void> {
    const cluster = place.kv as Cluster
    let wake = (): void => {}
    const onState = (): void => { wake() }
    cluster.addEventListener('state', onState)
    try {
      while (!this.stopped) {
        await new Promise<void>(resolve => {
          wake = resolve
          place.life.after(PAUSE_MS, resolve)
        })
        await this.read(place)
      }
    } finally {
      cluster.removeEventListener('state', onState)
    }
  }

  private async read ({ node, namespace: { group }, kv, life }: Place): Promise<void> {
    const { scheduler, workload } = this.world
    const key = this.random.pick(workload.keys)
    const floor = this.floors.get(kv) ?? 0
    const { row, revision } = await kv.read(key, { consistency: 'stale' })
    if (!life.alive) return
    this.told.push({ who: node.name, group, floor, at: scheduler.now, type: 'read', key, row, revision, consistency: 'stale' })
    this.trace(() => `${node.name} ${group} read ${key} at revision ${revision}, after a barrier that covers revision ${floor}`)
  }
}
