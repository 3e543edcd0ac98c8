import { admits } from '../scheduling/admission.js'
import type { UpkeepDelay } from '../scheduling/admission.js'
import type { Clock, Timer } from '../base/async/clock.js'

/** Number of queries that may always run at the same time. Each one opens streams to several peers. */
const AT_ONCE = 4
/** The same while callers wait and the process has time to spare. A peer accepts 32 streams of the DHT on a connection. */
const MAX_AT_ONCE = 16
/** Interval at which one more of those starts, in ms. The process is busy if steps wait long, or if this timer takes twice as long. */
const RAMP_MS = 20
/** Queries for which no caller waits may start this many at once, and then one in each interval. A query costs several ms of CPU time. */
const BURST = 8
const SPACING_MS = 250
/**
 * The part of the event loop's busy time that counts for that interval. The scheduler cannot pause a query, here or at the peers that
 * respond. At a fixed rate, a busy node would give the queries the time that its calls need.
 */
const BUSY_PART = 1 / 8
/** Interval between two queries for namespaces that have a group. With more than a few, each one has its turn less often. */
const SETTLED_SPACING_MS = 5_000

/**
 * The reasons for a query, the most pressing one first.
 *
 * - `continued`: a caller waits, and the namespace has made its first query.
 * - `urgent`: the first announcement of a group. A node that does not find the group founds another one.
 * - `awaited`: a caller waits.
 * - `eager`: the namespace has no leader.
 * - `settled`: it has one.
 */
const LANES = ['continued', 'urgent', 'awaited', 'eager', 'settled'] as const
export type Lane = typeof LANES[number]

export interface Query {
  /** Returns the present reason for the query. Undefined if it is no longer wanted. */
  lane: () => Lane | undefined
  /** Never rejects. */
  run: (stopping: AbortSignal) => Promise<void>
}

/**
 * Starts the queries of all namespaces of a node. Those for which a caller waits are limited only by the number in flight and by the load
 * of the process. The others have a rate, which falls while the process is busy.
 */
export class QueryQueue {
  readonly #lanes = Object.fromEntries(LANES.map(lane => [lane, new Set<Query>()])) as Record<Lane, Set<Query>>
  readonly #stopping = new AbortController()
  #running = 0
  #tokens = BURST
  /** `#spareMs` at the last refill. */
  #refilledAt: number
  #settledAt = -Infinity
  #timer: Timer | undefined
  #ramp: Timer | undefined

  /** `onEnded` is called after each query, before the next one is chosen. */
  constructor (
    private readonly clock: Pick<Clock, 'now' | 'setTimer' | 'busyMs'>, private readonly scheduler: UpkeepDelay,
    private readonly onEnded: () => void
  ) {
    this.#refilledAt = this.#spareMs
  }

  /** Queues a query, or moves it to its present lane. */
  add (query: Query): void {
    if (this.#file(query)) this.#pump()
  }

  remove (query: Query): void { for (const lane of LANES) this.#lanes[lane].delete(query) }

  stop (): void {
    this.#stopping.abort(new Error('the node is stopping'))
    this.#timer?.cancel()
    this.#ramp?.cancel()
  }

  /** A time that passes more slowly while the process is busy. */
  get #spareMs (): number { return this.clock.now() - (1 - BUSY_PART) * (this.clock.busyMs?.() ?? 0) }

  /** Returns false if the query is in the right lane already. */
  #file (query: Query): boolean {
    const lane = query.lane()
    if (lane !== undefined && this.#lanes[lane].has(query)) return false
    this.remove(query)
    if (lane !== undefined) this.#lanes[lane].add(query)
    return true
  }

  /** Starts queries as far as the limits allow, and sets the timers for the next ones. */
  #pump (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    if (this.#stopping.signal.aborted) return
    while (this.#running < AT_ONCE && this.#startFrom(LANES));
    const wait = this.#waitMs()
    if (this.#running < AT_ONCE && wait < Infinity) this.#timer = this.clock.setTimer(wait, () => { this.#pump() })
    if (this.#running < MAX_AT_ONCE && this.#lanes.continued.size + this.#lanes.awaited.size > 0) this.#rampUp()
  }

  #rampUp (): void {
    const since = this.clock.now()
    this.#ramp ??= this.clock.setTimer(RAMP_MS, () => {
      this.#ramp = undefined
      const hasTime = admits(this.#running, { least: AT_ONCE, most: MAX_AT_ONCE }, this.scheduler)
      if (hasTime && this.clock.now() - since < 2 * RAMP_MS) this.#startFrom(['continued', 'awaited'])
      this.#pump()
    })
  }

  /** Starts the first query of these lanes that the rates allow. Returns false if there is none. */
  #startFrom (lanes: readonly Lane[]): boolean {
    const [now, spareMs] = [this.clock.now(), this.#spareMs]
    // Fake timers stop the clock, but not the count of busy time.
    this.#tokens = Math.min(BURST, this.#tokens + Math.max(0, spareMs - this.#refilledAt) / SPACING_MS)
    this.#refilledAt = spareMs
    for (const lane of lanes) {
      const needsToken = lane === 'urgent' || lane === 'eager'
      if ((needsToken && this.#tokens < 1) || (lane === 'settled' && now - this.#settledAt < SETTLED_SPACING_MS)) continue
      for (const query of this.#lanes[lane]) {
        // The reason may have changed while the query was waiting.
        if (this.#file(query)) continue
        if (needsToken) this.#tokens--
        if (lane === 'settled') this.#settledAt = now
        this.#start(query)
        return true
      }
    }
    return false
  }

  #start (query: Query): void {
    this.remove(query)
    this.#running++
    void query.run(this.#stopping.signal).finally(() => {
      this.#running--
      this.onEnded()
      this.#pump()
    })
  }

  /** Returns the least time until the rates allow the next query, in ms. Infinity if none waits for that. */
  #waitMs (): number {
    const { urgent, eager, settled } = this.#lanes
    const forToken = urgent.size + eager.size > 0 ? Math.max(0, 1 - this.#tokens) * SPACING_MS : Infinity
    const forSettled = settled.size > 0 ? Math.max(0, this.#settledAt + SETTLED_SPACING_MS - this.clock.now()) : Infinity
    return Math.ceil(Math.min(forToken, forSettled))
  }
}
