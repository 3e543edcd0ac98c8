import { backoffMs } from '../../base/async/backoff.js'
import { dropSpareFirst } from '../../base/drop-oldest.js'
import type { Clock } from '../../base/async/clock.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Pauses between the dials of a lost peer. A node that reaches no peer at all keeps to the shortest. */
const RETRY = { minMs: 10_000, maxMs: 5 * 60_000 }
/** Time after which those dials end, in ms. */
const GIVE_UP_MS = 3 * 60 * 60_000
/** Longest time in which a peer is not dialled because others name it, in ms. */
const AVOID_MS = 2 * 60_000
const MAX_PEERS = 1_024

export interface LostPeer {
  readonly id: PeerId
  /** The addresses that did not answer. */
  readonly addresses: readonly Multiaddr[]
}

interface Loss extends LostPeer {
  readonly since: number
  /** Whether this node had relied on the peer. One that it has only heard of gets no retries. */
  readonly wasKnown: boolean
  /** Whether the peer has closed its connection itself, which shows that this node's own network worked. */
  readonly hasLeft: boolean
  /** The time at which its dials end. */
  readonly until: number
  failedAt: number
  failures: number
  isAvoided: boolean
}

/** The peers of the DHT that could not be dialled, and when to try each of them again. */
export class LostPeers {
  readonly #losses = new Map<string, Loss>()

  constructor (private readonly clock: Pick<Clock, 'now'>) {}

  /** Records a failed dial. `isCutOff`: this node reaches no peer at all, so the failure may be its own. */
  failed (peer: LostPeer, { wasKnown, hasLeft, isCutOff }: Record<'wasKnown' | 'hasLeft' | 'isCutOff', boolean>): void {
    const [key, now] = [peer.id.toString(), this.clock.now()]
    const last = this.#losses.get(key) ?? { since: now, wasKnown, hasLeft, failures: 0, until: now + GIVE_UP_MS }
    // The failure says nothing about the peer then.
    const restart = isCutOff && !last.hasLeft ? { failures: 1, until: now + GIVE_UP_MS } : { failures: last.failures + 1 }
    this.#losses.set(key, { ...last, ...peer, ...restart, failedAt: now, isAvoided: true })
    dropSpareFirst(this.#losses, MAX_PEERS, other => other !== key && this.#losses.get(other)?.wasKnown === false)
  }

  /** Forgets a peer that has answered. If it was lost, the cause may have been the network, so the others get a new chance too. */
  found (peer: string): void {
    if (!this.#losses.delete(peer)) return
    for (const loss of this.#losses.values()) loss.isAvoided = false
  }

  /** Makes a peer worth a dial again if one of these addresses is new. */
  named (peer: string, addresses: readonly Multiaddr[]): void {
    const loss = this.#losses.get(peer)
    if (loss !== undefined && addresses.some(address => !loss.addresses.some(known => known.equals(address)))) loss.isAvoided = false
  }

  /** Returns whether the peer has failed so recently that a query need not dial it. */
  isAvoided (peer: string): boolean {
    const loss = this.#losses.get(peer)
    return loss?.isAvoided === true && this.clock.now() - loss.failedAt < Math.min(AVOID_MS, pauseOf(loss))
  }

  get hasVanished (): boolean { return [...this.#losses.values()].some(({ wasKnown, hasLeft }) => wasKnown && !hasLeft) }

  /** Returns the time since a peer was lost, in ms. Infinity if it was not, or is forgotten. */
  ageMs (peer: string): number { return this.clock.now() - (this.#losses.get(peer)?.since ?? -Infinity) }

  /** Returns the peers to dial again, the one that has waited longest first. Forgets those that get no more dials. */
  due (isCutOff: boolean): LostPeer[] {
    const now = this.clock.now()
    const due: Loss[] = []
    for (const [key, loss] of this.#losses) {
      if (now - loss.failedAt < (isCutOff ? RETRY.minMs : pauseOf(loss))) continue
      if (loss.wasKnown && loss.failedAt < loss.until) due.push(loss)
      else if (now - loss.failedAt >= AVOID_MS) this.#losses.delete(key)
    }
    return due.sort((a, b) => a.failedAt - b.failedAt)
  }
}

const pauseOf = ({ failures }: Loss): number => backoffMs(failures - 1, RETRY)
