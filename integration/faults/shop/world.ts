import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Customers } from './customers.js'
import { Ledger } from './ledger.js'
import { Machine } from './machine.js'
import { Monitor } from './monitor.js'
import { Platform } from './platform.js'
import type { Version } from './app/types.js'
import type { Receipt } from './customers.js'
import type { Lost } from './judge.js'
import type { Release } from './releases.js'
import type { Replica } from './replica.js'
import type { Timeline } from './timeline.js'
import type { Network } from '../network.js'
import type { Random } from '../../../test/simulation/random.js'

export const NAMESPACE = '/raft/shop'
/** The version of the first deploy. */
export const FOUNDING: Version = { found: [NAMESPACE] }
export const BACKUP_EVERY_MS = 20_000

/** Limit from the end of a fault until the whole shop serves. A dead holder keeps its lock for up to two ttls, and a replica must start. */
export const SERVICE_MS = 45_000

export interface WorldInit {
  readonly timeline: Timeline
  readonly network: Network
  /** The release that is judged. */
  readonly release: Release
  readonly random: Random
}

/** The shop with everything around it: machines, platform, customers, monitoring and the place of its backups. */
export class ShopWorld implements AsyncDisposable {
  readonly timeline: Timeline
  readonly network: Network
  readonly release: Release
  readonly key = randomBytes(32).toString('base64')
  readonly backups: { readonly to: string, readonly every: number, readonly keep: number }
  readonly ledger: Ledger
  readonly platform: Platform
  readonly customers: Customers
  readonly monitor: Monitor
  /** The id of production's group, from its first backups. */
  cluster: string | undefined
  lost: Lost | undefined

  private constructor ({ timeline, network, release, random }: WorldInit, readonly machines: readonly Machine[], readonly drillMachine: Machine) {
    this.timeline = timeline
    this.network = network
    this.release = release
    const { directory } = timeline.journal
    this.backups = { to: join(directory, 'backups'), every: BACKUP_EVERY_MS, keep: 5 }
    this.ledger = new Ledger(join(directory, 'ledger.jsonl'))
    this.platform = new Platform({
      timeline,
      machines,
      settings: { namespace: NAMESPACE, key: this.key, backups: this.backups, ledger: this.ledger.path },
      onReady: (replica, startedAt) => { void this.#checkCaughtUp(replica, startedAt) }
    })
    this.customers = new Customers(this.platform, timeline, random)
    this.monitor = new Monitor(this.platform, timeline, this.ledger, NAMESPACE)
  }

  static async create (init: WorldInit): Promise<ShopWorld> {
    const { network, timeline: { journal: { directory } } } = init
    const machines: Machine[] = []
    // Every third machine has the real disk, whose syncs take time.
    for (const [i, name] of [...'abcdefg'].entries()) machines.push(await Machine.create(name, network, directory, i % 3 !== 0))
    return new ShopWorld(init, machines, await Machine.create('drill', network, directory, false))
  }

  /** Resolves when each replica has taken an order and shown its result, the lock has a holder that writes, and the cron job has caught up. */
  async untilServing (): Promise<void> {
    const began = Date.now()
    const { platform, customers, ledger, timeline } = this
    await Promise.all([
      ...platform.replicas.map(async replica => {
        const order = customers.next(`owner-${replica.name}`)
        let receipt: Receipt | undefined
        await timeline.expect(`${replica.name} is ready, takes an order and has its result`, SERVICE_MS, async () => {
          return replica.isReady && await customers.hasResult(replica, receipt ??= await customers.order(replica, order))
        })
      }),
      timeline.expect('the lock has a holder that writes', SERVICE_MS, () => (ledger.last('stock')?.at ?? 0) > began),
      timeline.expect('the cron job has caught up', SERVICE_MS, () => (ledger.last('tick')?.tick ?? 0) > began)
    ])
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    const leaving = this.customers.stop()
    await this.monitor[Symbol.asyncDispose]()
    await this.platform[Symbol.asyncDispose]()
    await leaving
    this.ledger[Symbol.dispose]()
  }

  /** Acts on the word "ready": the replica's own copy must have the orders from before its start. */
  async #checkCaughtUp (replica: Replica, startedAt: number): Promise<void> {
    const receipt = this.customers.receipts.findLast(({ at }) => at < startedAt && at > (this.lost?.to ?? 0))
    if (receipt === undefined || replica.release !== this.release) return
    try {
      if (!await replica.call('knows', receipt)) this.timeline.violation(`${replica.name} is ready, and lacks the order ${receipt.id} from before its start`)
    } catch (error) {
      this.timeline.journal.note('platform', `${replica.name} was ready, and could not look up an order: ${String(error)}`)
    }
  }
}
