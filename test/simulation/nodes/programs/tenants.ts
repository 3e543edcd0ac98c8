import { byteString } from '../../../../src/base/bytes.js'
import { RaftMeshError } from '../../../../src/errors.js'
import { LeaseFaults } from '../lease-faults.js'
import { Program } from './program.js'
import type { Place } from './program.js'
import type { NamespacePlan } from '../plan.js'
import type { LogReplay, Step } from '../replay.js'

/** A lease as its holder knows it. Its times use the scheduler's clock, and are never later than the true times. */
interface Assurance {
  readonly who: string
  readonly group: string
  /** The id of the lease, or the key and the token of the lock that has it. */
  readonly of: number | { readonly key: string, readonly token: number }
  /** When the request left that the group has confirmed. */
  readonly sentAt: number
  /** The lease certainly does not expire before this time. */
  readonly until: number
}

/** Short enough that the drift of the clocks stays below the grace period of the leader. */
const TTLS = [400, 600]
/** Time between two checks of a holder's leases, in ms. */
const LOOK_MS = 20
/** So many leases of one handle share requests. */
const MANY = 12

/**
 * Holders of leases and locks that meet faults at the worst moments, and an operator who revokes leases behind their backs. No lease may
 * expire while its holder counts on it, and no renewal may succeed that left after the end of its lease. This check needs no second holder.
 */
export class Tenants extends Program {
  readonly name = 'a lease lasts as long as its holder was told'
  private readonly assurances: Assurance[] = []
  private readonly faults = new LeaseFaults(this.world, this.random.fork())
  private locks = 0

  start (): void {
    const { clients, plan } = this.world
    for (const namespace of plan.namespaces) {
      for (const client of clients) {
        this.run(client, namespace, async place => { await (this.random.chance(0.6) ? this.holdLeases(place) : this.holdLock(place)) })
      }
      for (const body of [this.holdLeases, this.renewWhileRevoking, this.evict]) this.run(this.somewhere(namespace), namespace, body.bind(this))
    }
  }

  override judge (replay: LogReplay, { group }: NamespacePlan): void {
    const ends = new Map<number, Step>()
    for (const step of replay.steps.values()) for (const id of step.ended) ends.set(id, step)
    for (const { who, of, sentAt, until } of this.assurances.filter(assurance => assurance.group === group)) {
      const id = typeof of === 'number' ? of : replay.rowAt(of.key, of.token)?.lease ?? 0
      const end = ends.get(id)
      if (end === undefined) continue
      const { revision, command } = end
      if (replay.applied.before(sentAt) >= revision) {
        this.fail(`lease ${id} of ${group} has ended at revision ${revision}, and ${who} has renewed it afterwards, at ${sentAt}`)
      } else if (command?.type === 'revoke' && command.expired === true && replay.applied.before(until) >= revision) {
        this.fail(`lease ${id} of ${group} has expired at revision ${revision}, and ${who} could count on it for longer, until ${until}`)
      }
    }
  }

  private get now (): number { return this.world.scheduler.now }

  private async holdLeases (place: Place): Promise<void> {
    const { kv, life, node, namespace } = place
    const { random, faults } = this
    const ttl = random.pick(TTLS)
    const fault = random.pick(['none', 'none', 'late grant', 'late renewals', 'new leader'] as const)
    const lateMs = random.int(100, 0.6 * ttl)
    if (fault === 'late grant') faults.delayResponses(node, lateMs, lateMs)
    const leases = await Promise.all(Array.from({ length: random.pick([1, MANY]) }, async () => await kv.lease({ ttl }).catch(refusal)))
    const held = leases.filter(lease => lease !== undefined)
    if (fault === 'late grant') faults.strand(node, 1.5 * ttl)
    if (fault === 'new leader') void faults.depose(namespace, node, 2 * ttl)
    if (fault === 'late renewals') {
      faults.delayResponses(node, lateMs, ttl)
      life.after(random.int(0.5 * ttl, ttl), () => { faults.strand(node, 1.5 * ttl) })
    }
    try {
      await this.watch(place, 1.5 * ttl, () => {
        const lasting = held.filter(lease => lease.remaining() > 0)
        for (const lease of lasting) this.assure(place, lease.id, ttl, this.now, lease.remaining())
        return lasting.length > 0
      })
    } finally {
      // A lease that its holder has lost is left to expire.
      await Promise.all(held.filter(({ signal }) => !signal.aborted).map(async lease => { await lease[Symbol.asyncDispose]() }))
    }
  }

  /** Takes a lock that nobody else wants. Its holder has only a signal, so it must outlive its lease to show a mistake. */
  private async holdLock (place: Place): Promise<void> {
    const { kv, node, namespace: { group } } = place
    const { random, faults } = this
    const ttl = random.pick(TTLS)
    // The client must know the leader, or the lost responses would be those of its search.
    await kv.barrier()
    if (random.chance(0.7)) faults.loseResponses(node, random.int(100, 0.6 * ttl))
    const held = await kv.lock(`own ${++this.locks}`, { ttl })
    const of = { key: byteString(held.key), token: held.token }
    if (random.chance(0.7)) faults.strand(node, 1.5 * ttl)
    try {
      await this.watch(place, 1.5 * ttl, () => {
        if (!held.signal.aborted) this.assurances.push({ who: node.name, group, of, sentAt: -Infinity, until: this.now })
        return !held.signal.aborted
      })
    } finally {
      await held[Symbol.asyncDispose]()
    }
  }

  /** Renews a lease by hand while its revocation is under way. */
  private async renewWhileRevoking (place: Place): Promise<void> {
    const { kv, life, namespace } = place
    const { random } = this
    const { id, ttl } = await kv.leases.grant({ ttl: random.pick(TTLS) })
    if (random.chance(0.3)) this.faults.stallLeader(namespace, random.int(20, 100))
    const revoking = kv.leases.revoke(id).catch(refusal)
    for (let left = 3; left > 0; left--) {
      await life.sleep(random.exponential(10))
      const sentAt = this.now
      if (await kv.leases.keepAlive(id).catch(refusal) === undefined) break
      this.assure(place, id, ttl, sentAt, ttl)
    }
    await revoking
    await life.sleep(random.exponential(100))
  }

  /** Revokes the lease of any program. */
  private async evict ({ kv, life }: Place): Promise<void> {
    await life.sleep(this.random.exponential(100))
    const leases = await kv.leases.list()
    if (leases.length > 0) await kv.leases.revoke(this.random.pick(leases).id)
  }

  /** Calls `look` regularly, until it returns false or the time is over. A holder whose clock has stood still is promised nothing. */
  private async watch ({ life }: Place, forMs: number, look: () => boolean): Promise<void> {
    const end = this.now + forMs
    while (life.alive && !life.clock.stoodStill && this.now < end && !this.stopped && look()) await life.sleep(LOOK_MS)
  }

  /** Records that a lease had `remaining` ms left at the time `at`, by the clock of its holder. */
  private assure ({ node, namespace: { group }, life }: Place, id: number, ttl: number, at: number, remaining: number): void {
    const { drift } = this.world.plan
    if (!life.alive) return
    this.assurances.push({ who: node.name, group, of: id, sentAt: at - (ttl - remaining) / (1 - drift), until: at + remaining / (1 + drift) })
  }
}

/** Turns a documented error into undefined. */
function refusal (error: unknown): undefined {
  if (!(error instanceof RaftMeshError)) throw error
}
