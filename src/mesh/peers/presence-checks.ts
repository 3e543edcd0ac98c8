import { pause } from '../../base/async/signals.js'
import { MAX_DIGESTS } from '../../wire/index.js'
import type { RendezvousKey } from './rendezvous-table.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'

/** Pause after a request to a peer, in ms. However many nodes ask about that peer, it gets no more requests than this allows. */
const SPACING_MS = 1_000
/** Time without a response after which a connected peer counts as gone, in ms. TCP takes far longer to notice a lost machine. */
const SILENCE_MS = 60_000

export interface PresenceChecksInit {
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
  readonly isConnected: (peer: string) => boolean
  /** Asks a peer about these keys. Resolves with whether it hosts the namespace of each. */
  readonly ask: (peer: string, keys: readonly RendezvousKey[]) => Promise<readonly boolean[]>
  /** Called when a peer does not host the namespace of a key any more. */
  readonly onLeft: (peer: string, key: RendezvousKey) => void
}

interface Checks {
  readonly waiting: Set<RendezvousKey>
  asked: Set<RendezvousKey>
  /** Time of the first of the requests that have failed in a row. */
  failingSince?: number | undefined
}

/**
 * Asks peers whether they still host a namespace for which other nodes wait. Nodes report a closed one only minutes later, and a peer
 * may have restarted without it.
 */
export class PresenceChecks {
  readonly #peers = new Map<string, Checks>()

  constructor (private readonly init: PresenceChecksInit) {}

  check (peer: string, key: RendezvousKey): void {
    const running = this.#peers.get(peer)
    if (running !== undefined) {
      running.waiting.add(key)
      return
    }
    const checks: Checks = { waiting: new Set([key]), asked: new Set() }
    this.#peers.set(peer, checks)
    this.#run(peer, checks).catch((error: Error) => {
      this.#peers.delete(peer)
      if (!this.init.signal.aborted) this.init.log.error('the check of the namespaces of %s failed: %s', peer, error.message)
    })
  }

  /** Returns whether the peer has not responded for so long that its connection means nothing. */
  isSilent (peer: string): boolean { return this.init.clock.now() - (this.#peers.get(peer)?.failingSince ?? Infinity) >= SILENCE_MS }

  /** Call it when a peer reports the namespace itself. A response that is under way may be older than that report. */
  renewed (peer: string, key: RendezvousKey): void { this.#peers.get(peer)?.asked.delete(key) }

  async #run (peer: string, checks: Checks): Promise<void> {
    const { ask, onLeft, isConnected, clock, log, signal } = this.init
    while (checks.waiting.size > 0 && isConnected(peer)) {
      const keys = [...checks.waiting].slice(0, MAX_DIGESTS)
      for (const key of keys) checks.waiting.delete(key)
      checks.asked = new Set(keys)
      const askedAt = clock.now()
      try {
        const hosted = await ask(peer, keys)
        checks.failingSince = undefined
        for (const [i, key] of keys.entries()) if (!hosted[i] && checks.asked.has(key)) onLeft(peer, key)
      } catch (error) {
        log('%s has not said which namespaces it still hosts: %s', peer, (error as Error).message)
        checks.failingSince ??= askedAt
        for (const key of keys) checks.waiting.add(key)
      }
      await pause(clock, SPACING_MS, signal)
    }
    this.#peers.delete(peer)
  }
}
