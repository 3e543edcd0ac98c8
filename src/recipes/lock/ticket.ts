import { ForeignClusterError, isError, LeaseNotFoundError, LockLostError, messageOf } from '../../errors.js'
import { checkSignal } from '../../base/arguments.js'
import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { copyOf } from '../../base/bytes.js'
import { untilSettled } from '../../base/async/signals.js'
import { printAs } from '../../base/print-as.js'
import { asClause } from '../../base/as-clause.js'
import { countCleanUps, disposeInTime, noteCleanUp } from '../shared/clean-up.js'
import { hasMoved, keyInGroup, nameHolder, ticketChecks } from '../shared/granting-group.js'
import type { GrantedLease } from '../shared/granting-group.js'
import type { Comparison, Lease, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { HeldPosition } from '../shared/running-work.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** How long to wait for the response when a lease is revoked. The revocation then goes on in the background. */
const REVOKE_TIMEOUT_MS = 1_000
/** A lease counts as new while this part of its ttl is left. */
const NEW_LEASE_PART = 0.95

/** Something that is held until it is released or lost: a lock, a permit or a leadership. */
export interface Held extends AsyncDisposable {
  readonly name: string
  /** Key in the namespace that exists exactly as long as this is held. */
  readonly key: Uint8Array
  /**
   * Fencing token, greater than the tokens of all previous holders. Send it with every write to another system (a disk, another service),
   * and have that system refuse tokens lower than the highest that it has seen.
   */
  readonly token: number
  /** Aborts with LockLostError when this was released or lost, or may have been lost. */
  readonly signal: AbortSignal
  /**
   * Returns a comparison for `txn` in the same namespace. It holds only while this holder really holds, even if the holder's clock is
   * wrong.
   */
  fence: () => Comparison
}

/** The tickets in a wait queue, in the order of their arrival, as of a revision. */
export interface WaitQueueView { readonly tickets: readonly Row[], readonly revision: number }

/** A participant's position in a wait queue: a key and the lease that it is deleted with. */
export class Ticket implements HeldPosition {
  isHeld = false
  isSection = false
  /** Whether others were ahead of it. */
  hasWaited = false
  /** Lazy, because most locks are released before anybody looks at their signal. */
  readonly #ended = new LazyAbortController()
  #leaving: Promise<void> | undefined
  #lost = false

  constructor (
    private readonly context: RecipeContext, readonly what: string, readonly lease: GrantedLease, readonly key: Uint8Array,
    readonly token: number, readonly isRole: boolean
  ) {
    nameHolder(lease, what)
    ticketChecks.set(lease, () => {
      this.#checkKey().catch((error: unknown) => { context.log('the key of %s is not checked: %s', this.label, messageOf(error)) })
    })
    context.work?.add(this)
  }

  get isLeaving (): boolean { return this.#leaving !== undefined }

  /** A release whose response is still on its way has not ended the ticket yet. */
  get isOver (): boolean { return !this.isLeaving && this.lease.remaining() <= 0 }

  get label (): string { return `${asClause(this.what)} of ${this.context.namespace ?? 'its namespace'}` }

  warn (why = 'its node shuts down'): void { this.#ended.abort(() => new LockLostError(`${this.what} ends, because ${why}`)) }

  get signal (): AbortSignal {
    this.#check()
    if (!this.#ended.aborted) this.lease.signal.addEventListener('abort', this.#onLost, { once: true })
    return this.#ended.signal
  }

  /** @throws LockLostError */
  throwIfEnded (): void {
    this.#check()
    this.#ended.throwIfAborted()
  }

  fence (): Comparison { return { key: keyInGroup(this.key, this.lease), createRevision: this.token } }

  /**
   * Gives up the ticket. Rejects if the group cannot be reached. The lease then repeats its revocation in the background.
   */
  async leave (options?: AbortOptions): Promise<void> {
    this.#check()
    if (this.#lost) {
      // The group may still have the lease after an outage or a recovery. The ticket would then block the waiters for another ttl.
      const revoking = revokeSoon(this.context, this.lease)
      // An outage may go on, but a group that the handle has moved to responds.
      if (hasMoved(this.lease, this.context.clusterId?.())) await revoking
      return
    }
    this.#ended.abort(() => new LockLostError(`${this.what} was released`))
    this.#leaving ??= this.lease.revoke(options).catch((error: unknown) => {
      this.#leaving = undefined
      countCleanUps(this.context)
      throw error
    })
    await this.#leaving
    this.context.work?.delete(this)
  }

  /** Like `leave`, but waits for a second at most and never rejects. */
  async giveUp (): Promise<void> {
    this.#check()
    this.#ended.abort(() => new LockLostError(`${this.what} was given up`))
    await revokeSoon(this.context, this.lease)
  }

  /** Before command set 16, a program can delete the key, or take it from its lease. */
  async #checkKey (): Promise<void> {
    const { row } = await this.context.kv.read(this.key, { signal: this.lease.signal })
    if (row?.createRevision === this.token && row.lease !== 0) return
    this.#ended.abort(() => new LockLostError(`${this.what} is lost, because its key was changed. Another process may hold it now`))
    await this.giveUp()
  }

  /** Makes the lease check the clock. After a pause of the process, its timer may not have fired yet. */
  #check (): void { if (this.lease.remaining() <= 0 && this.lease.signal.aborted) this.#onLost() }

  readonly #onLost = (): void => {
    if (this.#ended.aborted) return
    this.#lost = true
    const { reason } = this.lease.signal
    this.#ended.abort(new LockLostError(`${this.what} is lost: ${messageOf(reason)}. Another process may hold it now`, { cause: reason }))
  }
}

/** Waits for something that the ticket is needed for. If that fails, gives up the ticket and throws the reason. */
export async function giveUpOnError<T> (ticket: Ticket, caller: AbortSignal | undefined, wait: () => Promise<T>): Promise<T> {
  try {
    return await wait()
  } catch (error) {
    const reason = failureReason(error, caller, ticket.signal, ticket.what)
    await ticket.giveUp()
    throw reason
  }
}

/** Returns the reason to report for an error: the caller's abort reason, the loss of the ticket, or the error itself. */
export function failureReason (error: unknown, caller: AbortSignal | undefined, held: AbortSignal, what: string): unknown {
  if (caller?.aborted === true) return caller.reason
  // The group may notice that a lease has ended before its holder does.
  if (error instanceof LeaseNotFoundError) {
    return new LockLostError(`${what}: the place in the line is lost, because its lease has ended`, { cause: error })
  }
  if (!held.aborted) return error
  // After a LockLostError a program joins the wait queue again, which cannot succeed in this case.
  for (let cause: unknown = held.reason; isError(cause); cause = cause.cause) if (cause instanceof ForeignClusterError) return cause
  // A lost ticket has the words for a holder, and the end of its lease as the cause.
  const cause: unknown = held.reason instanceof LockLostError ? held.reason.cause : held.reason
  return cause === undefined ? held.reason : new LockLostError(`${what}: the place in the line is lost: ${messageOf(cause)}`, { cause })
}

type EndContext = Pick<RecipeContext, 'clock' | 'log' | 'work'> & Partial<Pick<RecipeContext, 'kv'>>

/** Revokes a lease. Waits for a second at most and never rejects. */
export async function revokeSoon (context: EndContext, lease: Lease): Promise<void> {
  await endSoon(context, `lease ${lease.id}`, lease.revoke())
}

/** Waits for the end of something that also ends after its ttl. Waits for a second at most and never rejects. */
export async function endSoon (context: EndContext, what: string, ending: Promise<void>): Promise<void> {
  await untilSettled(context.clock, REVOKE_TIMEOUT_MS, noteCleanUp(context, ending.catch((error: unknown) => {
    context.log('%s was not revoked: %s', what, messageOf(error))
  })))
}

/** A ticket whose turn has come. */
export class HeldTicket implements Held {
  static { printAs(this, 'Lock', ['token'], ['name']) }

  /** The writes that the handle has delayed since this position may rely on the ticket. */
  readonly #heldSince: number

  constructor (private readonly context: RecipeContext, readonly name: string, protected readonly ticket: Ticket) {
    this.#heldSince = context.order.position
    ticket.isHeld = true
    ticket.isSection = !ticket.isRole
  }

  /** Like `release`, but also waits a moment for the revocation of a lease that is lost. */
  static async giveUp (held: Held): Promise<void> { if (held instanceof HeldTicket) await held.ticket.giveUp() }

  /** Returns whether it was acquired with the request that has granted its lease, and that was quick. A renewal would add nothing then. */
  static hasNewLease (held: Held): boolean {
    return held instanceof HeldTicket && !held.ticket.hasWaited && held.ticket.lease.remaining() > held.ticket.lease.ttl * NEW_LEASE_PART
  }

  /** Renews the lease now. Rejects if it may be lost. */
  static async renew (held: Held, signal: AbortSignal): Promise<void> {
    const { context, ticket } = held as HeldTicket
    ticket.throwIfEnded()
    await context.kv.leases.keepAlive(ticket.lease.id, { signal })
    ticket.throwIfEnded()
  }

  get key (): Uint8Array { return copyOf(this.ticket.key) }
  get token (): number { return this.ticket.token }
  get signal (): AbortSignal { return this.ticket.signal }
  fence (): Comparison { return this.ticket.fence() }

  async release (options?: AbortOptions): Promise<void> { await this.#leave(options) }

  async [Symbol.asyncDispose] (): Promise<void> { await disposeInTime(this.context, this.ticket.what, this.#leave()) }

  /** The next holder must find the writes of this one, also those that leave late. */
  #leave (options?: AbortOptions): Promise<void> {
    const { order } = this.context
    const leave = (): Promise<void> => this.ticket.leave(options)
    if (order.isFree) return leave()
    checkSignal(options, 'release')
    return order.afterCallsSince(this.#heldSince, leave, options?.signal)
  }
}
