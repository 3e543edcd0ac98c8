import type { Contacts } from './contacts.js'

/** A peer that is connected to an entry peer now, and wants the namespace. */
export interface WitnessedPeer {
  readonly peer: string
  /** The peer's group. Undefined while it has none. */
  readonly clusterId?: Uint8Array | undefined
}

interface Witness {
  /** Time of the next request. */
  nextAt: number
  /** Number of the question that was current at the last request. */
  asked: number
  /** Number of the question that `peers` is the response to. */
  answered: number
  peers: readonly WitnessedPeer[]
}

export interface WitnessesOptions {
  /** Returns the peer ids of this node's entry peers. No other peer is believed. */
  readonly entryPeers: () => readonly string[]
  /** Time after which a request without a response is sent again, in ms. */
  readonly repeat: number
  /** Returns the pause between a response and the next request, in ms. */
  readonly pause: () => number
}

/**
 * Keeps the statements of this node's entry peers about who is connected to them and wants the namespace. Such a peer exists, even if this
 * node cannot reach it. Entry peers are asked only while a known peer is silent, so a mesh in which all reach each other pays nothing.
 */
export class Witnesses {
  readonly #witnesses = new Map<string, Witness>()

  constructor (private readonly contacts: Contacts, private readonly options: WitnessesOptions) {}

  /** Returns the entry peers to ask now. Each is asked at once for a new question. */
  due (now: number, question: number): string[] {
    return this.options.entryPeers().filter(peer => {
      const witness = this.#witnesses.get(peer) ?? { nextAt: now, asked: 0, answered: 0, peers: [] }
      const isDue = witness.nextAt <= now || witness.asked < question
      if (!isDue || !this.contacts.isInTouch(peer)) return false
      this.#witnesses.set(peer, { ...witness, nextAt: now + Math.max(this.options.repeat, this.options.pause()), asked: question })
      return true
    })
  }

  /** Records the response of an entry peer to a request that was sent during `question`. It replaces the earlier one. */
  heard (now: number, from: string, peers: readonly WitnessedPeer[], question: number): void {
    const witness = this.#witnesses.get(from)
    if (witness === undefined || question < witness.answered) return
    this.#witnesses.set(from, { ...witness, nextAt: now + this.options.pause(), answered: question, peers })
    for (const { peer } of peers) this.contacts.mentioned(now, peer)
  }

  /** Returns whether the last statement of an entry peer names this peer. */
  names (peer: string): boolean { return [...this.#witnesses.values()].some(({ peers }) => peers.some(named => named.peer === peer)) }

  /** Returns the witnessed peers that have been out of touch with this node for `ms` or more, sorted by peer id. */
  unreached (now: number, ms: number): WitnessedPeer[] {
    if (this.#witnesses.size === 0) return []
    const named = this.options.entryPeers()
      .flatMap(peer => this.contacts.isInTouch(peer) ? this.#witnesses.get(peer)?.peers ?? [] : [])
      .filter(({ peer }) => this.contacts.isSilent(now, peer, ms))
    return [...new Map(named.map(one => [one.peer, one])).values()].sort((a, b) => a.peer < b.peer ? -1 : 1)
  }

  /**
   * Returns whether the peers that have not answered the question may be taken as absent. Every entry peer that has answered it must have
   * made a statement since, and that statement must name none of them.
   */
  confirmAbsence (question: number): boolean {
    return this.options.entryPeers().filter(peer => this.contacts.hasAnswered(peer, question)).every(peer => {
      const witness = this.#witnesses.get(peer)
      return witness?.answered === question && witness.peers.every(named => this.contacts.hasAnswered(named.peer, question))
    })
  }
}
