import { whenAborted } from '../../base/async/signals.js'
import { forCaller } from '../../base/caller-stack.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { ClosedError } from '../../errors.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** The program has ended the iteration. This is no failure. */
class Returned extends ClosedError { static override readonly name: string = 'ClosedError' }

/** Iterates over the events of long polls. It sends a request only when the program asks for more. */
export abstract class PolledEvents<T> {
  /** Events that the program has not read yet. */
  protected ready: T[] = []
  /** Calls run one after another, because two requests at a time would get the same events. */
  protected readonly turns = new TaskLimit(1)
  protected readonly caller: AbortOptions
  readonly #ending = new AbortController()

  /** @param signals - those of the caller and of the handle, in this order. Either ends the iteration */
  constructor (signals: ReadonlyArray<AbortSignal | undefined>, private readonly closedMessage: string) {
    this.caller = { signal: signals[0] }
    // Not AbortSignal.any: the signal that it returns stays in memory for as long as the longest-lived of these.
    for (const signal of signals) {
      if (signal !== undefined) whenAborted(this.signal, whenAborted(signal, () => { this.end(signal.reason) }))
    }
  }

  /** Sends one poll, and puts its events into `ready`. */
  protected abstract poll (): Promise<void>

  protected get signal (): AbortSignal { return this.#ending.signal }

  async next (): Promise<IteratorResult<T>> {
    try {
      return { done: false, value: await this.turns.run(async () => (await this.fill()).shift() as T) }
    } catch (error) {
      if (error instanceof Returned) return { done: true, value: undefined }
      throw forCaller(error, this.caller)
    }
  }

  async return (): Promise<IteratorResult<T>> {
    this.end(new Returned(this.closedMessage))
    return { done: true, value: undefined }
  }

  [Symbol.asyncIterator] (): this { return this }

  async [Symbol.asyncDispose] (): Promise<void> { await this.return() }

  /** Returns the events that are ready, at least one. */
  protected async fill (): Promise<T[]> {
    while (this.ready.length === 0) {
      this.signal.throwIfAborted()
      await this.poll()
    }
    return this.ready
  }

  protected end (reason: unknown): void {
    this.ready = []
    this.#ending.abort(reason)
  }
}
