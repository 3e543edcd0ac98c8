import { raceSignal } from 'race-signal'
import { defer } from '../../base/async/deferred.js'

/** Tracks the reads that are in progress, so that a caller can wait until they have ended. */
export class OpenReads {
  readonly #open = new Set<Promise<void>>()

  /** Registers a read. Returns a function to call when the read has ended. */
  begin (): () => void {
    const { promise: ended, resolve } = defer()
    this.#open.add(ended)
    return () => {
      this.#open.delete(ended)
      resolve()
    }
  }

  /** Resolves when every read that is in progress now has ended. It does not wait for later ones. */
  async ended (signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    await raceSignal(Promise.all(this.#open), signal)
  }
}
