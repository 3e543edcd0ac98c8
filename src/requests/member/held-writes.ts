/**
 * Keeps the order of the writes that wait for their group to start. Each has a wait of its own, for its signal and its timeout, and those
 * waits end in any order.
 */
export class HeldWrites {
  readonly #sends = new Set<() => void>()

  /** Calls `send` when the wait of any held write has ended, unless its own wait `started` has failed before. */
  hold<T> (started: Promise<void>, send: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const sendNow = (): void => {
        try {
          resolve(send())
        } catch (error) {
          reject(error)
        }
      }
      this.#sends.add(sendNow)
      started.then(() => { if (this.#sends.has(sendNow)) this.release() }, (error: unknown) => {
        if (this.#sends.delete(sendNow)) reject(error)
      })
    })
  }

  /** Sends all held writes, oldest first. Call it before a later write that finds the group started. */
  release (): void {
    for (const send of this.#sends) {
      this.#sends.delete(send)
      send()
    }
  }
}
