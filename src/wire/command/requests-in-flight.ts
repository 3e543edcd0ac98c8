import { SharedLimit } from '../../scheduling/shared-limit.js'
import { limitFactor } from './commands.js'
import type { Request } from './pb/command.js'

/** Counts the unanswered requests between two peers, and their bytes. Sender and receiver limit them by the same rule. */
export class RequestsInFlight {
  readonly #count: SharedLimit
  readonly #bytes: SharedLimit

  constructor (maxCount: number, maxBytes: number) {
    this.#count = new SharedLimit(maxCount)
    this.#bytes = new SharedLimit(maxBytes)
  }

  get count (): number { return this.#count.total }
  get bytes (): number { return this.#bytes.total }

  admits (request: Request, size: number): boolean {
    const factor = limitFactor(request)
    return this.#count.admits(request.namespace, 1, factor) && this.#bytes.admits(request.namespace, size, factor)
  }

  add (request: Request, size: number): void {
    const factor = limitFactor(request)
    this.#count.add(request.namespace, 1, factor)
    this.#bytes.add(request.namespace, size, factor)
  }

  /** `namespace` is the one that the request had when it was added. */
  remove (namespace: string, size: number): void {
    this.#count.remove(namespace, 1)
    this.#bytes.remove(namespace, size)
  }
}
