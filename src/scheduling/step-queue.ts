import { binarySearch } from '../base/binary-search.js'
import { Fifo } from '../base/async/fifo.js'

/** The highest weight of a namespace. The lowest is 0. */
export const MAX_WEIGHT = 256

const EQUAL = 0
const WEIGHTED = 1

/** The waiting steps of one namespace. The last steps of calls alternate with the others, so neither kind waits behind a crowd. */
class WaitingSteps<T> {
  readonly #usual = new Fifo<T>()
  #last: Fifo<T> | undefined
  #tookLast = false

  get length (): number { return this.#usual.length + (this.#last?.length ?? 0) }

  push (item: T, isLast: boolean): void {
    const items = isLast ? this.#last ??= new Fifo() : this.#usual
    items.push(item)
  }

  shift (): T {
    const last = this.#tookLast && this.#usual.length > 0 ? undefined : this.#last?.shift()
    this.#tookLast = last !== undefined
    return last ?? this.#usual.shift() as T
  }
}

interface Flow<T> {
  readonly items: WaitingSteps<T>
  weight: number
  /** For each half, the virtual time at which its next item begins. */
  readonly startsAt: [equal: number, weighted: number]
}

/** Divides one half of the time by the start times of the flows. A flow without a share of it stays outside. */
class Half<T> {
  /** The flows that wait, the next one last. */
  readonly #order: Array<Flow<T>> = []
  #virtualTime = 0

  constructor (private readonly kind: typeof EQUAL | typeof WEIGHTED, private readonly stepMs: number) {}

  get next (): Flow<T> | undefined { return this.#order.at(-1) }

  /** A flow comes after those with the same start. */
  add (flow: Flow<T>): void {
    const [order, kind, shares] = [this.#order, this.kind, this.#sharesOf(flow)]
    if (shares === 0) return
    // Idleness earns less than one step of credit. Without any, each step of a call would wait for a whole crowd that has come just before.
    const startsAt = flow.startsAt[kind] = Math.max(flow.startsAt[kind], this.#virtualTime - this.stepMs * (1 - 1 / shares))
    order.splice(binarySearch(0, order.length, at => order[at].startsAt[kind] > startsAt), 0, flow)
  }

  remove (flow: Flow<T>): void { if (this.#sharesOf(flow) > 0) this.#order.splice(this.#order.lastIndexOf(flow), 1) }

  /** Call it for a flow that was {@link next}, and has used `ms` of this half. */
  charge (flow: Flow<T>, ms: number): void {
    // A flow that has delayed no other one keeps its credit. A crowd that comes next would otherwise pass it.
    if (this.#order.length === 0) return
    this.#virtualTime = Math.max(this.#virtualTime, flow.startsAt[this.kind])
    // The flow may have lost its weight during the step.
    flow.startsAt[this.kind] += ms / Math.max(1, this.#sharesOf(flow))
  }

  /** Call it only while no flow waits. */
  reset (): void { this.#virtualTime = 0 }

  #sharesOf ({ weight }: Flow<T>): number { return this.kind === EQUAL ? 1 : weight }
}

/**
 * Weighted fair queueing of the steps of namespaces. Half of the time is divided equally among the namespaces that wait, and the other
 * half by their weights. So a namespace gets at least half of an equal share, whatever the others weigh.
 *
 * Each half has its own order. In a common one, a namespace that had just used some time would wait for every newcomer of a crowd.
 */
export class StepQueue<T> {
  /** A flow stays until the whole queue is empty, so that a pause forgives no time. */
  readonly #flows = new Map<string, Flow<T>>()
  readonly #equal: Half<T>
  readonly #weighted: Half<T>
  /** How much more time the weighted half has used than the equal one, in ms. */
  #weightedLeadMs = 0
  /** The flow whose step runs. It is in no order meanwhile. */
  #running: Flow<T> | undefined
  #isRunningByWeight = false
  #length = 0

  /** `stepMs`: the usual length of a step. */
  constructor (stepMs: number) {
    this.#equal = new Half(EQUAL, stepMs)
    this.#weighted = new Half(WEIGHTED, stepMs)
  }

  get length (): number { return this.#length }

  /** `weight` replaces the former weight of the namespace. Its steps keep their order, except that one with `isLast` may pass others. */
  push (namespace: string, item: T, weight = 0, isLast = false): void {
    let flow = this.#flows.get(namespace)
    if (flow === undefined) this.#flows.set(namespace, flow = { items: new WaitingSteps(), weight, startsAt: [-Infinity, -Infinity] })
    const isWaiting = flow.items.length > 0
    const isMoved = isWaiting && flow !== this.#running && weight !== flow.weight
    if (isMoved) this.#weighted.remove(flow)
    flow.weight = weight
    flow.items.push(item, isLast)
    this.#length++
    if (isMoved) this.#weighted.add(flow)
    else if (!isWaiting && flow !== this.#running) this.#add(flow)
  }

  /** Takes the next step, of which there must be one. Call {@link charge} when it has run. */
  shift (): T {
    // The weighted half earns no credit while nobody waits for it.
    if (this.#weighted.next === undefined) this.#weightedLeadMs = Math.max(0, this.#weightedLeadMs)
    const byWeight = this.#weightedLeadMs <= 0 ? this.#weighted.next : undefined
    const flow = this.#running = byWeight ?? this.#equal.next as Flow<T>
    this.#isRunningByWeight = byWeight !== undefined
    this.#equal.remove(flow)
    this.#weighted.remove(flow)
    this.#length--
    return flow.items.shift()
  }

  charge (ms: number): void {
    const flow = this.#running as Flow<T>
    this.#running = undefined
    if (this.#length === 0) {
      this.#flows.clear()
      this.#equal.reset()
      this.#weighted.reset()
      this.#weightedLeadMs = 0
      return
    }
    const half = this.#isRunningByWeight ? this.#weighted : this.#equal
    half.charge(flow, ms)
    this.#weightedLeadMs += this.#isRunningByWeight ? ms : -ms
    if (flow.items.length > 0) this.#add(flow)
  }

  #add (flow: Flow<T>): void {
    this.#equal.add(flow)
    this.#weighted.add(flow)
  }
}
