import { backoffMs } from '../../base/async/backoff.js'
import { dropOldest } from '../../base/drop-oldest.js'
import { asError } from '../../errors.js'
import { isOtherPeer } from '../libp2p/other-peer.js'
import type { Clock } from '../../base/async/clock.js'

/** Pauses between the dials of a peer at an address where another one answers. */
const PAUSES = { minMs: 5_000, maxMs: 60_000 }
/** Maximum number of peers, and of addresses of each, whose pause is remembered. */
const MAX_PEERS = 1_024
const MAX_ADDRESSES = 16

interface Taken { readonly times: number, readonly at: number, until: number, readonly error: Error }

/**
 * Pauses the dials of a peer at an address that another peer has now.
 *
 * A deploy with empty disks gives the addresses of old members to new ones, and the old members stay in the group for a day. Each dial of
 * such an address costs both ends a whole handshake, because only that shows who answers.
 */
export class TakenAddresses {
  readonly #byPeer = new Map<string, Map<string, Taken>>()

  constructor (private readonly clock: Clock) {}

  /** Calls `dial`. During a pause, it rejects at once with the error of the last dial. */
  async dialUnlessTaken (peer: string, address: string, dial: () => Promise<void>): Promise<void> {
    const last = this.#byPeer.get(peer)?.get(address)
    if (last !== undefined && this.clock.now() < last.until) throw last.error
    try {
      await dial()
    } catch (thrown) {
      const error = asError(thrown)
      const [times, at] = [last?.times ?? 0, this.clock.now()]
      if (isOtherPeer(error)) this.#set(peer, address, { times: times + 1, at, until: at + backoffMs(times, PAUSES), error })
      else this.#byPeer.get(peer)?.delete(address)
      throw thrown
    }
  }

  /** Cuts the running pauses of a peer to the shortest. */
  shorten (peer: string): void {
    for (const taken of this.#byPeer.get(peer)?.values() ?? []) taken.until = Math.min(taken.until, taken.at + PAUSES.minMs)
  }

  /** Ends the pauses of a peer that has connected. It may have its old address again. */
  forget (peer: string): void { this.#byPeer.delete(peer) }

  #set (peer: string, address: string, taken: Taken): void {
    const addresses = this.#byPeer.get(peer) ?? new Map<string, Taken>()
    dropOldest(addresses.set(address, taken), MAX_ADDRESSES)
    dropOldest(this.#byPeer.set(peer, addresses), MAX_PEERS)
  }
}
