import { Fifo } from '../../base/async/fifo.js'
import { isPromise } from '../../base/realms.js'
import { WorkQueue } from '../../scheduling/work-queue.js'
import { BusyError, ClosedError, isError } from '../../errors.js'
import { QUEUED_PART } from '../protocol/requests.js'
import { ONE_UNIT, ROUND_WORK, totalLoad } from '../protocol/write-load.js'
import { OutageDetector, SILENCE_MS } from './outage.js'
import { WaitingAborts } from './waiting-aborts.js'
import type { OutageContext } from './outage.js'
import type { LoadCounters, Task } from '../../scheduling/work-queue.js'
import type { WindowLimits } from '../../scheduling/work-window.js'
import type { Load } from '../protocol/write-load.js'

/** While so many calls or bytes of earlier turns wait, new calls are refused. */
export const MAX_WAITING = { calls: 500_000, bytes: 512 << 20 }
/** The same for calls with a priority, as a multiple. */
const URGENT_WAITING = 2
/** From this backlog on, a new call is refused at once if the measured rate gives it no chance. That keeps a flood out of memory. */
const FORECAST = { work: 32_768, afterMs: 1_000 }
/**
 * Time that a call must have left when it is sent, unless that is more than half of its timeout: multiples of the latency, and at least
 * `leastMs`. In a flood it is at least `floodMs`. All calls are then sent at their last moment, so any pause of the group that is longer
 * than the reserve leaves outcomes unknown.
 */
const RESERVE = { latencies: 2, leastMs: 250, floodLatencies: 4, floodMs: 3_000 }
/** A backlog is a flood if sending it takes more than this multiple of the time that a call has left. The forecast is not exact. */
const FLOOD_FACTOR = 1.5
/** Part of its timeout that a call with a priority may wait. */
const URGENT_PART = 9 / 10
/** The calls of a turn with more work are sent in parts, because nothing else is applied during a bundle. */
export const WHOLE_TURN_WORK = 4_096
const PART = { work: 128, calls: 64 }
/** Rejecting a whole burst in one turn would block the process, which may be the leader's. */
const REFUSALS_PER_TURN = 2_048

/** The parts of a handle that its backlogs use. */
export interface BacklogContext extends OutageContext {
  /** Timeout of a call that names none, in ms. */
  readonly requestMs: number
  readonly counters: LoadCounters
  /** See `Engine.noteCall`. */
  readonly engine?: { noteCall: () => void } | undefined
  /** `isClosed`: the node shuts down, and its grace time is over. */
  readonly work?: { readonly isClosed: boolean } | undefined
  readonly isClosed: () => boolean
  /** True while calls wait for a group that is forming. That time does not count towards their timeout. */
  readonly isForming?: () => boolean
}

type Outputs<O> = ReadonlyArray<O | Error>

export interface BacklogInit<I, K, O> {
  readonly window: WindowLimits
  /** Maximum number of calls in a request. With 1, a call waits for no others. */
  readonly maxCalls: number
  /** Returns whether a batch may grow to this size now. A single larger call is sent alone. Default: always. */
  readonly mayGrowTo?: (bytes: number) => boolean
  /**
   * Sends a batch. Resolves with a result or an error for each call, in order. If it rejects, all of them fail with its error. It may
   * pass the first results to `settle`, and then deals only with the other calls.
   */
  readonly send: (inputs: readonly I[], options: K, settle: (outputs: Outputs<O>) => void) => Promise<Outputs<O>>
  /** Returns the error for a caller that has given up a call that was sent. Default: the reason of its signal. */
  readonly givenUp?: (input: I, reason: unknown) => unknown
  /** Takes a call out of a request that goes on for others. Returns whether it will never happen. Its caller then gets its own reason. */
  readonly withdraw?: (input: I) => boolean | Promise<boolean>
}

interface Limits { readonly timeoutMs?: number | undefined, readonly signal?: AbortSignal | undefined }

