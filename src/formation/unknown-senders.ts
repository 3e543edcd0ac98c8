import { setMaxListeners } from 'node:events'
import { LazyAbortController } from '../base/async/lazy-abort-controller.js'
import { faultTolerance } from '../raft/quorum.js'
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
   * Returns other peers that may be trusted when the known members that respond have no leader and are no majority. The rest may have been
   * replaced while this node was offline.
   */
  readonly others: () => string[]
  /** Reports progress as text for people. */
  readonly onProgress: (detail: string) => void
}

interface Sender { askAt: number, backoffMs: number }
/** The peers that were asked, with their responses. */
type Reports = Map<string, MembersReport | undefined>

const namesLeader = (reports: Reports): boolean => [...reports.values()].some(report => report?.leader !== undefined)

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

  /**
   * Call it when a message of an unknown sender was dropped, or an unknown peer hosts the group. It may trigger a request for the list of
   * members.
   */
  met (peer: string): void {
    const { clock } = this.ports
    const sender = this.#remember(peer)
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

  /** Requests the list of members, and returns whether the peer is a member according to this node or a peer that it trusts. */
  async confirms (peer: string): Promise<boolean> {
    this.#remember(peer)
    await this.ask()
    return this.ports.group.trustedPeers().has(peer)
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
    const reports: Reports = new Map()
    // After many deploys, most known members are gone, and any of the rest may be the only one that runs. It may name more members.
    while (!namesLeader(reports) && !this.#closing.aborted) {
      const known = this.#known().filter(peer => !reports.has(peer))
      if (known.length === 0) break
      await this.#askEach(known, reports)
    }
    if (reports.size === 0 || this.#isConclusive(reports) || this.#closing.aborted) return
    // The senders first, because only a few are asked, and most nodes of a large pool have no copy of this group.
    const rest = others().filter(peer => !reports.has(peer)).sort((a, b) => Number(this.#met.has(b)) - Number(this.#met.has(a)))
    await this.#askEach(rest, reports)
    this.ports.onProgress(rest.some(peer => reports.get(peer) !== undefined)
      ? 'too few known members could be reached: another peer that serves the namespace sent the current list of members'
      : 'ignoring an unknown peer: nobody could be reached who knows whether it is a member')
  }

  /** Returns whether the known members speak for the group. A minority without a leader may have been away as long as this node. */
  #isConclusive (reports: Reports): boolean {
    const { self } = this.ports.group
    const { voters } = this.ports.group.status().configuration
    if (namesLeader(reports)) return true
    if (voters.length === 0) return [...reports.values()].some(report => report !== undefined)
    return faultTolerance(voters, voter => voter === self || reports.get(peerOf(voter)) !== undefined) >= 0
  }

  /** Asks the first of these peers, believes their responses, and adds them to `reports`. */
  async #askEach (peers: readonly string[], reports: Reports): Promise<void> {
    setMaxListeners(0, this.#closing.signal)
    await Promise.all(peers.slice(0, MAX_ASKED).map(async peer => {
      const report = await requestMembers(this.ports, peer, this.#closing.signal)
      reports.set(peer, report !== undefined && this.#believe(report) ? report : undefined)
    }))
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
    const known = this.#met.get(peer)
    if (known !== undefined) return known
    // Drop the sender with the longest back-off: a new one may well be the new leader.
    if (this.#met.size >= MAX_SENDERS) this.#met.delete([...this.#met].reduce((a, b) => b[1].backoffMs > a[1].backoffMs ? b : a)[0])
    const sender = { askAt: -Infinity, backoffMs: MIN_MS }
    this.#met.set(peer, sender)
    return sender
  }
}
