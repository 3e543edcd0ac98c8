import { raceSignal } from 'race-signal'

/** Old files that open reads keep on the disk: their size, and the namespaces that are being read. */
export interface HeldFiles { readonly bytes: number, readonly namespaces: string[] }

/** Tracks the reads that are in progress, so that a caller can wait until they have ended. */
export class OpenReads {
  readonly #open = new Map<Promise<void>, Uint8Array | undefined>()

  get isEmpty (): boolean { return this.#open.size === 0 }

  /** The first keys of the reads that have one. */
  get starts (): Uint8Array[] { return [...this.#open.values()].filter(start => start !== undefined) }

  /** Registers a read. Returns a function to call when the read has ended. */
  begin (start?: Uint8Array): () => void {
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    this.#open.set(ended, start)
    return () => {
      this.#open.delete(ended)
      resolve()
    }
  }

  /** Resolves when every read that is in progress now has ended. It does not wait for later ones. */
  async ended (signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    await raceSignal(Promise.all(this.#open.keys()), signal)
  }
}
