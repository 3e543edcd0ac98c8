import { Fifo } from '../../base/async/fifo.js'
import { WorkQueue } from '../../scheduling/work-queue.js'
import { BusyError, ClosedError } from '../../errors.js'
import { QUEUED_PART } from '../protocol/requests.js'
import { ROUND_WORK, totalLoad } from '../protocol/write-load.js'
import { OutageDetector, SILENCE_MS } from './outage.js'
import { WaitingAborts } from './waiting-aborts.js'
import type { OutageContext } from './outage.js'
import type { Dispatcher, GatheredCall, Group, SendGroup } from '../../base/async/gatherer.js'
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

export interface BacklogInit<I> {
  readonly window: WindowLimits
  readonly loadOf: (input: I) => Load
}

interface Timed { readonly timeoutMs?: number | undefined }

/** Calls that are sent as one request. `madeAt`: the start of their timeout. */
interface Request<I, K> extends Group<I, K> { readonly madeAt: number, readonly sendGroup: SendGroup<I, K> }

/**
 * Holds back the calls of a handle while it has enough work in flight. They wait in order, and their timeouts run. A call that would have
 * too little time left for its response is not sent, so it is refused and its outcome is known.
 */
export class Backlog<I, K extends Timed> implements Dispatcher<I, K> {
  readonly #queue: WorkQueue
  readonly #outages: OutageDetector
  #aborts: WaitingAborts | undefined
  readonly #refusals = new Fifo<{ readonly calls: ReadonlyArray<GatheredCall<I>>, readonly error: Error }>()
  /** Time since which calls have been waiting, and the work that was sent since then. */
  #backlogSince = 0
  #sentWork = 0
  /** Until this time, calls need the reserve of a flood. So the refusals of a flood do not make it look like a burst that fits. */
  #floodUntil = -Infinity
  /** Latest time at which the group was seen to be forming. */
  #formingAt = -Infinity
  /** The newest call that ends a job or a lease, while it waits. */
  #lastEnding: GatheredCall<I> | undefined

