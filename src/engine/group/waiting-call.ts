/** A call that is settled exactly once. It is itself the listener of its abort signal, so that it costs one promise and no closure. */
export abstract class WaitingCall<T> {
  settled = false

  constructor (
    readonly signal: AbortSignal | undefined, private readonly resolve: (result: T) => void, private readonly reject: (error: Error) => void
  ) {
    signal?.addEventListener('abort', this)
  }

  /** Called when the signal aborts. */
  abstract handleEvent (): void

  done (result: T): void { if (this.#settle()) this.resolve(result) }

  fail (error: Error): void { if (this.#settle()) this.reject(error) }

  /** Returns false if the call was settled before. */
  #settle (): boolean {
    if (this.settled) return false
    this.settled = true
    this.signal?.removeEventListener('abort', this)
    return true
  }
}
