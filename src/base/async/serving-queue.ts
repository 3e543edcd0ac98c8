import { SplitQueue } from './split-queue.js'
import { StepQueue } from './step-queue.js'
import type { Standing, SteadyUse } from './steady-use.js'
import type { Step, WaitingSteps } from './step-queue.js'

/**
 * The steps of the class serving, in one queue for each {@link Standing}. New namespaces get half of the time. The others take equal turns,
 * except that the seniors get at least half of theirs. So no crowd can take all the time from those that were before it.
 */
export class ServingQueue implements WaitingSteps {
  readonly #queues: Readonly<Record<Standing, StepQueue>>
  readonly #all: SplitQueue

  constructor (private readonly use: Pick<SteadyUse, 'standingOf'>, maxChargeMs: number) {
    const [senior, steady, fresh] = [new StepQueue(maxChargeMs), new StepQueue(maxChargeMs), new StepQueue(maxChargeMs)]
    this.#queues = { senior, steady, new: fresh }
    const regular = new SplitQueue(senior, steady, () => Math.min(steady.namespaces / senior.namespaces, 1))
    this.#all = new SplitQueue(regular, fresh, () => 1)
  }

  get length (): number { return this.#all.length }

  /** A namespace whose standing has changed takes its waiting steps along, so that they keep their order. */
  push (step: Step): void {
    const { namespace } = step
    const queue = this.#queues[namespace.startsWith('/') ? this.use.standingOf(namespace) : 'senior']
    for (const other of Object.values(this.#queues)) if (other !== queue) other.moveTo(queue, namespace)
    queue.push(step)
  }

  shift (): Step { return this.#all.shift() }

  charge (ms: number): void { this.#all.charge(ms) }
}
