import { LeaseLostError, LeaseNotFoundError, messageOf, RaftMeshError } from '../../errors.js'
import { checkOptions, checkSignal } from '../../base/arguments.js'
import { afterTries } from '../../base/async/backoff.js'
import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { whenAborted } from '../../base/async/signals.js'
import { disposeInTime, isWorthRepeating, repeatCleanUp } from '../../recipes/shared/clean-up.js'
import { giveUpInGroup, hasMoved, holderNameOf, ticketChecks } from '../../recipes/shared/granting-group.js'
import { startOfLease } from '../../recipes/shared/late-grant.js'
import { resolveTtl, ttlInGroup } from '../../recipes/shared/lease-ttl.js'
import { printAs } from '../../base/print-as.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { CleanUpContext } from '../../recipes/shared/clean-up.js'
import type { ClaimContext, ClaimedLease, GrantedLease, OwnLease } from '../../recipes/shared/granting-group.js'
import type { Grant, GrantContext, KeepOptions } from '../../recipes/shared/late-grant.js'
import type { Renewals } from '../../recipes/shared/renewals.js'
import type { LeaseOperations, LeaseOptions } from '../../recipes/key-value.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** Number of tries for a request whose response was lost. */
const TRIES = 3

/** Lease operations with a timeout for each keep-alive. After a timeout a client asks another member next, but not after an abort. */
export interface KeptLeases extends LeaseOperations {
  keepAlive: (id: number, options?: AbortOptions & { timeoutMs?: number }) => Promise<{ ttl: number }>
}

export interface LeaseContext extends ClaimContext, GrantContext, Pick<CleanUpContext, 'signal'> {
  /** For repeated revocations. It may outlive the handle, if that is a session. */
  readonly cleanUp: CleanUpContext
  readonly namespace: string
  readonly leases: {
    grant: (options: AbortOptions & { ttl: number }) => Promise<ClaimedLease>
    revoke: (id: number, options: AbortOptions & OwnLease) => Promise<void>
  }
  readonly renewals: Renewals
}

/** Grants a lease, and keeps it alive. If the response of a grant is lost, that lease holds no keys, and expires. */
export async function holdLease (context: LeaseContext, options: LeaseOptions = {}, graceMs = 0): Promise<HeldLease> {
  checkOptions(options, ['ttl', 'signal'], 'the options of lease')
  const requested = resolveTtl(options.ttl)
  return await retryHarmless(context.clock, options.signal, async () => {
    const sentAt = context.clock.now()
    const granted = await context.leases.grant({ signal: options.signal, ttl: ttlInGroup(requested, graceMs) })
    return await keepLease(context, { ...granted, ttl: requested, sentAt }, options)
  })
}

/** Keeps a lease alive that a command has just granted. */
export async function keepLease (context: LeaseContext, grant: Grant, { signal, end }: KeepOptions): Promise<HeldLease> {
  return new HeldLease(context, { ...grant, sentAt: await startOfLease(context, grant, signal) }, end)
}

/** Retries an operation whose outcome is unknown. Use it only for operations that may happen twice. */
async function retryHarmless<T> (clock: Clock, signal: AbortSignal | undefined, run: () => Promise<T>): Promise<T> {
  const beganAt = clock.now()
  for (let tries = 1; ; tries++) {
    try {
      return await run()
    } catch (error) {
      if (!(error instanceof RaftMeshError) || signal?.aborted === true) throw error
      if (tries === TRIES || error.outcome !== 'unknown') throw afterTries(error, tries, clock.now() - beganAt)
    }
  }
}

/**
 * A lease that this process keeps alive. The holder gives it up before the group takes it away; see `LeaseKeeper` for the reason.
 *
 * It uses the clock of this process, which stands still while the machine sleeps. So a program that writes to a resource outside the group
 * should send the lease's revision along, as a fencing token. The timers here do not keep the process running.
 */
export class HeldLease implements GrantedLease {
  static { printAs(this, 'Lease', ['id', 'ttl']) }

  readonly id: number
  readonly ttl: number
  readonly clusterId: string | undefined
  readonly #claim: string
  /** Lazy, because most leases of locks end before anybody looks at their signal. */
  readonly #lost = new LazyAbortController()
  #until: number
  #timer: Timer | undefined
  readonly #stopRenewing: () => void
  #revoking: Promise<void> | undefined
  #isRepeating = false
  /** Why the keep-alives have failed since the last one that succeeded. */
  #failure: unknown
  readonly #stopListening: (() => void) | undefined

