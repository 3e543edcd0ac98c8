import { HttpError } from './http-errors.js'
import type { Caller } from './callers.js'

/**
 * A limit that all callers share, such as the number of requests at the same time. One access token can use at most half of it, and the
 * tokens of one namespace half of what the others leave. So neither can shut out the others.
 */
export class SharedLimit {
  #used = 0
  /** By principal and by namespace. Only a namespace begins with a slash. */
  readonly #usedBy = new Map<string, number>()

  /**
   * @param what - what is counted, for error messages, such as "open event streams"
   * @param mostOfNamespace - a fixed limit for each namespace, in place of its share
   */
  constructor (private readonly most: number, private readonly what: string, private readonly mostOfNamespace?: number) {}

  /** Counts `amount` for a caller. Throws HttpError if the limit does not allow it. */
  take ({ principal, isOperator, tenant }: Caller, amount = 1): void {
    if (this.#used + amount > this.most) {
      throw busy(`This node has no room for more ${this.what} (${this.most}), and is overloaded: use another node`)
    }
    if (!isOperator && this.#usedOf(principal) + amount > Math.ceil(this.most / 2)) {
      throw busy(`This access token has too many ${this.what} (${this.most / 2})`)
    }
    if (tenant !== undefined) {
      const used = this.#usedOf(tenant.namespace)
      const share = this.mostOfNamespace ?? (tenant.hasNeighbours ? Math.ceil((this.most - this.#used + used) / 2) : Infinity)
      if (used + amount > share) throw busy(`The access tokens of ${tenant.namespace} have too many ${this.what} (${share})`)
    }
    this.#count(principal, tenant?.namespace, amount)
  }

  /** Gives back what {@link take} has counted. */
  release ({ principal, tenant }: Caller, amount = 1): void { this.#count(principal, tenant?.namespace, -amount) }

  #usedOf (name: string): number { return this.#usedBy.get(name) ?? 0 }

  #count (principal: string, namespace: string | undefined, amount: number): void {
    this.#used += amount
    this.#add(principal, amount)
    if (namespace !== undefined) this.#add(namespace, amount)
  }

  #add (name: string, amount: number): void {
    const used = this.#usedOf(name) + amount
    if (used > 0) this.#usedBy.set(name, used)
    else this.#usedBy.delete(name)
  }
}

export const busy = (message: string): HttpError => new HttpError(503, 'BusyError', message, { 'Retry-After': '1' })
