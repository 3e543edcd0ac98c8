import type { MemberId, Message } from '../../src/raft/types.js'
import type { Plan } from './plan.js'
import { TICK_MS } from './plan.js'
import type { Random } from './random.js'
import type { Scheduler } from './scheduler.js'

/** Loses, delays, repeats and reorders messages, and cuts links in one or both directions. */
export class CoreNetwork {
  private readonly cut = new Set<string>()
  /** Additional latency of each link, in ms. */
  private readonly slowed = new Map<string, number>()
  /** Additional latency of all appends, in ms. Real links have a lane for them, so other messages overtake. */
  appendLagMs = 0
  /** Additional latency of all acknowledgements, in ms. */
  ackLagMs = 0
  /** Members that drop the entries that they get, as the engine does on a full disk. */
  readonly full = new Set<MemberId>()
  private healed = false

  constructor (
    private readonly plan: Plan,
    private readonly random: Random,
    private readonly scheduler: Scheduler,
    private readonly deliver: (message: Message) => void
  ) {}

  blocked (from: MemberId, to: MemberId): boolean {
    return this.cut.has(`${from}>${to}`)
  }

  block (from: MemberId, to: MemberId): void {
    this.cut.add(`${from}>${to}`)
  }

  unblock (from: MemberId, to: MemberId): void {
    this.cut.delete(`${from}>${to}`)
  }

  /** Delays all later messages on this link by `ms`. 0 removes the delay. */
  slow (from: MemberId, to: MemberId, ms: number): void {
    this.slowed.set(`${from}>${to}`, ms)
  }

  /** Ends all faults. Messages that are already delayed still arrive late. */
  heal (): void {
    this.healed = true
    this.cut.clear()
    this.slowed.clear()
    this.appendLagMs = this.ackLagMs = 0
    this.full.clear()
  }

  /** Returns whether a message that is sent now gets lost. */
  loses (from: MemberId, to: MemberId): boolean {
    return this.blocked(from, to) || (!this.healed && this.random.chance(this.plan.network.loss))
  }

  delay (): number {
    const { minMs, meanMs, straggle, straggleMs } = this.plan.network
    // After healing, latency is limited, because timeouts must be long enough for their network.
    if (this.healed) return Math.min(minMs + this.random.exponential(meanMs), this.plan.electionTicks * TICK_MS / 20)
    if (this.random.chance(straggle)) return Math.min(this.random.exponential(straggleMs), 6 * this.plan.electionTicks * TICK_MS)
    return minMs + this.random.exponential(meanMs)
  }

  send (message: Message): void {
    const { from, to } = message
    if (this.loses(from, to) || (this.full.has(to) && message.type === 'append' && message.entries.length > 0)) return
    const copies = !this.healed && this.random.chance(this.plan.network.duplicate) ? 2 : 1
    const lag = message.type === 'append' ? this.appendLagMs : message.type === 'append-reply' ? this.ackLagMs : 0
    for (let i = 0; i < copies; i++) {
      // Messages that are in flight still arrive after a cut. Such late messages cause stale reads.
      this.scheduler.after(this.delay() + (this.slowed.get(`${from}>${to}`) ?? 0) + lag, () => this.deliver(message))
    }
  }
}
