import { LeaseNotFoundError, messageOf, NamespaceDeletedError, NotAuthorizedError, TooLargeError } from '../../errors.js'
import { logFailure } from '../../base/log.js'
import { hasMoved } from './granting-group.js'
import { claimsOf } from '../../base/lease-claim.js'
import type { LeaseClaim } from '../../base/lease-claim.js'
import type { ClaimedLease } from './granting-group.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'

/** Number of renewals within one ttl. */
const RENEWALS = 3
/** Renewals are sent at multiples of this fraction of the ttl, so that many leases share a timer and a request. */
const STEPS = 15
/** A request is overdue after this part of the ttl. The next one is sent then, because the member may be dead. */
const OVERDUE = { part: 1 / 4, maxMs: 5_000 }
/** Least time from the sending of a request that has failed to the next one. */
const RETRY = { part: 1 / 12, maxMs: 250 }
/** Longest wait for a response. It bounds the number of requests that are under way for a lease with a long ttl. */
const MAX_WAIT_MS = 30_000
/** Leases that are due together are spread over this many requests, because a lease that must wait delays its whole request. */
const REQUESTS = 8
/** Maximum number of leases in a request. The leader may have to read the keys of each to check the rights. */
const MAX_REQUEST_LEASES = 32
/** Time between two checks of the handle's cluster id while it has leases, in ms. A check sends no request. */
const GROUP_LOOK_MS = 1_000

/** The holder of a lease in a message, such as "the worker of cron job backup", and the option that sets its ttl. */
export interface Holder { readonly name: string, readonly option: 'ttl' | 'visibility' }

/** A lease, as its holder sees it. The holder notices by itself when the deadline has passed, and stops the renewals. */
export interface RenewedLease extends ClaimedLease {
  readonly ttl: number
  /** Returns the time until which the lease certainly lasts (monotonic, ms). */
  readonly deadline: () => number
  /** The group has confirmed a request. The lease lasts for its ttl from `sentAt`. See `LeaseTtl.isUnchecked`. */
  readonly onRenewed: (sentAt: number, isUnchecked: boolean) => void
  /** The group does not have the lease any more. */
  readonly onEnded: (error: Error) => void
  readonly onFailure?: (error: unknown) => void
  readonly holder?: () => Holder
}

export interface RenewalLimits {
  readonly signal: AbortSignal
  readonly timeoutMs: number
  readonly overdueMs: number
  readonly onFailedAttempt: (error: Error) => void
}

/** An error if the lease does not exist. Otherwise it is renewed. */
type Outcome = Error | 'unchecked' | undefined

export interface RenewalsInit {
  readonly namespace: string
  readonly clock: Clock
  readonly log: Log
  readonly clusterId: () => string | undefined
  /** Sends one keep-alive. Returns the outcome for each lease. */
  readonly keepAlive: (ids: readonly number[], limits: RenewalLimits, claims: readonly LeaseClaim[]) => Promise<readonly Outcome[]>
}

interface Kept {
  readonly lease: RenewedLease
  /** Its next renewal. Undefined once it is stopped. */
  slot?: Slot | undefined
  /** The requests under way, the oldest first. */
  readonly requests: Request[]
  /** It was in a request that was refused as a whole, so it shares no more requests. */
  isAlone: boolean
  /** The longest delay of a timer since the last confirmed renewal, in ms. */
  lateMs: number
  /** `Clock.busyMs` at that renewal. */
  busyMs: number
}

/** The leases of one ttl that are due at the same time. */
interface Slot { readonly name: string, readonly at: number, readonly due: Set<Kept>, readonly timer: Timer }
interface Request { readonly leases: readonly Kept[], readonly unwanted: AbortController }

const partOf = (ttl: number, { part, maxMs }: typeof RETRY): number => Math.min(ttl * part, maxMs)
const isStopped = ({ slot }: Kept): boolean => slot === undefined

/** Returns the time of the next regular renewal. */
function nextRenewal ({ ttl, deadline }: RenewedLease): number {
  const step = ttl / STEPS
  return Math.floor((deadline() - ttl + ttl / RENEWALS) / step) * step
}

/**
 * Renews the leases of one handle: those of locks, jobs, cron workers and sessions.
 *
 * A request that fails is repeated at once. One that is overdue is repeated too, but is not given up: under load, each request may be as
 * slow, and only a late response can keep the lease.
 */
export class Renewals {
  readonly #slots = new Map<string, Slot>()
  #groupLook: Timer | undefined

  constructor (private readonly init: RenewalsInit) {}

