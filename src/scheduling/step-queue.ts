import { binarySearch } from '../base/binary-search.js'
import { Fifo } from '../base/async/fifo.js'

/** The highest weight of a namespace. The lowest is 0. */
export const MAX_WEIGHT = 256

interface Flow<T> {
  readonly items: Fifo<T>
  weight: number
  /** The virtual time at which its next item begins. */
  startsAt: number
}

/**
 * Weighted fair queueing of the steps of namespaces, by their start times. Half of the time is divided equally among the namespaces that
 * wait, and the other half by their weights. So a namespace gets at least half of an equal share, whatever the others weigh.
 * The steps of a namespace keep their order.
 */
export class StepQueue<T> {
  /** A flow stays until the whole queue is empty, so that a pause forgives no time. */
  readonly #flows = new Map<string, Flow<T>>()
  /** The flows that wait, the next one last. */
  readonly #order: Array<Flow<T>> = []
  /** The flow whose step runs. It is not in the order meanwhile. */
  #running: Flow<T> | undefined
  /** Sum of the weights in the order. */
  #weights = 0
  #virtualTime = 0
  #length = 0

  /** `stepMs`: the usual length of a step. */
  constructor (private readonly stepMs: number) {}

  get length (): number { return this.#length }

  /** `weight` replaces the former weight of the namespace. */
  push (namespace: string, item: T, weight = 0): void {
    let flow = this.#flows.get(namespace)
    if (flow === undefined) this.#flows.set(namespace, flow = { items: new Fifo(), weight, startsAt: -Infinity })
    const isWaiting = flow.items.length > 0
    if (isWaiting && flow !== this.#running) this.#weights += weight - flow.weight
    flow.weight = weight
    flow.items.push(item)
    this.#length++
    if (isWaiting || flow === this.#running) return
    // Idleness earns less than one step of credit. Without any, each step of a call would wait for a whole crowd that has come just before.
    flow.startsAt = Math.max(flow.startsAt, this.#virtualTime - this.stepMs * (1 - 1 / this.#sharesOf(flow)))
    this.#insert(flow)
  }

  /** Takes the next step, of which there must be one. Call {@link charge} when it has run. */
  shift (): T {
    const flow = this.#running = this.#order.pop() as Flow<T>
    this.#weights -= flow.weight
    this.#virtualTime = Math.max(this.#virtualTime, flow.startsAt)
    this.#length--
    return flow.items.shift() as T
  }

  charge (ms: number): void {
    const flow = this.#running as Flow<T>
    this.#running = undefined
    if (this.#length === 0) {
      this.#flows.clear()
      this.#virtualTime = 0
      return
    }
    flow.startsAt += ms / this.#sharesOf(flow)
    if (flow.items.length > 0) this.#insert(flow)
  }

  /** Returns how many times as much time a flow gets as one without weight. The flow must not be in the order. */
  #sharesOf ({ weight }: Flow<T>): number { return weight === 0 ? 1 : 1 + this.#order.length * weight / (this.#weights + weight) }

  /** A flow comes after those with the same start. */
  #insert (flow: Flow<T>): void {
    const order = this.#order
    order.splice(binarySearch(0, order.length, at => order[at].startsAt > flow.startsAt), 0, flow)
    this.#weights += flow.weight
  }
}