  constructor (private readonly context: BacklogContext, private readonly init: BacklogInit<I>) {
    const { clock, counters, isClosed } = context
    this.#outages = new OutageDetector(context)
    const probes = (): boolean => {
      if (this.#noteForming()) return false
      this.#outages.observe()
      return true
    }
    this.#queue = new WorkQueue({ clock, counters, isClosed, window: init.window, probes, hurries: () => this.#hurries })
  }

  /** See {@link WorkQueue.drain}. */
  drain (): void { this.#queue.drain() }

  /** Call it when a part of a request is answered. */
  noteServed (): void { this.#outages.endSilence(this.context.clock.now()) }

  dispatch (groups: ReadonlyArray<Group<I, K>>, sendGroup: SendGroup<I, K>): void {
    const madeAt = this.context.clock.now()
    const expectedMs = this.#expectedWaitMs(madeAt)
    const wholeWork = Math.min(WHOLE_TURN_WORK, this.#queue.window.size)
    const isWhole = this.#queue.isFree && groups.reduce((sum, { calls }) => sum + this.#loadOf(calls).work, 0) <= wholeWork
    let refusal: Error | undefined
    for (const { options, calls: all } of groups) {
      const timeoutMs = this.#timeoutOf(options)
      const isHopeless = expectedMs > timeoutMs * QUEUED_PART
      const isRefused = this.#isFull(URGENT_WAITING) ? () => true : this.#isPlain
      if (isHopeless) {
        refusal ??= this.#refusal(Math.max(this.#backlogSince, madeAt - timeoutMs), timeoutMs)
        this.#reject(all.filter(isRefused), refusal)
      }
      const wanted = isHopeless ? all.filter(call => !isRefused(call)) : all
      for (const calls of isWhole ? [wanted] : this.#partsOf(wanted)) this.#add({ options, calls, madeAt, sendGroup })
    }
  }

  /** Returns how long a new call would wait, if the backlog is large enough to tell. Infinity: there is no room. */
  #expectedWaitMs (now: number): number {
    const { work, calls } = this.#queue.waiting
    if (this.#isFull(1)) return Infinity
    if (calls === 0) {
      this.#backlogSince = now
      this.#sentWork = 0
      this.#outages.endSilence(now)
    }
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

  * #partsOf (calls: ReadonlyArray<GatheredCall<I>>): Generator<ReadonlyArray<GatheredCall<I>>> {
    for (let from = 0, to = 0; from < calls.length; from = to) {
      const end = Math.min(from + PART.calls, calls.length)
      for (let work = 0; work < PART.work && to < end; to++) work += this.init.loadOf(calls[to].input).work
      yield calls.slice(from, to)
    }
  }

  #add (request: Request<I, K>): void {
    const withdraw = this.#queue.add(this.#taskOf(request, !this.#queue.isFree))
    if (withdraw === undefined) return
    this.#lastEnding = request.calls.findLast(({ input }) => this.init.loadOf(input).priority === 'ending') ?? this.#lastEnding
    this.#aborts ??= new WaitingAborts()
    this.#aborts.watch(request.calls, () => {
      this.#endWait(request.calls)
      withdraw()
    })
  }

  #endWait (calls: ReadonlyArray<GatheredCall<I>>): void {
    this.#aborts?.forget(calls)
    if (this.#lastEnding !== undefined && calls.includes(this.#lastEnding)) this.#lastEnding = undefined
  }

  /** `waitMs`: default until only the reserve of a flood is left. */
  #taskOf (request: Request<I, K>, mayWait: boolean, waitMs?: number): Task {
    const { calls, options, sendGroup } = request
    const { work, priority } = this.#loadOf(calls)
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
        void sendGroup(isLate ? { calls, options: { ...options, timeoutMs: this.#leftOf(request) } } : request).then(isServed => {
          if (isServed) this.noteServed()
          end(isServed)
        })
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
  #spareMs (request: Request<I, K>): number {
    const [now, leftMs] = [this.context.clock.now(), this.#leftOf(request)]
    if (now < this.#floodUntil || this.#sendingMs(now) > FLOOD_FACTOR * leftMs) return 0
    const responseMs = Math.max(this.#queue.window.latencyMs, this.#outages.silentMs)
    // An acknowledgement or release behind this call must still be sent in time.
    const urgentMs = this.#lastEnding === undefined ? 0 : this.#timeoutOf(request.options) * (1 - URGENT_PART)
    return leftMs - Math.max(RESERVE.leastMs + urgentMs, RESERVE.latencies * responseMs)
  }

  /** Refuses the calls of an overdue request. Those with a priority wait a little longer, because all plain calls before them are gone. */
  #shed (request: Request<I, K>, isLastChance: boolean): Task | undefined {
    const kept = isLastChance ? [] : request.calls.filter(call => !this.#isPlain(call))
    const calls = kept.length === 0 ? request.calls : request.calls.filter(this.#isPlain)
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

  #reject (calls: ReadonlyArray<GatheredCall<I>>, error: Error): void {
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
        'timeout. This call was not sent. Make fewer calls at a time, try again after a pause, or raise timeouts.request')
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

  #leftOf ({ options, madeAt }: Request<I, K>): number {
    const startedAt = options.timeoutMs === undefined ? Math.max(madeAt, this.#formingAt) : madeAt
    return startedAt + this.#timeoutOf(options) - this.context.clock.now()
  }

  #timeoutOf ({ timeoutMs }: Timed): number { return timeoutMs ?? this.context.requestMs }
  #loadOf (calls: ReadonlyArray<GatheredCall<I>>): Load { return totalLoad(calls, ({ input }) => this.init.loadOf(input)) }
  readonly #isPlain = ({ input }: GatheredCall<I>): boolean => this.init.loadOf(input).priority === 'plain'
}
