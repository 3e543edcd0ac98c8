/** Number of requests that one namespace starts in one turn of the event loop. */
const STARTS = 8
/** Maximum number of waiting requests. Further ones do not wait, so the limit on requests under way refuses them. */
const MAX_WAITING = 10_000

interface StartQueue { started: number, readonly waiting: Array<() => void> }

/**
 * Lets each namespace start only a few requests in each turn of the event loop. A request needs several turns, and a flood would make each
 * of them long. It limits starts and not the requests under way, because those may wait for one that has yet to start, as for a lock.
 */
export class FairStarts {
  readonly #queues = new Map<string, StartQueue>()
  #waiting = 0

  /** Returns undefined if a request may start now, and otherwise a promise of its turn. */
  enter (namespace: string): Promise<void> | undefined {
    if (this.#queues.size === 0) setImmediate(this.#nextTurn)
    const queue = this.#queues.get(namespace) ?? { started: 0, waiting: [] }
    this.#queues.set(namespace, queue)
    if (queue.started++ < STARTS || this.#waiting >= MAX_WAITING) return undefined
    this.#waiting++
    return new Promise(resolve => { queue.waiting.push(resolve) })
  }

  readonly #nextTurn = (): void => {
    for (const [namespace, queue] of this.#queues) {
      const starts = queue.waiting.splice(0, STARTS)
      queue.started = starts.length
      this.#waiting -= starts.length
      if (starts.length === 0) this.#queues.delete(namespace)
      for (const start of starts) start()
    }
    if (this.#queues.size > 0) setImmediate(this.#nextTurn)
  }
}
