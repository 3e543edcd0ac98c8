import { messageOf, QuotaExceededError, RaftMeshError } from '../../errors.js'
import { failureText } from '../../base/failure-text.js'
import { logFailure } from '../../base/log.js'
import { revokeSoon } from '../lock/ticket.js'
import { keyInGroup } from '../shared/granting-group.js'
import { retryForRoom, retryTransient } from '../shared/waiting.js'
import { callCronHandler } from './handler-scope.js'
import { fromBase64 } from './job.js'
import { attemptKey, attemptsOf, decodeRecord, encodeRecord, isRepeated, jobKey, progressKey, runKey, seen, workerKey } from './rows.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { turnToStart } from '../shared/handler-starts.js'
import { counted } from '../shared/running-work.js'
import { SLOW_END_MS, warnOfSlowEnd } from '../shared/slow-end.js'
import type { HandlerScope } from './handler-scope.js'
import type { Clock } from '../../base/async/clock.js'
import type { RunRecord, Seen } from './rows.js'
import type { Definition, RunHandler } from './types.js'
import type { WorkerGrace } from './worker-grace.js'
import type { GrantedLease } from '../shared/granting-group.js'
import type { Key, TxnOperation, TxnOperationResult, TxnResult } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

export interface AttemptInit {
  readonly context: RecipeContext
  readonly job: string
  readonly handler: RunHandler
  readonly lease: GrantedLease
  readonly grace: WorkerGrace | undefined
  readonly tick: number
  readonly claim: Seen<RunRecord>
  /** Aborts when the worker closes. */
  readonly closing: AbortSignal
  readonly ended: () => void
}

const MAX_ERROR = 1_000
/**
 * Runs that have lost this many workers take turns in a process, if their jobs have `maxExpiries`. So a run that kills its process does
 * not use up the limits of its neighbours. One loss proves little, because every run of a killed process has one.
 */
const SUSPECT_LOSSES = 2

/** All workers of a process share its clock. */
const suspectsByClock = new WeakMap<Clock, TaskLimit>()

/** A run whose state `running` is committed, and the job at that time. */
interface Begun { readonly run: Seen<RunRecord>, readonly definition: Definition }

/** Why a call of a handler has not succeeded. `isInterrupted`: it threw after its signal had aborted, and not for its `timeout`. */
interface CallError { readonly text: string, readonly isInterrupted?: boolean }

/** One call of a handler. Its start is committed before the call, and its result after it. */
export class Attempt {
  readonly ended: Promise<void>
  /** Revision at which this attempt last wrote the run's row. */
  revision: number
  /** Set if the same tick was assigned to the same worker again before this attempt has ended here. */
  next: Seen<RunRecord> | undefined
  readonly scope: HandlerScope = {}
  readonly #over = new AbortController()

