import { setMaxListeners } from 'node:events'
import { LazyAbortController } from '../base/async/lazy-abort-controller.js'
import { memberId, peerOf } from '../wire/link/member-id.js'
import { listsMembersOf, requestMembers } from './request-members.js'
import { LazyMap, LazySet } from '../base/memory/lazy-collections.js'
import type { MembersPorts, MembersReport } from './request-members.js'
import type { Timer } from '../base/async/clock.js'
import type { Configuration, MemberId } from '../raft/types.js'

/** The part of the engine's GroupHandle that UnknownSenders uses. */
export interface UnknownSendersGroup {
  readonly self: MemberId
  status: () => { readonly configuration: Configuration }
  trustedPeers: () => ReadonlySet<string>
  vouch: (members: Iterable<MemberId>, index: number) => void
}

/** Everything that {@link UnknownSenders} needs from outside. */
export interface UnknownSendersPorts extends MembersPorts {
  readonly group: UnknownSendersGroup
  /**
   * Returns other peers that may be trusted when no known member can be reached. All known members may have been replaced while this node
   * was offline.
   */
  readonly others: () => string[]
  /** Reports progress as text for people. */
  readonly onProgress: (detail: string) => void
}

interface Sender { askAt: number, backoffMs: number }

const MIN_MS = 100
const MAX_MS = 10_000
/** Shortest pause between two rounds of requests, for all unknown senders together. */
const SPACING_MS = 50
/** Maximum number of peers that are sent a request at the same time. */
const MAX_ASKED = 16
/** Maximum number of unknown senders remembered. Bounded, because an attacker can generate any number of peer ids. */
const MAX_SENDERS = 16

/**
 * Decides whether to accept Raft messages from senders that are not in this node's configuration.
 *
 * Raft itself cannot tell whether they are new members. So this class requests the list of members from the members that it knows, and
 * trusts their response. A fresh node knows no members and trusts the peer that admitted it.
 *
 * Each response covers all members. Each sender has its own growing back-off, so no peer can make this node send requests without end.
 */
export class UnknownSenders {
  readonly #met = new LazyMap<string, Sender>()
  /** Peers that admitted this node while it knew no member. */
  readonly #introducers = new LazySet<string>()
  #asking: Promise<void> | undefined
  #askedAt = -Infinity
  #timer: Timer | undefined
  readonly #closing = new LazyAbortController()

  constructor (private readonly ports: UnknownSendersPorts) {}

  /** Call it when a message of an unknown sender was dropped. It may trigger a request for the list of members. */
  met (member: MemberId): void {
    const { clock } = this.ports
    const peer = peerOf(member)
    const sender = this.#met.get(peer) ?? this.#remember(peer)
    if (clock.now() < sender.askAt || this.#asking !== undefined || this.#timer !== undefined || this.#closing.aborted) return
    sender.backoffMs = Math.min(MAX_MS, sender.backoffMs * 2)
    sender.askAt = clock.now() + sender.backoffMs
    const wait = this.#askedAt + SPACING_MS - clock.now()
    if (wait <= 0) void this.ask()
    else {
      this.#timer = clock.setTimer(wait, () => {
        this.#timer = undefined
        void this.ask()
      })
    }
  }

  /** Call it when `peer` has admitted this node. `report` is its list of members. */
  introduced (peer: string, report: MembersReport | undefined): void {
    const { configuration } = this.ports.group.status()
    // A node that knows members can ask them instead.
    if (configuration.voters.length > 0) return
    this.#introducers.add(peer)
    if (report?.leader !== undefined) this.#introducers.add(report.leader)
    if (report !== undefined && listsMembersOf(this.ports.clusterId, report)) this.#believe(report)
    // Earlier messages of the new members were dropped. Reset the back-off, because they may send again at any moment.
    this.#met.clear()
  }

  /** Returns whether the peer is a member according to this node, or according to a member that this node knows. */
  async trusts (peer: string): Promise<boolean> {
    const { group } = this.ports
    if (!group.trustedPeers().has(peer)) await this.ask()
    return group.trustedPeers().has(peer)
  }

  /** Requests the list of members from the members that this node knows. Never rejects. */
  async ask (): Promise<void> {
    this.#asking ??= this.#askAll().finally(() => { this.#asking = undefined })
    await this.#asking
  }

  close (): void {
    this.#closing.abort(new Error('the group is closing'))
    this.#timer?.cancel()
    this.#timer = undefined
  }

  async #askAll (): Promise<void> {
    const { clock, others } = this.ports
    this.#askedAt = clock.now()
    const known = this.#known()
    let answered = 0
    // After many deploys, most known members are gone, and any of the rest may be the only one that runs.
    for (let from = 0; from < known.length && answered === 0 && !this.#closing.aborted; from += MAX_ASKED) {
      answered = await this.#askEach(known.slice(from))
    }
    if (answered > 0 || known.length === 0 || this.#closing.aborted) return
    // The senders first, because only a few are asked, and most nodes of a large pool have no copy of this group.
    const rest = others().filter(peer => !known.includes(peer)).sort((a, b) => Number(this.#met.has(b)) - Number(this.#met.has(a)))
    if (await this.#askEach(rest) > 0) {
      this.ports.onProgress('no known member could be reached: another peer that serves the namespace sent the current list of members')
    } else this.ports.onProgress('dropping Raft messages of an unknown peer: nobody could be reached who knows whether it is a member')
  }

  /** Resolves with the number of peers that responded. */
  async #askEach (peers: readonly string[]): Promise<number> {
    setMaxListeners(0, this.#closing.signal)
    const answers = await Promise.all(peers.slice(0, MAX_ASKED).map(async peer => await this.#askOne(peer)))
    return answers.filter(answered => answered).length
  }

  async #askOne (peer: string): Promise<boolean> {
    const report = await requestMembers(this.ports, peer, this.#closing.signal)
    return report !== undefined && this.#believe(report)
  }

  /**
   * Accepts a list of members, even of an uncommitted configuration. It came from a leader that the sender follows. If the quorum needs
   * this member's vote, the configuration cannot commit before this member accepts it.
   */
  #believe ({ members, configurationIndex }: MembersReport): boolean {
    const named: MemberId[] = []
    for (const { peer, incarnation } of members) {
      try {
        named.push(memberId(peer, incarnation))
      } catch {
        return false // The peer runs an incompatible version or sends invalid data.
      }
    }
    this.ports.group.vouch(named.filter(member => member !== this.ports.group.self), configurationIndex)
    return true
  }

  #known (): string[] {
    const { group } = this.ports
    const isFresh = group.status().configuration.voters.length === 0
    return [...new Set([...group.trustedPeers(), ...(isFresh ? this.#introducers : [])])]
  }

  #remember (peer: string): Sender {
    // Drop the sender with the longest back-off: a new one may well be the new leader.
    if (this.#met.size >= MAX_SENDERS) this.#met.delete([...this.#met].reduce((a, b) => b[1].backoffMs > a[1].backoffMs ? b : a)[0])
    const sender = { askAt: -Infinity, backoffMs: MIN_MS }
    this.#met.set(peer, sender)
    return sender
  }
}
