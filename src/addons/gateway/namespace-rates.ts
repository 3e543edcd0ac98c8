import { HttpError } from './http-errors.js'
import type { Clock } from '../../base/async/clock.js'

const SECOND = 1_000

/** Limits the requests of each namespace in each second. */
export class NamespaceRates {
  readonly #counts = new Map<string, number>()
  #second = 0

  constructor (private readonly clock: Clock, private readonly most: number) {}

  /** Counts a request. Throws HttpError if its namespace has had too many. */
  take (namespace: string): void {
    const second = Math.floor(this.clock.now() / SECOND)
    if (second !== this.#second) this.#counts.clear()
    this.#second = second
    const count = this.#counts.get(namespace) ?? 0
    if (count >= this.most) {
      const message = `The access tokens of ${namespace} may send ${this.most} requests per second: try again in a second`
      throw new HttpError(429, 'BusyError', message, { 'Retry-After': '1' })
    }
    this.#counts.set(namespace, count + 1)
  }
}
