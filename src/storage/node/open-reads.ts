/** Tracks the reads that are in progress, so that a caller can wait until they have ended. */
export class OpenReads {
  readonly #open = new Set<Promise<void>>()

  /** Registers a read. Returns a function to call when the read has ended. */
  begin (): () => void {
    let resolve = (): void => {}
    const ended = new Promise<void>(_resolve => { resolve = _resolve })
    this.#open.add(ended)
    return () => {
      this.#open.delete(ended)
      resolve()
    }
  }

  /** Resolves when every read that is in progress now has ended. It does not wait for later ones. */
  async ended (signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const all = Promise.all(this.#open)
    await new Promise<void>((resolve, reject) => {
      const abort = (): void => { reject(signal.reason as Error) }
      signal.addEventListener('abort', abort, { once: true })
      void all.then(() => {
        signal.removeEventListener('abort', abort)
        resolve()
      })
    })
  }
}
