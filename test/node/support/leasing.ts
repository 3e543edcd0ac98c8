import { NotLeaderError } from '../../../src/errors.js'
import { decodeKvCommand } from '../../../src/kv/index.js'
import { encodeKvResult } from '../../../src/kv/definitions/kv-result.js'
import { LeaseKeeper } from '../../../src/kv/leader/lease-keeper.js'
import { ManualClock } from './manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { Entry } from '../../../src/raft/types.js'
import type { KvObserver } from '../../../src/machine/types.js'

/** A clock whose time can also pass without firing any timer. */
export class StallingClock extends ManualClock {
  private stalled = 0
  override now (): number { return super.now() + this.stalled }
  stall (ms: number): void { this.stalled += ms }
}

/** The leases of a group, and the lease keeper of one member. The test decides about proposals and confirmations. */
export class Leasing {
  readonly clock = new StallingClock()
  readonly leases = new Map<number, number>()
  readonly observers = new Set<KvObserver>()
  /** The lease ids of each proposed revocation. */
  readonly revoked: number[][] = []
  term: number | undefined
  revision = 0
  /** Runs before a proposal is applied. */
  beforePropose: (ids: readonly number[]) => Promise<void> = async () => {}
  /** Maximum number of leases that one revocation ends. */
  perRevoke = Infinity
  confirm: () => Promise<void> = async () => {}
  keysPerLease = 0
  /** Set if the leases are those of tickets. */
  peer: string | undefined
  applyMs = 0
  readonly claims = new Map<number, string>()
  readonly #log: Entry[] = []
  #applied = 0
  readonly #reads: Array<() => void> = []
  readonly keeper = this.makeKeeper()

  makeKeeper (): LeaseKeeper {
    return new LeaseKeeper({
      namespace: '/raft/t',
      clock: this.clock,
      heartbeatMs: 50,
      log: silentLog,
      state: {
        leases: () => this.leases,
        leaseKeyCount: () => this.keysPerLease,
        leasePeer: () => this.peer,
        leaseClaim: id => this.claims.get(id),
        observe: observer => { this.observers.add(observer); return () => { this.observers.delete(observer) } }
      },
      group: {
        leads: () => this.term,
        lastApplyLagMs: () => this.applyMs,
        confirmLeader: async () => { await this.confirm() },
        readIndex: async () => {
          await this.confirm()
          if (this.#applied < this.#log.length) await new Promise<void>(resolve => { this.#reads.push(resolve) })
        },
        unapplied: after => ({ applied: this.#applied, entries: this.#log.slice(Math.max(after, this.#applied)) }),
        propose: async bytes => {
          const command = decodeKvCommand(bytes)
          if (command.type !== 'revoke' || !command.expired) throw new Error(`unexpected ${command.type}`)
          if (this.term === undefined) throw new NotLeaderError('does not lead')
          this.revoked.push([...command.leases])
          await this.beforePropose(command.leases)
          const ended = command.leases.filter(id => this.leases.has(id)).slice(0, this.perRevoke)
          this.end(...ended)
          return { result: encodeKvResult({ ok: true, type: 'counted', revision: ++this.revision, count: ended.length }) }
        }
      }
    })
  }

  /** Commits an entry. Reads wait until {@link applyBacklog}. */
  commit (data: Uint8Array, kind: Entry['kind'] = 'command'): void {
    this.#log.push({ index: this.#log.length + 1, term: this.term ?? 0, time: 0, kind, data })
  }

  /** `ended`: the leases that the backlog ends. */
  applyBacklog (...ended: number[]): void {
    this.end(...ended)
    this.#applied = this.#log.length
    for (const resolve of this.#reads.splice(0)) resolve()
  }

  grant (ttl: number): number {
    const id = ++this.revision
    this.leases.set(id, ttl)
    for (const { leases } of this.observers) leases?.({ granted: [{ id, ttl }], ended: [] })
    return id
  }

  end (...ids: number[]): void {
    for (const id of ids) this.leases.delete(id)
    for (const { leases } of this.observers) leases?.({ granted: [], ended: ids })
  }

  lead (term: number | undefined): void {
    this.term = term
    this.keeper.update(term !== undefined)
  }
}