  constructor (private readonly init: AttemptInit) {
    this.revision = init.claim.revision
    this.ended = (init.claim.record.losses < SUSPECT_LOSSES ? this.#run() : this.#runAsSuspect())
      .catch(async (error: unknown) => { await this.#fail(error) }).finally(init.ended)
  }

  abort (reason: unknown): void { this.#over.abort(reason) }

  async #runAsSuspect (): Promise<void> {
    if (await this.#readLimit() === undefined) return await this.#run()
    const { context: { clock }, lease, closing } = this.init
    const suspects = suspectsByClock.get(clock) ?? new TaskLimit(1)
    suspectsByClock.set(clock, suspects)
    using waiting = new LinkedSignal([this.#over.signal, lease.signal, closing])
    let hasBegun = false
    await suspects.run(async () => {
      hasBegun = true
      await this.#run()
    }, waiting.signal).catch((error: unknown) => { if (hasBegun) throw error })
  }

  /** Reads the job's `maxExpiries`. Older versions may have dropped it from either of its two rows. */
  async #readLimit (): Promise<number | undefined> {
    const { context, job, lease: { signal } } = this.init
    const limits = await Promise.all(([['job', jobKey(job)], ['progress', progressKey(job)]] as const).map(async ([type, key]) => {
      const value = await retryTransient(context, signal, async () => await context.kv.get(key, { signal }))
      return value === undefined ? undefined : decodeRecord(type, value)?.maxExpiries
    }))
    return limits.find(limit => limit !== undefined)
  }

  async #run (): Promise<void> {
    const { grace } = this.init
    await (grace === undefined ? this.#runAndRecord() : grace.cover(async () => { await this.#runAndRecord() }))
  }

  async #runAndRecord (): Promise<void> {
    const { lease } = this.init
    const begun = await this.#begin(lease.signal)
    if (begun === undefined) return
    await turnToStart(this.init.context.clock, { isUrgent: true })
    const error = await this.#call(begun)
    await this.#end(begun, error, lease.signal)
  }

  /**
   * Handles an error of the attempt itself. Ends the lease, because an unfinished run would block the job for as long as this worker lives.
   */
  async #fail (error: unknown): Promise<void> {
    const { context, job, tick, lease } = this.init
    context.log('cron: the result of "%s" for %s was not written: %s', job, new Date(tick).toISOString(), messageOf(error))
    if (!lease.signal.aborted) await revokeSoon(context, lease)
  }

  /**
   * Writes the state `running`, and returns undefined if the run no longer belongs to this worker. The transaction compares the claim, the
   * lease and the job. After a long pause of this process, another worker may have the run, or the job may have been paused. The state is
   * written before the handler is called, so a run in another state was certainly not started.
   */
  async #begin (signal: AbortSignal): Promise<Begun | undefined> {
    const { context, job, lease, grace, tick, claim } = this.init
    const key = keyInGroup(runKey(job, tick), lease)
    const record: RunRecord = { ...claim.record, state: 'running', startedAt: context.clock.wall() }
    const gets = [{ type: 'get', key }, { type: 'get', key: jobKey(job) }, { type: 'get', key: this.#mark }] as const
    const write = async (...more: TxnOperation[]): Promise<TxnResult> => await retryTransient(context, signal, async () =>
      await context.kv.txn({
        compare: [
          { key, modRevision: claim.revision },
          { key: jobKey(job), modRevision: claim.record.job ?? 0 },
          { key: workerKey(job, lease.id), exists: true }
        ],
        then: [{ type: 'set', key, value: encodeRecord(record) }, ...more, ...gets],
        else: gets
      }, { signal }))
    const { results } = await write({ type: 'set', key: this.#mark, value: '', lease: (grace?.longer ?? lease).id })
      .catch(async (error: unknown) => {
        // A job must go on in a namespace that has no room for one more key.
        if (!(error instanceof QuotaExceededError)) throw error
        return await write()
      })
    const [row, definition, mark] = results.flatMap(rowOf)
    const run = seen('run', row)
    const found = seen('job', definition)
    // The comparison also fails if an earlier attempt of this transaction succeeded and its response was lost. The row then is what this
    // attempt would write.
    if (run?.record.state !== 'running' || run.record.worker !== lease.id) {
      if (mark !== undefined) await retryTransient(context, signal, async () => await context.kv.delete(this.#mark, { signal }))
      return undefined
    }
    if (found === undefined) throw new RaftMeshError(`The data of the job "${job}" is not readable: remove the job and add it again`)
    this.revision = run.revision
    return { run, definition: found.record }
  }

  /** Key of the row that keeps a job without overlap from starting another run, even after it was removed and added again. */
  get #mark (): Key {
    const { job, lease, tick, claim } = this.init
    return keyInGroup(attemptKey(job, lease.id, tick, claim.revision), lease)
  }

  /** Calls the handler. Returns its error, or undefined if it succeeded. */
  async #call ({ run, definition }: Begun): Promise<CallError | undefined> {
    const { context, job, handler, tick, claim, lease } = this.init
    const { timeout, data } = definition
    using limited = new LinkedSignal([this.#over.signal, lease.signal])
    let late: string | undefined
    if (timeout !== undefined) {
      limited.limit(context.clock, timeout, () => {
        late = `it took more than ${timeout} ms`
        return new RaftMeshError(`The run of "${job}" was aborted: ${late}`)
      })
    }
    using ending = new LinkedSignal([limited.signal, this.init.closing])
    const cancelWarning = warnOfSlowEnd(context, ending.signal, SLOW_END_MS, () => ({
      source: `job ${job}`,
      message: `${this.#name} still goes on ${SLOW_END_MS / 1_000} s after ` +
        `${limited.signal.aborted ? 'it was aborted' : 'its worker began to close'}, and may hold up later runs`,
      error: `its handler ${limited.signal.aborted ? 'ignores its signal' : 'is slow'}, or awaits the end of its own subscription ` +
        '(close() or closed), which waits for the handler'
    }))
    try {
      limited.signal.throwIfAborted()
      await counted(context.work, 'handlers', async () => await callCronHandler(this.scope, handler, {
        job,
        tick: new Date(tick),
        attempt: attemptsOf(run.record),
        token: claim.revision,
        data: fromBase64(data),
        signal: limited.signal
      }))
      if (late === undefined) return undefined
      this.#logFailure(run, late)
      return { text: late }
    } catch (error) {
      // A handler that gives up because its run was ended from outside has done what it should.
      const isInterrupted = late === undefined && limited.signal.aborted
      if (!isInterrupted) this.#logFailure(run, late ?? error)
      return { text: late ?? failureText(error).slice(0, MAX_ERROR), isInterrupted }
    } finally {
      cancelWarning()
    }
  }

  get #name (): string { return `the run of cron job ${this.init.job} at ${new Date(this.init.tick).toISOString()}` }

  #logFailure (run: Seen<RunRecord>, error: unknown): void {
    const { context, job } = this.init
    const message = `the handler failed for ${this.#name}, on attempt ${attemptsOf(run.record)}`
    logFailure(context.log, { kind: 'handler', source: `job ${job}`, message, error })
  }

  async #end ({ run, definition }: Begun, error: CallError | undefined, signal: AbortSignal): Promise<void> {
    const { context, job, lease, tick, closing } = this.init
    const key = keyInGroup(runKey(job, tick), lease)
    const rules = error?.isInterrupted === true ? { ...definition, maxExpiries: await this.#readLimit() ?? Infinity } : definition
    const record = outcome(run.record, rules, error, context.clock.wall())
    const value = encodeRecord(record)
    const unmark = { type: 'delete', key: this.#mark } as const
    const write = async (): Promise<{ succeeded: boolean }> => await retryTransient(context, signal, async () => await context.kv.txn({
      compare: [{ key, modRevision: run.revision }],
      then: [{ type: 'set', key, value }, unmark],
      else: [unmark]
    }, { signal }))
    // Without this write the run counts as lost, and may be repeated. Only a worker that ends does not wait for room.
    using waiting = new LinkedSignal([signal, this.#over.signal, closing])
    const { succeeded } = await retryForRoom(context, `a finished run of cron job ${job}`, waiting.signal, write)
    if (!succeeded || error?.isInterrupted !== true) return
    const fate = record.state === 'waiting' ? 'is repeated' : `ends as ${record.state}`
    const message = `${this.#name} was aborted because its worker ends, and ${fate}`
    logFailure(context.log, { kind: 'repetition', source: `job ${job}`, message, error: error.text })
  }
}

function outcome (run: RunRecord, definition: Definition, thrown: CallError | undefined, endedAt: number): RunRecord {
  if (thrown === undefined) return { ...run, state: 'done', endedAt, error: undefined }
  const { delivery, retries } = definition
  const error = thrown.text
  // The scheduler would count a loss if the handler had ignored its signal. But `maxExpiries` is for crashes, so retries are used first.
  const usesRetry = definition.maxExpiries !== Infinity && run.failures < retries.max
  if (thrown.isInterrupted === true && delivery === 'at-least-once' && !usesRetry) {
    const losses = run.losses + 1
    return isRepeated(definition, losses)
      ? { state: 'waiting', failures: run.failures, losses, error }
      : { ...run, state: 'lost', losses, endedAt, error }
  }
  const failures = run.failures + 1
  if (delivery === 'at-most-once' || failures > retries.max) return { ...run, state: 'failed', failures, endedAt, error }
  return { state: 'waiting', failures, losses: run.losses, error }
}

function rowOf (result: TxnOperationResult): Array<(TxnOperationResult & { type: 'get' })['row']> {
  return result.type === 'get' ? [result.row] : []
}
