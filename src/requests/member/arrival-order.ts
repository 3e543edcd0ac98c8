import { isPromise } from '../../base/realms.js'

/** Keeps the writes of each caller in the order of their arrival, although the checks of some take longer than those of later ones. */
export class ArrivalOrder {
  /** The last write of each caller that is not through yet. */
  readonly #last = new Map<string, Promise<unknown>>()

  /** Returns the checked write once the caller's earlier ones are through. Returns a promise only if it has to wait. */
  inTurn<T> (caller: string, checking: T | Promise<T>): T | Promise<T> {
    const earlier = this.#last.get(caller)
    if (earlier === undefined && !isPromise(checking)) return checking
    const checked = Promise.allSettled([earlier, checking]).then(async () => await checking)
    const forget = (): void => { if (this.#last.get(caller) === checked) this.#last.delete(caller) }
    this.#last.set(caller, checked)
    checked.then(forget, forget)
    return checked
  }
}
