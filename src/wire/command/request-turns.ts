import { LazyMap } from '../../base/memory/lazy-collections.js'
import type { Scheduler } from '../../scheduling/scheduler.js'

/** Begins a stream's requests in the turns of their namespaces, because thousands can arrive at once. Each namespace keeps its order. */
export class RequestTurns {
  /** Number of waiting requests of each namespace that has some. */
  readonly #waiting = new LazyMap<string, number>()

  /** `onError` gets what a request throws when it begins in a turn. */
  constructor (private readonly scheduler: Pick<Scheduler, 'serving'>, private readonly onError: (error: unknown) => void) {}

  /** Returns whether a request needs a turn. One that came in no burst waits only for earlier ones of its namespace. */
  mustWait (namespace: string, isBurst: boolean): boolean {
    return this.#waiting.has(namespace) || (isBurst && this.scheduler.serving(namespace).isOver)
  }

  add (namespace: string, begin: () => void): void {
    this.#count(namespace, 1)
    this.scheduler.serving(namespace).run(() => {
      this.#count(namespace, -1)
      try {
        begin()
      } catch (error) {
        this.onError(error)
      }
    })
  }

  #count (namespace: string, change: number): void {
    const count = (this.#waiting.get(namespace) ?? 0) + change
    if (count === 0) this.#waiting.delete(namespace)
    else this.#waiting.set(namespace, count)
  }
}
