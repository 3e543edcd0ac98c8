import { Violation } from '../oracle.js'
import type { PoolWorld } from './pool-world.js'
import type { SimNode } from '../sim-node.js'
import type { Client, Pool, PoolPlacement } from '../../../../src/api/api.js'

const CALL_MS = 200_000
/** The ttl of the old group's lease, in ms. */
const LEASE_MS = 3_000
/** Time after which a crashed node has restarted, or has lost its presence, in ms. */
const SETTLE_MS = 15_000
const WRITE_MS = 400
const TRIES = 4

/** An operator restores or recovers the name `a` while programs write to it, and repeats or gives up what a crash has interrupted. */
export class AdoptionStory {
  private readonly backup: Uint8Array[] = []
  private readonly keysOfBackup: readonly string[]
  private readonly old: Client
  private readonly user: SimNode
  private revision = 0
  private isOver = false

  constructor (private readonly world: PoolWorld, private readonly kind: 'restore' | 'recovery', placement: PoolPlacement) {
    const holders = placement.nodes.map(peer => world.nodeOf(peer) as SimNode)
    this.user = world.nodes.find(node => !holders.includes(node)) as SimNode
    this.keysOfBackup = [...world.ledger.keysOf(placement.clusterId as string)]
    this.old = world.await('a backup is made', CALL_MS, async () => {
      for await (const piece of holders[0].hosts.get(placement.namespace)?.cluster.backup() ?? []) this.backup.push(piece)
      const old = await world.write(this.user, 'a') as Client
      this.revision = (await old.read('k1')).revision
      return old
    })
    if (kind === 'restore') {
      world.await('a lease is granted', CALL_MS, async () => { await this.hold() })
      return
    }
    world.pass(1_000)
    // With its three founders as the only voters, the directory could lose its majority too.
    world.whenDirectoryIsFull()
    for (const node of holders.slice(1)) {
      world.lost.add(node)
      world.crash(node)
    }
    world.pass(2 * SETTLE_MS)
  }

  /** `givesUp`: after a failure, the operator first cancels the adoption. */
  run (givesUp: boolean): void {
    const { world, user } = this
    world.ledger.adopting('a', this.kind === 'restore' ? this.keysOfBackup : undefined)
    for (const kept of [this.old, undefined]) void this.writeOn(kept)
    let isAdopted = this.call(user, async pool => await this.adopt(pool, this.kind)) !== undefined
    this.isOver = true
    for (let tries = 1; !isAdopted; tries++) {
      if (tries > TRIES) throw new Violation('an adoption can be repeated', world.describe())
      world.pass(SETTLE_MS)
      const [node] = world.pools.keys()
      const isCancelled = givesUp && tries === 1 && this.call(node, async pool => await pool.cancelRestore('a')) === true
      if (isCancelled && this.kind === 'restore' && world.await('a is written', CALL_MS, async () => await world.write(node, 'a')) === undefined) {
        throw new Violation('the old group goes on after an adoption is given up', world.describe())
      }
      isAdopted = this.call(node, async pool => await this.repeat(pool)) !== undefined
    }
  }

  /** Call it when the pool is whole. */
  check (): void {
    const [node] = this.world.pools.keys()
    const revision = this.call(node, async pool => (await (await pool.open('a')).read('k1')).revision) ?? 0
    if (revision <= this.revision) throw new Violation('revisions only rise', `${revision} follows ${this.revision}`)
    const isLeft = (other: SimNode): boolean => other.disk.rows().some(([key]) => /incoming\/| founding\//.test(Buffer.from(key).toString('latin1')))
    const untidy = this.world.nodes.find(other => other.up && isLeft(other))
    if (untidy !== undefined) throw new Violation('an adoption leaves nothing behind', untidy.name)
  }

  private async repeat (pool: Pool): Promise<unknown> {
    const { lacking } = await pool.status()
    const { restoring, clusterId } = await pool.find('a') as PoolPlacement
    if (restoring === undefined && clusterId !== this.old.clusterId && lacking.every(({ hasMajority }) => hasMajority)) return true
    return await this.adopt(pool, this.kind).catch(async (error: Error) => {
      if (error.name !== 'NotFoundError') throw error
      // The last copy is lost.
      this.world.ledger.adopting('a', this.keysOfBackup)
      return await this.adopt(pool, 'restore')
    })
  }

  private async adopt (pool: Pool, kind: 'restore' | 'recovery'): Promise<unknown> {
    const { backup, world } = this
    const missingStayOff = world.lost.size > 0
    const from = async function * (): AsyncGenerator<Uint8Array> { yield * backup }
    return kind === 'recovery' ? await pool.recover('a', { missingStayOff }) : await pool.restore('a', { from: from(), replace: true, missingStayOff })
  }

  /** A holder that never hears of the end of the group counts on its lease for the whole ttl. */
  private async hold (): Promise<void> {
    const { world, old } = this
    const sentAt = world.scheduler.now
    await old.lease({ ttl: LEASE_MS })
    world.ledger.leased(old.clusterId as string, sentAt + LEASE_MS)
  }

  private async writeOn (kept: Client | undefined): Promise<void> {
    const { world, user } = this
    for (const life = user.alive; !this.isOver && life.alive; await life.sleep(WRITE_MS)) await world.write(user, 'a', kept)
  }

  private call<T> (node: SimNode, use: (pool: Pool) => Promise<T>): T | undefined {
    return this.world.await(`the ${this.kind} ends`, CALL_MS, async () => await this.world.call(node, `the ${this.kind}`, use))
  }
}
