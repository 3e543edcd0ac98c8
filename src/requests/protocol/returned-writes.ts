import { BusyError } from '../../errors.js'
import { dropOldest } from '../../base/drop-oldest.js'
import { holdsWrites } from '../../base/failures.js'
import { senderOfId } from './repeated-write.js'
import { withHint } from '../../wire/index.js'
import type { Propose } from '../../wire/index.js'

/** Maximum number of senders that are remembered. Each matters only for a round trip. */
const MAX_SENDERS = 4_096

/**
 * Keeps a write from passing an earlier one that this node has given back. Its sender repeats that one, but more may have left before it
 * knew. Those have the same `round`, and are given back too.
 */
export class ReturnedWrites {
  /** The round in which a write was last given back, by peer and sender. The oldest comes first. */
  readonly #rounds = new Map<string, number>()

  /** @throws BusyError if the write must wait for an earlier one */
  check (peer: string, { once, round }: Propose): void {
    if (this.#rounds.size === 0 || once === undefined || round === undefined) return
    if (this.#rounds.get(keyOf(peer, once.id)) !== round) return
    throw withHint(new BusyError('An earlier write of this caller must be repeated first: try again'), 'hand-over')
  }

  failed (peer: string, { once, round }: Propose, error: unknown): void {
    if (once === undefined || round === undefined || !holdsWrites(error)) return
    const key = keyOf(peer, once.id)
    this.#rounds.delete(key)
    this.#rounds.set(key, round)
    dropOldest(this.#rounds, MAX_SENDERS)
  }
}

const keyOf = (peer: string, id: string): string => `${peer} ${senderOfId(id)}`
