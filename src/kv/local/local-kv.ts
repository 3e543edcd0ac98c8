import { InvalidArgumentError, messageOf, UnavailableError, UnknownOutcomeError } from '../../errors.js'
import { bounded } from '../../base/async/signals.js'
import { prefixRange } from '../../base/bytes.js'
import { encodeKvCommand, isPlainWrite, quotaBudget } from '../index.js'
import { hasDatedPush } from '../definitions/dated-pushes.js'
import { ChangeFeed } from './change-feed.js'
import { CronOnDemand } from './cron-on-demand.js'
import { whenExpiriesStored } from './expiry-wait.js'
import { followAdmission, loadingError, whenFresh } from './fresh-state.js'
import { ClockKeeper, noStampError, withStamp } from '../leader/clock-keeper.js'
import { HistoryKeeper } from '../leader/history-keeper.js'
import { IdleConsumers } from '../leader/idle-consumers.js'
import { LeaseKeeper } from '../leader/lease-keeper.js'
import { LiveTopics } from '../leader/live.js'
import { LockMonitor } from '../leader/lock-monitor.js'
import { QueueMonitor } from '../leader/queue-monitor.js'
import { QuotaCounter } from '../leader/quota-counter.js'
import { whenGrantApplied } from '../leader/recent-grants.js'
import { CRON_ROWS } from '../commands/kv-types.js'
import { dueTimeOf, ttlAt } from '../rules/expiry.js'
import { PendingWrite } from '../../requests/protocol/pending-write.js'
import { TicketCounter } from './ticket-counter.js'
import type { Deadlines } from '../../base/async/signals.js'
import type { Share } from '../../scheduling/scheduler.js'
import type { ClockKeeperInit, MemberClocks } from '../leader/clock-keeper.js'
import type { OriginNote } from '../leader/downtime.js'
import type { WorkReading } from '../leader/work-reading.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { RequestOptions } from '../../requests/protocol/leader-call.js'
import type { RequiredFreshness, RowWithTtl } from '../../requests/protocol/queries.js'
import type { CronScheduler } from '../../recipes/cron/scheduler.js'
import type { ReadKeys } from './expiry-wait.js'
import type { FreshStateInit, OpenState } from './fresh-state.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Log } from '../../base/log.js'
import type { KvState } from '../../machine/types.js'

/** A member counts as one with readers for this long after a read, in ms. */
const READERS_STAY_MS = 10_000

export interface LocalKvInit extends FreshStateInit {
  readonly options: Pick<ResolvedJoinOptions, 'history' | 'fixedLimits' | 'machine' | 'timings'>
  readonly log: Log
  readonly share: Share
  readonly deadlines: Deadlines
  readonly onRead?: () => void
  readonly makeScheduler: () => CronScheduler
  readonly exchangeClocks: ClockKeeperInit['exchange']
}

/** The KV, as new as the caller wants it. */
export interface ReadableKv {
  readonly kv: KvState
  readonly feed: ChangeFeed
  readonly tickets: TicketCounter
  /** Returns how old the state may be, in ms. */
  readonly age: () => number
  readonly clock: Pick<ClockKeeper, 'time'>
  /** The read must leave out the keys that have expired at this time. Undefined if none has. */
  readonly expiredAt?: number | undefined
}

/** The services that only the leader provides. */
interface LeaderServices {
  readonly leases: LeaseKeeper, readonly live: LiveTopics, readonly history: HistoryKeeper, readonly quota: QuotaCounter
  readonly consumers: IdleConsumers
}

interface OpenKv extends OpenState {
  readonly group: GroupHandle
  readonly state: KvState
  readonly feed: ChangeFeed
  readonly tickets: TicketCounter
  readonly cron: CronOnDemand
  readonly time: ClockKeeper
  /** Created when this member first leads. */
  leader?: LeaderServices
  /** Set while this member leads. */
  queues?: QueueMonitor | undefined
  /** Set from the first scrape at which this member leads. */
  locks?: LockMonitor | undefined
}

/** The built-in KV on this member while a group is open: reads and watches, and on the leader also leases, topics, history and cron. */
export class LocalKv {
  #open: OpenKv | undefined
  #readAt = -Infinity

  constructor (private readonly init: LocalKvInit) {}