export interface CallOptions<K> {
  /** Only calls of the same kind share a request. They have equal `options`. */
  readonly kind?: string
  readonly options: K
  readonly signal: AbortSignal | undefined
  /** Size of the input in bytes. Default: 0. */
  readonly size?: number
  /** Default: one unit. */
  readonly load?: Load
}

const ignore = (): void => {}

/** A call of one caller. It is itself the listener of its abort signal, so that a call costs no closure. */
class Call<I, O> {
  constructor (
    readonly input: I, readonly size: number, readonly load: Load, readonly signal: AbortSignal | undefined,
    private resolve: (output: O) => void, public reject: (reason: unknown) => void,
    private readonly init: Pick<BacklogInit<I, never, O>, 'givenUp' | 'withdraw'>
  ) {}

  settle (output: O | Error): void {
    if (isError(output)) this.reject(output)
    else this.resolve(output)
    // Both functions keep the result in memory, and the other calls of the batch may take long.
    this.resolve = this.reject = ignore
  }

  handleEvent (): void {
    const { input, reject, signal, init: { givenUp, withdraw } } = this
    // The result in the position of a withdrawn call is not its own.
    this.resolve = this.reject = ignore
    const end = (isWithdrawn: boolean): void => {
      reject(isWithdrawn || givenUp === undefined ? signal?.reason : givenUp(input, signal?.reason))
    }
    const verdict = withdraw?.(input) ?? false
    if (isPromise(verdict)) verdict.then(end, reject)
    else end(verdict)
  }
}

type Calls<I, O> = ReadonlyArray<Call<I, O>>
/** Calls of one turn that may share a request. */
interface Batch<I, K, O> { readonly kind: string | undefined, readonly options: K, readonly calls: Array<Call<I, O>>, bytes: number }
/** Calls that are sent as one request. `madeAt`: the start of their timeout. */
interface Request<I, K, O> { readonly options: K, readonly calls: Calls<I, O>, readonly madeAt: number }

const loadOf = ({ load }: { readonly load: Load }): Load => load
const isPlain = ({ load }: { readonly load: Load }): boolean => load.priority === 'plain'

/**
 * The one queue of calls in the caller's process. The calls of a turn of the event loop leave together, because a request costs more than
 * what is in it.
 *
 * While the handle has enough work in flight, its calls wait in order, and their timeouts run. A call that would have too little time left
 * for its response is not sent, so it is refused and its outcome is known.
 *
 * A caller that aborts before its call leaves gets the reason of its signal. If all calls of a request have the same signal, it is passed
 * on. Otherwise each caller can give up alone, and the request goes on, without that call if it can still be withdrawn.
 */
export class Backlog<I, K extends Limits, O> {
  #batches: Array<Batch<I, K, O>> = []
  #callsOfTurn = 0
  #workOfBatches = 0
  /** Whether the last turn with calls had only one. */
  #isSerial = true
  readonly #queue: WorkQueue
  readonly #outages: OutageDetector
  #aborts: WaitingAborts | undefined
  readonly #refusals = new Fifo<{ readonly calls: Calls<I, O>, readonly error: Error }>()
  /** Time since which calls have been waiting, and the work that was sent since then. */
  #backlogSince = 0
  #sentWork = 0
  /** Until this time, calls need the reserve of a flood. So the refusals of a flood do not make it look like a burst that fits. */
  #floodUntil = -Infinity
  /** Latest time at which the group was seen to be forming. */
  #formingAt = -Infinity
  /** The newest call that ends a job or a lease, while it waits. */
  #lastEnding: Call<I, O> | undefined

