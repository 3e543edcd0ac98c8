import { binarySearch } from '../../raft/binary-search.js'
import { Fifo } from './fifo.js'

export interface Step {
  readonly namespace: string
  readonly isUpkeep: boolean
  readonly run: () => void
  readonly queuedAt: number
}

export interface WaitingSteps {
  readonly length: number
  /** Takes the next step, of which there must be one. Call {@link charge} when it has run. */
  shift: () => Step
  charge: (ms: number) => void
}

interface Line {
  readonly namespace: string
  readonly steps: Fifo<Step>
  /** The time that its steps have taken, in ms, on top of what the others had used when it came. */
  used: number
}

/**
 * Steps that wait. The next one is the oldest of the namespace that has used the least time. A namespace that comes anew
 * begins level with that one, so idleness earns no credit. This is start-time fair queueing.
 */
export class StepQueue implements WaitingSteps {
  readonly #lines = new Map<string, Line>()
  /** The next line is the last one. A line without steps stays until it is the next one, so that a pause forgives no time. */
  readonly #order: Line[] = []
  /** The line whose step runs. It is not in the order meanwhile. */
  #running: Line | undefined
  #level = 0
  #length = 0

  /** `maxChargeMs`: a longer step counts as this long. */
  constructor (private readonly maxChargeMs: number) {}

  get length (): number { return this.#length }

  /** Number of namespaces that take turns. */
  get namespaces (): number { return this.#lines.size }

  /** Moves the waiting steps of a namespace to another queue, in order. */
  moveTo (other: StepQueue, namespace: string): void {
    for (const step of this.#lines.get(namespace)?.steps.drain() ?? []) {
      this.#length--
      other.push(step)
    }
  }

  push (step: Step): void {
    const { namespace } = step
    let line = this.#lines.get(namespace)
    if (line === undefined) {
      line = { namespace, steps: new Fifo(), used: this.#level }
      this.#lines.set(namespace, line)
      this.#insert(line)
    }
    line.steps.push(step)
    this.#length++
  }

  shift (): Step {
    for (;;) {
      const line = this.#order.pop() as Line
      const step = line.steps.shift()
      if (step === undefined) {
        this.#lines.delete(line.namespace)
        continue
      }
      this.#running = line
      this.#level = line.used
      this.#length--
      return step
    }
  }

  charge (ms: number): void {
    const line = this.#running as Line
    this.#running = undefined
    line.used += Math.min(ms, this.maxChargeMs)
    this.#insert(line)
    if (this.#length > 0) return
    this.#lines.clear()
    this.#order.length = this.#level = 0
  }

  /** A line comes after those that have used as much. */
  #insert (line: Line): void {
    const position = binarySearch(0, this.#order.length, at => this.#order[at].used > line.used)
    this.#order.splice(position, 0, line)
  }
}
