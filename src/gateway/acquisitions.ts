import { LinkedSignal, untilSettled } from '../base/async/signals.js'
import { UnavailableError } from '../errors.js'
import { whenCleanedUp } from '../recipes/shared/clean-up.js'
import type { Client } from '../api/api.js'
import type { Clock } from '../base/async/clock.js'

/** Longest delay of a stop, in ms. Without a leader, tickets and items end after their ttl. */
const END_MS = 2_000

/** The requests that acquire a lock or take items. Their callers do not know their leases yet, so only this node can end those. */
export class Acquisitions {
  readonly #ending = new AbortController()
  readonly #running = new Set<Promise<unknown>>()

  constructor (private readonly clock: Clock) {}

  async run<T> (client: Client, caller: AbortSignal, acquire: (signal: AbortSignal) => T | Promise<T>): Promise<T> {
    using linked = new LinkedSignal([caller, this.#ending.signal])
    linked.signal.throwIfAborted()
    const result = acquire(linked.signal)
    const ended = Promise.allSettled([result]).then(() => whenCleanedUp(client)).finally(() => this.#running.delete(ended))
    this.#running.add(ended)
    return await result
  }

  /** Refuses all present and later requests, and waits until they have given back their tickets and items. */
  async end (): Promise<void> {
    this.#ending.abort(new UnavailableError('This node is stopping: use another node'))
    if (this.#running.size > 0) await untilSettled(this.clock, END_MS, this.whenEnded())
  }

  async whenEnded (): Promise<void> { await Promise.all(this.#running) }
}
