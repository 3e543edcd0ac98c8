import { backoffMs } from '../base/async/backoff.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'

/** Pause between two requests for the members, in ms, while none of them disconnects. */
export const TRACK_MS = 2_000
/** Each client of a node adds this much to the pause, in ms, so that all of them together send ten requests a second at most. */
const PER_CLIENT_MS = 100
/** Longest pause while no member follows a leader, in ms. */
const MAX_PAUSE_MS = 8_000

export interface MemberTrackerInit {
  readonly clock: Clock
  /** Returns the number of clients on this node. */
  readonly clients: () => number
  /** Returns whether there is anything to track now. */
  readonly isNeeded: () => boolean
  /** Asks a peer for the members and their addresses. Rejects unless it follows a leader, because its list may be old otherwise. */
  readonly ask: (peer: PeerId) => Promise<void>
  /** Returns the peers to ask when the usual one fails. */
  readonly others: () => PeerId[]
  /** Called when no peer has responded. */
  readonly onLost: () => void
}

/**
 * Keeps a client's knowledge of the members and their addresses fresh, also while it sends no requests. Once all members that it knows
 * have been replaced or have moved, nobody is left whom it could ask.
 */
export class MemberTracker {
  #source: PeerId | undefined
  #failures = 0
  /** Undefined while a request is under way. */
  #timer: Timer | undefined
  #askedAt: number
  /** Whether a member has disconnected since the last request began. */
  #isUrgent = false
  #isClosed = false

  constructor (private readonly init: MemberTrackerInit) {
    this.#askedAt = init.clock.now()
    this.#later()
  }

  /** Asks early, because the remaining members may be the next to go, as in a rolling update. */
  memberLeft (): void {
    if (this.#isUrgent) return
    this.#isUrgent = true
    if (this.#timer !== undefined && this.#failures === 0) this.#later()
  }

  close (): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #later (): void {
    if (this.#isClosed) return
    const { clock, clients } = this.init
    const shortestMs = clients() * PER_CLIENT_MS
    const ms = this.#isUrgent && this.#failures === 0
      ? Math.max(0, this.#askedAt + shortestMs - clock.now())
      : Math.max(backoffMs(this.#failures, { minMs: TRACK_MS, maxMs: MAX_PAUSE_MS }), shortestMs)
    this.#timer?.cancel()
    this.#timer = clock.setTimer(ms, () => {
      this.#timer = undefined
      this.#isUrgent = false
      this.#askedAt = clock.now()
      void this.#track().finally(() => { this.#later() })
    })
  }

  async #track (): Promise<void> {
    const { isNeeded, others, onLost } = this.init
    if (!isNeeded()) return
    const usual = this.#source
    this.#source = usual === undefined ? undefined : await this.#firstOf([usual])
    if (this.#isClosed) return
    this.#source ??= await this.#firstOf(others().filter(peer => usual?.equals(peer) !== true))
    // One failure is no reason to slow down: it is usual while members are replaced.
    this.#failures = this.#source === undefined && usual === undefined ? this.#failures + 1 : 0
    if (this.#source === undefined && !this.#isClosed) onLost()
  }

  /** Returns the peer that responds first, or undefined if all fail. */
  async #firstOf (peers: readonly PeerId[]): Promise<PeerId | undefined> {
    return await Promise.any(peers.map(async peer => {
      await this.init.ask(peer)
      return peer
    })).catch(() => undefined)
  }
}
