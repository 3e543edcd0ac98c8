/**
 * Like an AbortController, but creates its signal when it is first needed. Each open namespace has many parts that can be stopped, and few
 * of them ever need a signal. In Node 20, a signal takes 2 KB.
 */
export class LazyAbortController {
  #controller: AbortController | undefined
  #reason: Error | undefined

  get aborted (): boolean { return this.#reason !== undefined }

  get signal (): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      if (this.#reason !== undefined) this.#controller.abort(this.#reason)
    }
    return this.#controller.signal
  }

  /** Aborts the signal. Further calls do nothing. */
  abort (reason: Error = new Error('this part has stopped')): void {
    this.#reason ??= reason
    this.#controller?.abort(this.#reason)
  }

  throwIfAborted (): void { if (this.#reason !== undefined) throw this.#reason }
}