  constructor (private readonly context: BacklogContext, private readonly init: BacklogInit<I, K, O>) {
    const { clock, counters, isClosed } = context
    this.#outages = new OutageDetector(context)
    const probes = (): boolean => {
      if (this.#noteForming()) return false
      this.#outages.observe()
      return true
    }
    this.#queue = new WorkQueue({ clock, counters, isClosed, window: init.window, probes, hurries: () => this.#hurries })
  }

  call (input: I, { kind, options, signal, size = 0, load = ONE_UNIT }: CallOptions<K>): Promise<O> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    return new Promise<O>((resolve, reject) => {
      const { maxCalls, mayGrowTo } = this.init
      const call = new Call(input, size, load, signal, resolve, reject, this.init)
      const last = this.#batches.at(-1)
      if (last !== undefined && last.kind === kind && last.calls.length < maxCalls && mayGrowTo?.(last.bytes + size) !== false) {
        last.calls.push(call)
        last.bytes += size
      } else this.#batches.push({ kind, options, calls: [call], bytes: size })
      this.#workOfBatches += load.work
      if (maxCalls === 1) this.#flush()
      else if (this.#callsOfTurn++ === 0) this.#flushSoon()
    })
  }

  /**
   * A program that makes one call at a time does not wait for the end of the turn. Only the first call of a turn leaves early, or a
   * loop of calls that need no I/O, such as stale reads, would never let the event loop go on.
   */
  #flushSoon (): void {
    const { clock } = this.context
    if (this.#isSerial) clock.afterReactions?.(() => { this.#flush() })
    clock.setImmediate(() => {
      this.#isSerial = this.#callsOfTurn === 1
      this.#callsOfTurn = 0
      this.#flush()
    })
  }

  #flush (): void {
    const batches = this.#batches
    if (batches.length === 0) return
    const madeAt = this.context.clock.now()
    const expectedMs = this.#expectedWaitMs(madeAt)
    const isWhole = this.#queue.isFree && this.#workOfBatches <= Math.min(WHOLE_TURN_WORK, this.#queue.window.size)
    this.#batches = []
    this.#workOfBatches = 0
    let refusal: Error | undefined
    for (const { options, calls: all } of batches) {
      const timeoutMs = this.#timeoutOf(options)
      let wanted: Calls<I, O> = all
      if (expectedMs > timeoutMs * QUEUED_PART) {
        const isRefused = this.#isFull(URGENT_WAITING) ? () => true : isPlain
        refusal ??= this.#refusal(Math.max(this.#backlogSince, madeAt - timeoutMs), timeoutMs)
        this.#reject(all.filter(isRefused), refusal)
        wanted = all.filter(call => !isRefused(call))
      }
      for (const calls of isWhole ? [wanted] : this.#partsOf(wanted)) this.#add({ options, calls, madeAt })
    }
  }

  /** Sends a request, settles its calls, and then calls `end`. */
  async #send (all: Calls<I, O>, options: K, end: (isServed: boolean) => void): Promise<void> {
    const calls: Array<Call<I, O>> = []
    const inputs: I[] = []
    let isShared = true
    for (const call of all) {
      if (call.signal?.aborted === true) {
        call.reject(call.signal.reason)
        continue
      }
      calls.push(call)
      inputs.push(call.input)
      isShared &&= call.signal === calls[0].signal
    }
    if (!isShared) for (const call of calls) call.signal?.addEventListener('abort', call)
    const signal = isShared ? calls[0]?.signal : undefined
    const limits = signal === undefined ? options : { ...options, signal }
    let settled = 0
    const settle = (outputs: Outputs<O>): void => {
      for (const output of outputs) calls[settled++].settle(output)
      this.#outages.endSilence(this.context.clock.now())
    }
    let isServed = false
    try {
      // It waits even without calls, because the queue must not be entered while it starts a task.
      const outputs = await (calls.length === 0 ? [] : this.init.send(inputs, limits, settle))
      const count = settled + outputs.length
      if (count !== calls.length) throw new Error(`${calls.length} calls were sent together, and ${count} have a result`)
      isServed = count > 0
      if (isServed) settle(outputs)
    } catch (error) {
      for (const { reject } of calls) reject(error)
    }
    if (!isShared) for (const call of calls) call.signal?.removeEventListener('abort', call)
    end(isServed)
  }

