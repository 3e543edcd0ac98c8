import { timeLimit } from '../base/async/signals.js'
import { dropOldest } from '../base/drop-oldest.js'
import type { Clock } from '../base/async/clock.js'

/** Time after which the function is asked about a client again, and the longest wait for its answer, in ms. */
const ASK_AGAIN_MS = 10_000
/** Bounded, because an attacker can generate any number of peer ids. */
const MAX_CLIENTS = 4_096

/**
 * Remembers which clients on other machines an admission function accepts. Without a key, nothing else keeps a stranger out. Rights are
 * checked synchronously, so the function runs in the background.
 */
export class RemoteClients {
  readonly #answers = new Map<string, { isAdmitted?: boolean, readonly askedAt: number }>()

  /** `admits` must not reject. */
  constructor (private readonly clock: Clock, private readonly admits: (peer: string, signal: AbortSignal) => Promise<boolean>) {}

  /** Returns the last answer for a peer. Undefined until there is one. */
  isAdmitted (peer: string): boolean | undefined {
    const known = this.#answers.get(peer)
    if (known === undefined || this.clock.now() - known.askedAt >= ASK_AGAIN_MS) {
      const next = { ...known, askedAt: this.clock.now() }
      this.#answers.delete(peer)
      this.#answers.set(peer, next)
      dropOldest(this.#answers, MAX_CLIENTS)
      void this.admits(peer, timeLimit(this.clock, ASK_AGAIN_MS)).then(isAdmitted => { next.isAdmitted = isAdmitted })
    }
    return known?.isAdmitted
  }
}
