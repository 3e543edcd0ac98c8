import { Fifo } from '../base/async/fifo.js'

/** A namespace, or one of the constants below. The messages of a lane keep their order, and namespaces take turns. */
export type Lane = string

/** The lane of messages that pass no earlier message, and that no later message of a namespace passes. */
export const WHOLE_NODE: Lane = ''
/** The lane of short messages that depend on no other one, such as the node's report. They pass all others, and none passes them. */
export const AHEAD: Lane = ' '
/** The lane of questions about the whole node that a program may ask often. It is like that of a namespace, so it holds up no other one. */
export const PROBES: Lane = 'probes'

/** The child checks the namespace, so it may be any value here. */
export function laneOf (namespace: unknown): Lane { return typeof namespace === 'string' && namespace !== AHEAD ? namespace : WHOLE_NODE }

/** Keeps the order between {@link WHOLE_NODE} and the namespaces, in front of a queue that reorders them. */
export class LaneGate<Item extends { readonly lane: Lane }> {
  readonly #held = new Fifo<Item>()
  #admitted = 0
  #isWholeNode = false
  #isAdmitting = false

  /** Call {@link done} when an item that `admit` has got has left the queue. */
  constructor (private readonly admit: (item: Item) => void) {}

  push (item: Item): void {
    this.#held.push(item)
    this.#admitNext()
  }

  done (): void { if (--this.#admitted === 0) this.#admitNext() }

  #admitNext (): void {
    // `admit` may finish its item at once.
    if (this.#isAdmitting) return
    this.#isAdmitting = true
    try {
      for (let item = this.#held.first; item !== undefined; item = this.#held.first) {
        const isWholeNode = item.lane === WHOLE_NODE
        if (this.#admitted > 0 && isWholeNode !== this.#isWholeNode) return
        this.#isWholeNode = isWholeNode
        this.#admitted++
        this.#held.shift()
        this.admit(item)
      }
    } finally {
      this.#isAdmitting = false
    }
  }
}
