import { setMaxListeners } from 'node:events'

/**
 * Like an AbortController, but creates its signal when it is first needed. Each open namespace has many parts that can be stopped, and few
 * of them ever need a signal. In Node 20, a signal takes 2 KB.
 */
export class LazyAbortController {
  #controller: AbortController | undefined
  #reason: Error | (() => Error) | undefined

  get aborted (): boolean { return this.#reason !== undefined }

  get signal (): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      // A part may send a request to each of its peers, and each request listens.
      setMaxListeners(0, this.#controller.signal)
      if (this.#reason !== undefined) this.#controller.abort(this.#error)
    }
    return this.#controller.signal
  }

  /** Aborts the signal. Further calls do nothing. If `reason` is a function, it is called when the error is first needed. */
  abort (reason: Error | (() => Error) = new Error('this part has stopped')): void {
    this.#reason ??= reason
    this.#controller?.abort(this.#error)
  }

  throwIfAborted (): void { if (this.#reason !== undefined) throw this.#error }

  get #error (): Error | undefined {
    if (typeof this.#reason === 'function') this.#reason = this.#reason()
    return this.#reason
  }
}