  /** Renews a lease until the returned function is called. */
  keep (lease: RenewedLease): () => void {
    const kept: Kept = { lease, slot: undefined, requests: [], isAlone: false, lateMs: 0, busyMs: this.#busyMs }
    this.#plan(kept, nextRenewal(lease))
    this.#groupLook ??= this.#watchGroup(lease.clusterId)
    return () => {
      this.#warnIfBlocked(kept)
      this.#unplan(kept)
      if (this.#slots.size === 0) {
        this.#groupLook?.cancel()
        this.#groupLook = undefined
      }
      for (const { leases, unwanted } of kept.requests) if (leases.every(isStopped)) unwanted.abort()
    }
  }

  get #busyMs (): number { return this.init.clock.busyMs?.() ?? 0 }

  #noteDelay (kept: Kept, now: number): void { kept.lateMs = Math.max(kept.lateMs, now - (kept.slot?.at ?? now)) }

  /** Warns if a lease has run out because this process did not get to its renewals. */
  #warnIfBlocked (kept: Kept): void {
    const [{ lease }, now] = [kept, this.init.clock.now()]
    if (isStopped(kept) || now < lease.deadline()) return
    this.#noteDelay(kept, now)
    if (kept.lateMs < lease.ttl / RENEWALS) return
    // A timer shows only the part of a block that follows its due time.
    const blockedMs = Math.round(Math.max(kept.lateMs, this.#busyMs - kept.busyMs))
    const { name, option } = lease.holder?.() ?? { name: 'this process', option: 'ttl' }
    logFailure(this.init.log, {
      kind: 'blocked',
      source: name,
      message: `${name} has lost its lease, because the event loop was blocked or paused for about ${blockedMs} ms`,
      error: `its ${option} is ${lease.ttl} ms, and the work may run a second time. Raise ${option} (--${option}), ` +
        'or do not block the event loop'
    })
  }

  /** Ends the leases of the former group when the handle moves. The new group may grant their locks to others at once. */
  #watchGroup (known: string | undefined): Timer {
    const { clock, clusterId } = this.init
    return clock.setTimer(GROUP_LOOK_MS, () => {
      const present = clusterId()
      this.#groupLook = this.#watchGroup(present)
      if (present !== known) for (const kept of [...this.#slots.values()].flatMap(({ due }) => [...due])) this.#endIfMoved(kept)
    })
  }

  #endIfMoved ({ lease }: Kept): boolean {
    const { namespace, clusterId } = this.init
    if (!hasMoved(lease, clusterId())) return false
    lease.onEnded(new LeaseNotFoundError(`Lease ${lease.id} has ended, because another group has taken over ${namespace}`))
    return true
  }

  #plan (kept: Kept, at: number): void {
    const { clock } = this.init
    const { ttl } = kept.lease
    const name = `${ttl} ${at}`
    this.#unplan(kept)
    kept.slot = this.#slots.get(name)
    if (kept.slot === undefined) {
      const due = new Set<Kept>()
      kept.slot = { name, at, due, timer: clock.setTimer(Math.max(0, at - clock.now()), () => { this.#renewAll([...due], ttl) }) }
      this.#slots.set(name, kept.slot)
    }
    kept.slot.due.add(kept)
  }

  #unplan (kept: Kept): void {
    const { slot } = kept
    if (slot === undefined) return
    kept.slot = undefined
    slot.due.delete(kept)
    if (slot.due.size > 0) return
    slot.timer.cancel()
    this.#slots.delete(slot.name)
  }

  #renewAll (due: readonly Kept[], ttl: number): void {
    const now = this.init.clock.now()
    for (const kept of due) {
      this.#noteDelay(kept, now)
      this.#plan(kept, now + partOf(ttl, OVERDUE))
    }
    // After a pause of the process, this timer may fire before those of the holders.
    const lasting = due.filter(kept => kept.lease.deadline() > now && !this.#endIfMoved(kept))
    const sharing = lasting.filter(({ isAlone }) => !isAlone)
    const size = Math.min(Math.ceil(sharing.length / REQUESTS), MAX_REQUEST_LEASES)
    for (const kept of lasting) if (kept.isAlone) void this.#renew([kept], ttl, now)
    for (let i = 0; i < sharing.length; i += size) void this.#renew(sharing.slice(i, i + size), ttl, now)
  }

  async #renew (leases: readonly Kept[], ttl: number, sentAt: number): Promise<void> {
    const request = { leases, unwanted: new AbortController() }
    for (const { requests } of leases) requests.push(request)
    // A client must turn away from the silent member before the next request leaves.
    const overdueMs = 0.9 * partOf(ttl, OVERDUE)
    // The request outlasts the lease, so only its attempts can tell the holder the cause of a loss.
    const onFailedAttempt = (error: Error): void => { for (const { lease } of leases) lease.onFailure?.(error) }
    const limits = { signal: request.unwanted.signal, timeoutMs: Math.min(ttl, MAX_WAIT_MS), overdueMs, onFailedAttempt }
    try {
      const ends = await this.init.keepAlive(leases.map(({ lease }) => lease.id), limits, leases.flatMap(({ lease }) => claimsOf(lease)))
      leases.forEach((kept, i) => { this.#answered(kept, sentAt, ends[i]) })
    } catch (error) {
      if (error instanceof NamespaceDeletedError) for (const kept of leases) this.#answered(kept, sentAt, error)
      else if (!limits.signal.aborted) this.#failed(request, error, sentAt + partOf(ttl, RETRY))
    } finally {
      for (const { requests } of leases) requests.splice(requests.indexOf(request), 1)
    }
  }

  #answered (kept: Kept, sentAt: number, end: Outcome): void {
    if (isStopped(kept)) return
    if (typeof end === 'object') kept.lease.onEnded(end)
    else if (!this.#endIfMoved(kept)) kept.lease.onRenewed(sentAt, end === 'unchecked')
    if (this.init.clock.now() < kept.lease.deadline()) Object.assign(kept, { lateMs: 0, busyMs: this.#busyMs })
    const next = nextRenewal(kept.lease)
    if (kept.slot !== undefined && kept.slot.at < next) this.#plan(kept, next)
  }

  #failed (request: Request, error: unknown, retryAt: number): void {
    const { namespace, log } = this.init
    const leases = request.leases.filter(kept => !isStopped(kept))
    log('%s: the renewal of lease %s is tried again: %s', namespace, leases.map(({ lease }) => lease.id).join(', '), messageOf(error))
    for (const kept of leases) {
      kept.isAlone ||= error instanceof NotAuthorizedError || error instanceof TooLargeError
      kept.lease.onFailure?.(error)
      // A later request may be under way, or may have succeeded.
      if (kept.requests.at(-1) === request) this.#plan(kept, Math.max(retryAt, nextRenewal(kept.lease)))
    }
  }
}