  get scheduler (): CronScheduler | undefined { return this.#open?.cron.scheduler }

  /** Undefined unless this member leads. */
  get queues (): QueueMonitor | undefined { return this.#open?.queues }

  /** The present state. Undefined while no KV is open. */
  get state (): KvState | undefined { return this.#open?.state }

  /** Whether a caller waits for a change on this member, or has read from it lately. */
  get hasReaders (): boolean { return (this.#open?.feed.waiting ?? 0) > 0 || this.init.clock.now() - this.#readAt < READERS_STAY_MS }

  get hasLeases (): boolean { return (this.#open?.state.leaseCount ?? 0) > 0 }

  /** Resolves with undefined if the rows cannot be read. The group reports such a failure by itself. */
  async hasCronJobs (): Promise<boolean | undefined> {
    const { gte: from, lt: to } = prefixRange(CRON_ROWS)
    return await this.#open?.state.rows({ from, to, limit: 1 }).then(({ rows }) => rows.length > 0, (error: unknown) => {
      this.init.log('cron: the rows of the jobs cannot be read: %s', messageOf(error))
      return undefined
    })
  }

  /** The last revision that this member has applied. Undefined while no KV is open. */
  get revision (): number | undefined { return this.#open?.state.revision }

  /**
   * The services that only the leader provides. Call this on a member that leads.
   *
   * @throws UnavailableError while no KV is open
   */
  get atLeader (): Pick<LeaderServices, 'consumers' | 'leases' | 'live'> {
    if (this.#open === undefined) throw this.#loading()
    return this.#leaderServices(this.#open)
  }

  /** Undefined until this member has led. */
  get consumers (): IdleConsumers | undefined { return this.#open?.leader?.consumers }

  /** @throws InvalidArgumentError if the program gave the namespace its own state machine. `what`: the operation, for the message. */
  checkBuiltIn (what: string): void {
    if (this.init.options.machine !== undefined) {
      throw new InvalidArgumentError(`${this.init.member.namespace} has a state machine of its own: use apply, not ${what}`)
    }
  }

  /** See {@link ClockKeeper.resuming}. */
  get resuming (): Promise<void> | undefined { return this.#open?.time.resuming }

  /** See {@link ClockKeeper.stamp}. */
  stamp (write: PendingWrite): Uint8Array {
    // The group closes later than the KV, and would take the command without its time.
    return this.#open?.time.stamp(write) ?? withStamp(write, () => { throw noStampError(this.init.member.namespace) }, true)
  }

  /** Takes the clocks of another member, and returns this member's. */
  compareClocks ({ reading }: MemberClocks): MemberClocks {
    if (this.#open === undefined) throw this.#loading()
    this.#open.time.offer(reading)
    return this.#open.time.clocks
  }

  /**
   * Returns what the result of an applied write must wait for, if anything. An item whose date has passed is then ready when its push
   * resolves.
   */
  datesCheckedAfter (write: PendingWrite): Promise<void> | undefined {
    const checking = this.#open?.time.checkingDates
    if (checking === undefined) return undefined
    return write.commands.some(one => !isPlainWrite(one.bytes) && hasDatedPush(one.decoded)) ? checking : undefined
  }

  /** See {@link whenGrantApplied}. Call this on a member that leads. */
  async whenGrantApplied (lease: number, { timeoutMs, signal }: RequestOptions): Promise<void> {
    if (this.#open === undefined) throw this.#loading()
    const { deadlines, member: { namespace } } = this.init
    const late = (): Error => new UnavailableError(`The leader of ${namespace} could not look up lease ${lease} in time: try again`)
    const { group, state } = this.#open
    await bounded(whenGrantApplied({ group, state, deadlines }, lease), { deadlines, ms: timeoutMs, signal, late })
  }

  open (group: GroupHandle, state: KvState, origin: OriginNote): void {
    const { clock, log, makeScheduler, exchangeClocks } = this.init
    const feed = new ChangeFeed(state)
    const cron = new CronOnDemand({ state, feed, makeScheduler, prefix: CRON_ROWS, log })
    const time = new ClockKeeper({ group, state, clock, log, origin, exchange: exchangeClocks })
    this.#open = { group, state, feed, cron, time, tickets: new TicketCounter(state), readableFrom: 0 }
    followAdmission(this.#open, group)
  }

  /** Starts or stops what only a leader does: leases, topics, history and cron. `term`: the term in which this member leads, if it does. */
  lead (term: number | undefined): void {
    const open = this.#open
    if (open === undefined) return
    const leads = term !== undefined
    const services = leads ? this.#leaderServices(open) : open.leader
    services?.leases.update(leads)
    services?.live.lead(term)
    services?.history.update(leads)
    services?.quota.update(leads)
    if (!leads) services?.consumers.dismiss()
    if (!leads) {
      open.queues?.close()
      open.locks?.close()
      open.locks = undefined
    }
    open.queues = leads
      ? open.queues ?? new QueueMonitor(open.state, this.init.clock, this.init.share)
      : undefined
    open.time.update(term)
    if (leads) open.cron.start()
    else open.cron.stop()
  }

  /** Never rejects, because one namespace that has closed or failed must not cost a node all its metrics. */
  async readWork (): Promise<WorkReading> {
    try {
      const open = this.#open
      const locks = open?.queues === undefined ? undefined : await (open.locks ??= new LockMonitor(open.state, this.init.clock)).read()
      return { queues: await this.queues?.read() ?? [], jobs: this.scheduler?.readJobs() ?? [], locks }
    } catch (error) {
      this.init.log.error('cannot read the queues, cron jobs and locks for their metrics: %s', messageOf(error))
      return { queues: [], jobs: [] }
    }
  }

  /** Wakes the waiting watches, so that they continue with another member if this one cannot serve them. */
  wakeWatches (): void { this.#open?.feed.lookAgain() }

  close (): void {
    if (this.#open === undefined) return
    const { cron, leader, feed, time, queues, locks } = this.#open
    time.close()
    queues?.close()
    locks?.close()
    cron.stop()
    leader?.leases.close()
    leader?.live.close()
    leader?.history.close()
    leader?.quota.close()
    leader?.consumers.dismiss()
    feed.close()
    this.#open = undefined
  }

  /** Resolves with the KV once this member has applied everything that the consistency asks for. A read of rows names its `keys`. */
  readable (wanted: RequiredFreshness, options: RequestOptions, keys?: ReadKeys): Promise<ReadableKv> {
    const { clock, deadlines, member: { namespace } } = this.init
    const endsAt = (this.#readAt = clock.now()) + options.timeoutMs
    this.init.onRead?.()
    const read = (open: OpenKv, age: () => number): ReadableKv | Promise<ReadableKv> => {
      if (keys === undefined || !open.time.mayReadExpired) return readableOf(open, age)
      const checkOpen = (): void => { if (open !== this.#open) throw this.#loading() }
      const wait = { namespace, keys, wanted, deadlines, signal: options.signal, timeLeft: () => endsAt - clock.now(), checkOpen }
      return whenExpiriesStored(open, wait).then(expiredAt => ({ ...readableOf(open, age), expiredAt }))
    }
    if (this.#open?.time.mayBeOverdue !== false && wanted.consistency !== 'stale') return this.#afterOverdue(wanted, options, read)
    return whenFresh(this.init, () => this.#open, wanted, options, read)
  }

  async #afterOverdue (
    wanted: RequiredFreshness, options: RequestOptions, read: (open: OpenKv, age: () => number) => ReadableKv | Promise<ReadableKv>
  ): Promise<ReadableKv> {
    const { clock, deadlines } = this.init
    const endsAt = clock.now() + options.timeoutMs
    return await whenFresh(this.init, () => this.#open, wanted, options, async (open, age) => {
      const { overdue } = open.time
      if (overdue === undefined) return await read(open, age)
      await bounded(overdue, { deadlines, ms: (endsAt - clock.now()) / 2, signal: options.signal })
      return await whenFresh(this.init, () => this.#open, wanted, { ...options, timeoutMs: Math.max(0, endsAt - clock.now()) }, read)
    })
  }

  #leaderServices (open: OpenKv): LeaderServices { return open.leader ??= makeLeaderServices(open, this.init) }

  #loading (): Error { return loadingError(this.init.member.namespace) }
}

/** Returns a row as a program sees it, which is not at all once it has expired. */
export function presentRow (
  { kv, clock, expiredAt }: Pick<ReadableKv, 'clock' | 'expiredAt' | 'kv'>, key: Uint8Array, withTtl = false
): RowWithTtl | undefined {
  const row = kv.rowNow(key)
  if (row === undefined || (expiredAt === undefined && !withTtl)) return row
  const due = dueTimeOf({ row: name => kv.rowNow(name) }, row)
  if (due === undefined) return row
  if (expiredAt !== undefined && due <= expiredAt) return undefined
  return withTtl ? { ...row, ttl: ttlAt(due, clock.time()) } : row
}

function readableOf ({ state, feed, tickets, time }: OpenKv, age: () => number): ReadableKv {
  return { kv: state, feed, tickets, clock: time, age }
}

function makeLeaderServices ({ group, state, feed, time }: OpenKv, init: LocalKvInit): LeaderServices {
  const { member: { namespace }, clock, options, log } = init
  const propose = async (command: Uint8Array): Promise<{ result: Uint8Array }> => {
    const [done] = await group.propose([time.stamp(PendingWrite.of(command))])
    if (done === undefined) throw new UnknownOutcomeError('The engine answered a proposal with nothing')
    return done
  }
  const leads = (): number | undefined => {
    if (group.failure !== undefined) return undefined
    const { role, term } = group.status()
    return role === 'leader' ? term : undefined
  }
  return {
    consumers: new IdleConsumers({ state, feed, clock, log }),
    live: new LiveTopics(namespace, clock),
    leases: new LeaseKeeper({
      namespace, state, clock, log,
      heartbeatMs: options.timings.heartbeatMs,
      group: {
        leads, propose,
        lastApplyLagMs: () => group.lastApplyLagMs,
        readIndex: async () => await group.readIndex(),
        confirmLeader: async () => { await group.confirmLeader() },
        unapplied: after => group.unapplied(after)
      }
    }),
    quota: new QuotaCounter({ state, clock, log, propose }),
    history: new HistoryKeeper({
      state, clock, log,
      policy: options.history,
      quotaBytes: () => options.fixedLimits?.history === true ? undefined : quotaBudget(state.quota),
      compact: async revision => { await propose(encodeKvCommand({ type: 'compact', revision })) }
    })
  }
}
