import { setMaxListeners } from 'node:events'
import { ClosedError, ConflictError, LeaseLostError, LeaseNotFoundError } from '../../errors.js'
import { revokeSoon } from '../lock/ticket.js'
import { isWorthRepeating, repeatCleanUp } from '../shared/clean-up.js'
import { keyInGroup, nameHolder } from '../shared/granting-group.js'
import { graceOf } from '../shared/lease-ttl.js'
import { retryForRoom, retryTransient } from '../shared/waiting.js'
import { followRows } from '../shared/follow-rows.js'
import { Attempt } from './attempt.js'
import { callingHandler, waitingHandler } from './handler-scope.js'
import { encodeRecord, parseKey, runsPrefix, seen, workerKey } from './rows.js'
import { WorkerGrace } from './worker-grace.js'
import { LinkedSignal, pause, whenAborted } from '../../base/async/signals.js'
import { counted } from '../shared/running-work.js'
import { warnOfSlowEnd } from '../shared/slow-end.js'
import { logFailure } from '../../base/log.js'
import { printAs } from '../../base/print-as.js'
import type { HandlerScope } from './handler-scope.js'
import type { RunRecord, Seen } from './rows.js'
import type { Lease, LeaseOptions, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { GrantedLease } from '../shared/granting-group.js'
import type { RunHandler, Subscription } from './types.js'

export interface WorkerInit {
  readonly context: RecipeContext
  readonly job: string
  readonly handler: RunHandler
  readonly concurrency: number
  readonly ttl: LeaseOptions['ttl']
  readonly signal: AbortSignal | undefined
}

/** The lease that names a worker, and its grace if the handle has one. */
interface Registration { readonly lease: Lease, readonly grace?: WorkerGrace }

const RESTART_MS = 1_000
/** Time in ms after which a handler that has called `close` and still runs is suspected of waiting for itself. */
const OWN_CLOSE_MS = 5_000

/**
 * A worker for one job. It registers with a row under its lease, and runs what the scheduler assigns to that lease. If the lease is lost,
 * all current runs are aborted. When they have ended, the worker registers again with a new lease.
 */
export class Worker implements Subscription {
  static { printAs(this, 'CronWorker', []) }

  readonly closed: Promise<void>
  readonly #closing = new AbortController()
  readonly #aborting: LinkedSignal
  readonly #attempts = new Map<number, Attempt>()
  /**
   * Claims that wait for a free slot. A claim may wait although the scheduler counted a slot as free: if a job is removed and added again,
   * the scheduler does not know about a run that is still ending here.
   */
  readonly #waiting = new Map<number, Seen<RunRecord>>()
  #grace: WorkerGrace | undefined

  /** Without a registration, the worker has ended already. */
  private constructor (private readonly init: WorkerInit, first: Registration | undefined) {
    const { work } = init.context
    // Each run adds a listener.
    setMaxListeners(0, this.#closing.signal)
    this.#aborting = new LinkedSignal([init.signal, init.context.signal, work?.overdue])
    const ignoreShutdown = work === undefined ? undefined : whenAborted(work.stopping, () => { this.#closing.abort() })
    this.closed = counted(work, 'workers', async () => { if (first !== undefined) await this.#serve(first) }).finally(() => {
      this.#aborting[Symbol.dispose]()
      ignoreShutdown?.()
    })
    this.closed.catch((error: unknown) => {
      const message = `the worker of cron job ${init.job} has ended, and gets no more runs until it is started again`
      logFailure(init.context.log, { kind: 'ended', source: `job ${init.job}`, message, error })
    })
  }

  static async begin (init: WorkerInit): Promise<Worker> {
    const { context, signal } = init
    const isTooLate = (): boolean => context.work?.stopping.aborted === true && !context.signal.aborted
    signal?.throwIfAborted()
    if (isTooLate()) return new Worker(init, undefined)
    const first = await counted(context.work, 'requests', async () => await register(init, signal))
    if (!isTooLate()) return new Worker(init, first)
    await unregister(context, first)
    return new Worker(init, undefined)
  }

  async close (): Promise<void> {
    this.#closing.abort()
    const caller = callingHandler()
    const handler = await waitingHandler(this.init.context.clock)
    if (handler !== undefined) handler.isClosing = true
    // A handler must not wait for a worker that has a handler in `close`. It could wait for itself, or the two for each other.
    if (handler !== undefined && [...this.#attempts.values()].some(({ scope }) => scope.isClosing)) return
    await this.closed.finally(this.#warnOfOwnClose(caller))
  }

  /** Warns of a handler that may await `close` through another promise. The stack does not show such a wait. */
  #warnOfOwnClose (caller: HandlerScope | undefined): (() => void) | undefined {
    if (![...this.#attempts.values()].some(({ scope }) => scope === caller)) return undefined
    const { context, job } = this.init
    return warnOfSlowEnd(context, this.#closing.signal, OWN_CLOSE_MS, () => caller?.hasEnded === true ? undefined : {
      source: `job ${job}`,
      message: `a handler of cron job ${job} called close() of its own subscription ${OWN_CLOSE_MS / 1_000} s ago, and still runs`,
      error: 'if it awaits that call through another promise, as with p-retry or p-limit, each waits for the other forever. ' +
        'Await close() directly, or do not await it'
    })
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #serve (first: Registration): Promise<void> {
    const { context, job } = this.init
    const { signal: given } = this.#aborting
    for (let registration = first; ;) {
      try {
        await this.#serveUnderLease(registration)
        if (this.#closing.signal.aborted || given.aborted) return
        using until = new LinkedSignal([given, this.#closing.signal])
        const who = `the worker of cron job ${job}`
        registration = await retryForRoom(context, who, until.signal, async () => await register(this.init, until.signal))
      } catch (error) {
        if (this.#closing.signal.aborted || given.aborted || error instanceof ClosedError) return
        // Only a new lease helps against these errors. Others would just occur again.
        if (!(error instanceof LeaseLostError) && !(error instanceof LeaseNotFoundError) && !(error instanceof ConflictError)) throw error
        context.log('cron: the subscription to "%s" registers again after: %s', job, error.message)
        await pause(context.clock, RESTART_MS, given).catch(() => {})
      }
    }
  }

  /** Runs what is assigned to a lease, until the lease is lost or the subscription ends. All runs have ended when it resolves. */
  async #serveUnderLease ({ lease, grace }: Registration): Promise<void> {
    const { context, job } = this.init
    this.#grace = grace
    this.#waiting.clear()
    // Each run adds a listener.
    setMaxListeners(0, lease.signal)
    using until = new LinkedSignal([lease.signal, this.#aborting.signal])
    using watching = new LinkedSignal([until.signal, this.#closing.signal])
    const following = new AbortController()
    // The id of a lease is the revision of its grant, so all claims for it come later.
    const followed = followRows(context, runsPrefix(job), following.signal, {
      onChange: (key, row, revision) => { this.#onRunChange(lease, key, row, revision) }
    }, lease.id)
    const failed = followed.then(() => {}, (error: unknown) => { if (!following.signal.aborted) throw error })
    try {
      await Promise.race([failed, new Promise<void>(resolve => { whenAborted(watching.signal, resolve) })])
      if (!until.signal.aborted) await this.#stopClaims(lease)
    } finally {
      // Current runs continue to their end, while changes are still followed: a run must be aborted if its job is removed.
      const abort = (): void => { for (const attempt of this.#attempts.values()) attempt.abort(until.signal.reason) }
      if (this.#aborting.signal.aborted || lease.signal.aborted) abort()
      const ending = [...this.#attempts.values()].map(async attempt => { await attempt.ended })
      until.signal.addEventListener('abort', abort, { once: true })
      await Promise.all(ending)
      following.abort(new ClosedError(`The subscription to "${job}" has ended`))
      await failed.catch(() => {})
      // A lease that was lost in an outage may still exist, but the worker does not wait for its revocation.
      const isLost = lease.signal.aborted
      const revoking = context.signal.aborted ? undefined : unregister(context, { lease, grace })
      if (!isLost) await revoking
    }
  }

  /** Tells the scheduler to assign no more runs to this worker. */
  async #stopClaims (lease: GrantedLease): Promise<void> {
    const { context, job } = this.init
    const key = keyInGroup(workerKey(job, lease.id), lease)
    // Runs may still go on.
    const { id } = this.#grace?.longer ?? lease
    const attempt = async (signal: AbortSignal): Promise<unknown> => await context.kv.txn({
      compare: [{ key, exists: true }],
      then: [{ type: 'set', key, value: encodeRecord({ concurrency: 0, peer: context.self }), lease: id }]
    }, { signal })
    try {
      await attempt(lease.signal)
    } catch (error) {
      context.log('cron: the worker of "%s" could not sign off: %s', job, (error as Error).message)
      if (!isWorthRepeating(error)) return
      // The lease lives for as long as the current runs, and new runs would wait for its end.
      const what = `cron: the sign-off of the worker of "${job}"`
      repeatCleanUp(context, { what, ttl: lease.ttl, attempt, isNeeded: () => !lease.signal.aborted })
    }
  }

  #onRunChange (lease: Lease, bytes: Uint8Array, row: Row | undefined, revision: number): void {
    const key = parseKey(bytes)
    if (key?.type !== 'run') return
    const { tick } = key
    const run = seen('run', row)
    const attempt = this.#attempts.get(tick)
    const claim = run?.record.state === 'claimed' && run.record.worker === lease.id ? run : undefined
    if (attempt === undefined) {
      if (claim !== undefined) this.#waiting.set(tick, claim)
      else this.#waiting.delete(tick)
      this.#attemptNext(lease)
    } else if (revision > attempt.revision) {
      attempt.next = claim
      if (run?.record.worker !== lease.id) {
        attempt.abort(new ConflictError('The run is over: its job was removed, or another worker has taken it over'))
      }
    }
  }

  #attemptNext (lease: Lease): void {
    for (const [tick, claim] of this.#waiting) {
      if (this.#attempts.size >= this.init.concurrency) return
      this.#waiting.delete(tick)
      this.#attempt(lease, tick, claim)
    }
  }

  #attempt (lease: Lease, tick: number, claim: Seen<RunRecord>): void {
    if (this.#closing.signal.aborted || lease.signal.aborted || this.#aborting.signal.aborted) return
    const attempt: Attempt = new Attempt({
      ...this.init,
      lease,
      grace: this.#grace,
      tick,
      claim,
      closing: this.#closing.signal,
      ended: () => {
        this.#attempts.delete(tick)
        if (attempt.next !== undefined) this.#waiting.set(tick, attempt.next)
        this.#attemptNext(lease)
      }
    })
    this.#attempts.set(tick, attempt)
  }
}

/** Gets a lease and writes the worker's row under it. */
async function register ({ context, job, concurrency, ttl }: WorkerInit, signal: AbortSignal | undefined): Promise<Registration> {
  using until = new LinkedSignal([signal, context.signal])
  const lease: GrantedLease = await retryTransient(context, until.signal, async () => await context.kv.lease({ ttl, signal: until.signal }))
  nameHolder(lease, `the worker of cron job ${job}`)
  try {
    const key = keyInGroup(workerKey(job, lease.id), lease)
    await retryTransient(context, until.signal, async () => await context.kv.txn({
      compare: [{ key, exists: false }],
      then: [{ type: 'set', key, value: encodeRecord({ concurrency, peer: context.self }), lease: lease.id }]
    }, { signal: until.signal }))
    const graceMs = graceOf(context.kv)
    if (graceMs === 0) return { lease }
    const options = { ttl, signal: until.signal }
    const longer = await retryTransient(context, until.signal, async () => await context.leaseWithGrace(options, graceMs))
    nameHolder(longer, `the worker of cron job ${job}`)
    return { lease, grace: new WorkerGrace(context, job, lease, longer) }
  } catch (error) {
    await revokeSoon(context, lease)
    throw error
  }
}

async function unregister (context: RecipeContext, { lease, grace }: Registration): Promise<void> {
  await Promise.all([revokeSoon(context, lease), grace === undefined ? undefined : revokeSoon(context, grace.longer)])
}