  constructor (private readonly context: LeaseContext, grant: Grant, private readonly end?: KeepOptions['end']) {
    const { id, ttl, clusterId, claim, sentAt } = grant
    this.#claim = claim
    this.id = id
    this.ttl = ttl
    this.clusterId = clusterId
    this.#until = sentAt + ttl
    this.#stopRenewing = context.renewals.keep({
      id, ttl, clusterId, claim,
      deadline: () => this.#until,
      onRenewed: (from, isUnchecked) => {
        this.#failure = undefined
        this.#until = Math.max(this.#until, from + ttl)
        if (isUnchecked) ticketChecks.get(this)?.()
      },
      onEnded: error => { this.#lose(error.message, error) },
      onFailure: error => { this.#failure = error },
      holder: () => ({ name: holderNameOf(this), option: 'ttl' })
    })
    this.#stopListening = whenAborted(context.signal, this.#onClosed)
    this.#watch()
  }

  /** Checks the clock first, because after a pause of the process this getter may run before the timer. */
  get signal (): AbortSignal {
    this.#check()
    return this.#lost.signal
  }

  remaining (): number {
    this.#check()
    return this.#lost.aborted ? 0 : this.#until - this.context.clock.now()
  }

  async revoke (options?: AbortOptions): Promise<void> {
    this.#lose(`Lease ${this.id} was revoked by its holder`)
    this.#revoking ??= this.#revokeOnce(options)
    const revoking = this.#revoking
    try {
      await revoking
    } catch (error) {
      // The caller may try again.
      if (this.#revoking === revoking) this.#revoking = undefined
      if (isWorthRepeating(error, options?.signal) || this.context.signal.aborted) this.#repeatRevocation()
      throw error
    }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await disposeInTime(this.context.cleanUp, `${this.context.namespace}: lease ${this.id}`, this.revoke())
  }

  #repeatRevocation (): void {
    if (this.#isRepeating) return
    this.#isRepeating = true
    const what = `${this.context.namespace}: the revocation of lease ${this.id}`
    repeatCleanUp(this.context.cleanUp, { what, ttl: this.ttl, attempt: async signal => { await this.#revokeOnce({ signal }) } })
  }

  async #revokeOnce (options: AbortOptions | undefined): Promise<void> {
    checkSignal(options, 'revoke')
    const { context, id } = this
    const signal = options?.signal
    const revoke = async (): Promise<void> => {
      const lease = { id, clusterId: this.clusterId, claim: this.#claim }
      await giveUpInGroup(context, lease, signal, async own => { await context.leases.revoke(id, { signal, ...own }) })
    }
    const end = context.signal.aborted ? undefined : this.end
    try {
      await retryHarmless(context.clock, signal, async () => { await (end?.({ signal }, revoke) ?? revoke()) })
    } catch (error) {
      if (!(error instanceof LeaseNotFoundError)) throw error
    }
  }

  readonly #onClosed = (): void => {
    const { namespace, signal } = this.context
    this.#lose(`The handle of ${namespace} is closed, so lease ${this.id} is not kept alive any more (${messageOf(signal.reason)})`)
  }

  #watch (): void {
    this.#timer?.cancel()
    if (this.#lost.aborted) return
    this.#timer = this.context.clock.setTimer(Math.max(0, this.#until - this.context.clock.now()), () => {
      this.#check()
      this.#watch()
    })
  }

  #check (): void {
    const { namespace, clusterId } = this.context
    if (hasMoved(this, clusterId?.())) this.#lose(`Lease ${this.id} has ended, because another group has taken over ${namespace}`)
    if (this.context.clock.now() < this.#until) return
    this.#lose(`Lease ${this.id} was not kept alive for ${this.ttl} ms: it may have expired, and what it held may be another's`,
      this.#failure)
  }

  #lose (message: string, cause?: unknown): void {
    if (this.#lost.aborted) return
    this.#timer?.cancel()
    this.#stopRenewing()
    this.#stopListening?.()
    this.#lost.abort(() => new LeaseLostError(message, { cause }))
  }
}