  /** Returns how long a new call would wait, if the backlog is large enough to tell. Infinity: there is no room. */
  #expectedWaitMs (now: number): number {
    const { work, calls } = this.#queue.waiting
    if (calls === 0) {
      this.#backlogSince = now
      this.#sentWork = 0
      this.#outages.endSilence(now)
      return 0
    }
    if (this.#isFull(1)) return Infinity
    const backlogMs = this.#backlogMs(now)
    // Without a first response there is no rate, and an outage would pass for an overload.
    const afterMs = this.#outages.silentMs >= backlogMs ? SILENCE_MS.unexplained : FORECAST.afterMs
    return work < FORECAST.work || backlogMs < afterMs ? 0 : this.#sendingMs(now)
  }

  #backlogMs (now: number): number { return now - Math.max(this.#backlogSince, this.#formingAt) }

  /** Returns how long it takes to send all waiting calls, at the rate so far. */
  #sendingMs (now: number): number {
    return this.#backlogMs(now) * this.#queue.waiting.work / Math.max(this.#sentWork, this.#queue.window.size)
  }

  #isFull (factor: number): boolean {
    const { calls, bytes } = this.#queue.waiting
    return calls >= factor * MAX_WAITING.calls || bytes >= factor * MAX_WAITING.bytes
  }

  /** An acknowledgement or release may not overtake earlier calls. So those are refused when a shutdown has no more time for them. */
  get #hurries (): boolean { return this.context.work?.isClosed === true && this.#lastEnding !== undefined }

  * #partsOf (calls: Calls<I, O>): Generator<Calls<I, O>> {
    for (let from = 0, to = 0; from < calls.length; from = to) {
      const end = Math.min(from + PART.calls, calls.length)
      for (let work = 0; work < PART.work && to < end; to++) work += calls[to].load.work
      yield calls.slice(from, to)
    }
  }

  #add (request: Request<I, K, O>): void {
    const withdraw = this.#queue.add(this.#taskOf(request, !this.#queue.isFree))
    if (withdraw === undefined) return
    this.#lastEnding = request.calls.findLast(({ load }) => load.priority === 'ending') ?? this.#lastEnding
    this.#aborts ??= new WaitingAborts()
    this.#aborts.watch(request.calls, () => {
      this.#endWait(request.calls)
      withdraw()
    })
  }

  #endWait (calls: Calls<I, O>): void {
    this.#aborts?.forget(calls)
    if (this.#lastEnding !== undefined && calls.includes(this.#lastEnding)) this.#lastEnding = undefined
  }

  /** `waitMs`: default until only the reserve of a flood is left. */
  #taskOf (request: Request<I, K, O>, mayWait: boolean, waitMs?: number): Task {
    const { calls, options } = request
    const { work, priority } = totalLoad(calls, loadOf)
    const isUrgent = priority !== 'plain'
    const timeoutMs = this.#timeoutOf(options)
    const reserveMs = isUrgent
      ? timeoutMs * (1 - URGENT_PART)
      : Math.min(timeoutMs * (1 - QUEUED_PART), Math.max(RESERVE.floodMs, RESERVE.floodLatencies * this.#queue.window.latencyMs))
    return {
      isUrgent,
      caller: priority === 'cron' ? priority : '',
      work: work + ROUND_WORK,
      calls: calls.length,
      bytes: mayWait ? calls.reduce((sum, { size }) => sum + size, 0) : 0,
      waitMs: waitMs ?? (mayWait ? this.#leftOf(request) - reserveMs : 0),
      start: end => {
        if (mayWait) this.#endWait(calls)
        this.#sentWork += work + ROUND_WORK
        const isLate = mayWait && !this.#noteForming()
        void this.#send(calls, isLate ? { ...options, timeoutMs: this.#leftOf(request) } : options, end)
      },
      onOverdue: () => {
        if (!isUrgent && this.#hurries) return this.#shed(request, false)
        if (this.#leftOf(request) > reserveMs + 1) return this.#taskOf(request, true)
        if (isUrgent) return this.#shed(request, true)
        const spareMs = this.#spareMs(request)
        // The latency may rise meanwhile, so the call is looked at again soon.
        if (spareMs > 1) return this.#taskOf(request, true, Math.min(spareMs, RESERVE.leastMs))
        this.#floodUntil = Math.max(this.#floodUntil, this.context.clock.now() + reserveMs)
        return this.#shed(request, false)
      }
    }
  }

  /** Returns how much longer a call may wait if the backlog is a burst that ends in time, and 0 in a flood. */
  #spareMs (request: Request<I, K, O>): number {
    const [now, leftMs] = [this.context.clock.now(), this.#leftOf(request)]
    if (now < this.#floodUntil || this.#sendingMs(now) > FLOOD_FACTOR * leftMs) return 0
    const responseMs = Math.max(this.#queue.window.latencyMs, this.#outages.silentMs)
    // An acknowledgement or release behind this call must still be sent in time.
    const urgentMs = this.#lastEnding === undefined ? 0 : this.#timeoutOf(request.options) * (1 - URGENT_PART)
    return leftMs - Math.max(RESERVE.leastMs + urgentMs, RESERVE.latencies * responseMs)
  }

  /** Refuses the calls of an overdue request. Those with a priority wait a little longer, because all plain calls before them are gone. */
  #shed (request: Request<I, K, O>, isLastChance: boolean): Task | undefined {
    const kept = isLastChance ? [] : request.calls.filter(call => !isPlain(call))
    const calls = kept.length === 0 ? request.calls : request.calls.filter(isPlain)
    const { madeAt, options } = request
    const error = this.#refusals.last?.error ?? (this.#hurries ? this.#outOfGrace() : this.#refusal(madeAt, this.#timeoutOf(options)))
    this.#endWait(calls)
    this.#refusals.push({ calls, error })
    if (this.#refusals.length === 1) this.#refuseSoon()
    return kept.length === 0 ? undefined : this.#taskOf({ ...request, calls: kept }, true)
  }

  #refuseSoon (): void {
    this.context.clock.setImmediate(() => {
      for (let count = 0; count < REFUSALS_PER_TURN;) {
        const next = this.#refusals.shift()
        if (next === undefined) return
        this.#reject(next.calls, next.error)
        count += next.calls.length
      }
      if (this.#refusals.length > 0) this.#refuseSoon()
    })
  }

  #reject (calls: Calls<I, O>, error: Error): void {
    const isCounted = error instanceof BusyError || error instanceof ClosedError
    for (const { reject, signal } of calls) {
      if (signal?.aborted !== true && isCounted) this.context.counters.refusedCalls++
      reject(signal?.aborted === true ? signal.reason : error)
    }
  }

  /** Returns the error for calls that cannot be sent in time. They have waited since `since`, or would wait behind calls that have. */
  #refusal (since: number, timeoutMs: number): Error {
    // A call is overdue after this part of its timeout at the earliest, and its timer may fire a millisecond early.
    return this.#outages.errorFor(since, timeoutMs * QUEUED_PART - 1) ??
      new BusyError(`${this.context.namespace} is overloaded: this process makes more calls than the group can serve within their ` +
        'timeout. This call was not sent. Make fewer calls at a time, try again after a pause, or raise timeouts.request (--timeout)')
  }

  #outOfGrace (): ClosedError {
    return new ClosedError(`The node shuts down, and its grace time was too short for the waiting calls to ${this.context.namespace}. ` +
      'This call was not sent. Await such calls before the shutdown, or raise grace')
  }

  #noteForming (): boolean {
    const isForming = this.context.isForming?.() === true
    if (isForming) this.#outages.endSilence(this.#formingAt = this.context.clock.now())
    return isForming
  }

  #leftOf ({ options, madeAt }: Request<I, K, O>): number {
    const startedAt = options.timeoutMs === undefined ? Math.max(madeAt, this.#formingAt) : madeAt
    return startedAt + this.#timeoutOf(options) - this.context.clock.now()
  }

  #timeoutOf ({ timeoutMs }: Limits): number { return timeoutMs ?? this.context.requestMs }
}
