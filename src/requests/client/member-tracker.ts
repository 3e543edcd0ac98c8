import { backoffMs } from '../../base/async/backoff.js'
import { Pacer } from '../../scheduling/pacer.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'

/** Pause between two regular requests for the members, in ms. */
export const TRACK_MS = 2_000
/** Average time between the regular requests of all clients of a node, in ms. Their extra requests keep the same distance. */
const PER_CLIENT_MS = 100
/** Longest pause while no member responds, in ms. */
const MAX_PAUSE_MS = 8_000

/** Limits the requests that all clients of a node send to follow their members. */
export class TrackingPace {
  readonly #extras: Pacer

  /** `clients` returns the number of clients on the node. */
  constructor (clock: Clock, private readonly clients: () => number) { this.#extras = new Pacer(clock, PER_CLIENT_MS) }

  /** Shortest pause between two regular requests of one client, in ms. */
  get regularMs (): number { return this.clients() * PER_CLIENT_MS }

  /** Takes the next turn for an extra request, and returns the wait for it, in ms. */
  takeExtra (): number { return this.#extras.reserve() }
}

export interface MemberTrackerInit {
  readonly clock: Clock
  readonly pace: TrackingPace
  /** Returns whether there is anything to track now. */
  readonly isNeeded: () => boolean
  /** Asks a peer for the members and their addresses. Resolves with whether it follows a leader, because its list may be old otherwise. */
  readonly ask: (peer: PeerId) => Promise<boolean>
  /** Returns the peers to ask when the usual one fails. */
  readonly others: () => PeerId[]
  /** Called when no peer that follows a leader has responded. */
  readonly onLost: () => void
}

/**
 * Keeps a client's knowledge of the members and their addresses fresh, also while it sends no requests. Once all members that it knows
 * have been replaced or have moved, nobody is left whom it could ask.
 */
export class MemberTracker {
  #source: PeerId | undefined
  /** Number of rounds that have begun since a peer responded last. */
  #silences = 0
  #regular: Timer | undefined
  #extra: Timer | undefined
  #isClosed = false

  constructor (private readonly init: MemberTrackerInit) { this.#later() }

  /** Asks once more, because the remaining members may be the next to go, as in a rolling update. */
  memberLeft (peer: PeerId): void {
    const { clock, pace, isNeeded } = this.init
    // The dial of a node that is gone may hang.
    if (this.#source?.equals(peer) === true) this.#source = undefined
    // A peer that closes each new connection must not keep this going.
    if (this.#failures > 0 || !isNeeded()) return
    this.#extra ??= clock.setTimer(pace.takeExtra(), () => {
      this.#extra = undefined
      void this.#track()
    })
  }

  close (): void {
    this.#isClosed = true
    this.#regular?.cancel()
    this.#extra?.cancel()
  }

  /** One round without a response does not count: it is usual while members are replaced. */
  get #failures (): number { return Math.max(0, this.#silences - 1) }

  #later (): void {
    if (this.#isClosed) return
    const { clock, pace } = this.init
    const ms = Math.max(backoffMs(this.#failures, { minMs: TRACK_MS, maxMs: MAX_PAUSE_MS }), pace.regularMs)
    this.#regular = clock.setTimer(ms, () => { void this.#track().finally(() => { this.#later() }) })
  }

  async #track (): Promise<void> {
    const { isNeeded, others, onLost } = this.init
    if (!isNeeded()) return
    this.#silences++
    const usual = this.#source
    if (usual !== undefined && await this.#firstOf([usual]) !== undefined) return
    if (this.#isClosed) return
    this.#source = await this.#firstOf(others().filter(peer => usual?.equals(peer) !== true))
    if (this.#source === undefined && !this.#isClosed) onLost()
  }

  /** Returns the first peer that responds and follows a leader, or undefined if there is none. */
  async #firstOf (peers: readonly PeerId[]): Promise<PeerId | undefined> {
    return await Promise.any(peers.map(async peer => {
      const followsLeader = await this.init.ask(peer)
      this.#silences = 0
      if (!followsLeader) throw new Error(`${peer.toString()} follows no leader`)
      return peer
    })).catch(() => undefined)
  }
}
