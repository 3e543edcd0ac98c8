import { peerOf } from '../../wire/link/member-id.js'
import { LazyMap, LazySet } from '../../base/memory/lazy-collections.js'
import type { Configuration, MemberId } from '../../raft/types.js'
import type { Network } from '../../wire/link/types.js'

/** Maximum number of unknown members whose messages are accepted because a member vouched for them. */
const MAX_VOUCHED = 1_024
/** Maximum number of unknown senders that are reported in one turn. */
const MAX_UNKNOWN_SENDERS = 16

/**
 * All members of the committed configuration, which is at `index`, and of the later configurations in the log. See
 * {@link Core.possibleMembers}.
 */
export interface PossibleMembers { readonly index: number, readonly members: ReadonlySet<MemberId> }

/**
 * The members of a group by peer id. Decides whether to process a message of a peer. Without this check, any node of the mesh could depose
 * the leader with a message that has a later term.
 */
export class GroupMembers {
  readonly #ownPeer: string
  #possible: PossibleMembers = { index: 0, members: new Set() }
  #byPeer = new Map<string, MemberId[]>()
  #configuration: Configuration
  /**
   * Members that this node does not know from its own log, with the index of the configuration that names them. They were named by a known
   * member, or by the peer that admitted this node. A new member's log is empty, and a member that was away may not know the present
   * leader. Both must accept messages from the leader to learn the configuration that names it.
   */
  readonly #vouched = new LazyMap<MemberId, number>()
  readonly #unknownSenders = new LazySet<MemberId>()

  constructor (self: MemberId, configuration: Configuration, possible: PossibleMembers) {
    this.#ownPeer = peerOf(self)
    this.#configuration = configuration
    this.update(configuration, possible)
  }

  /** Peers that this node needs a link to. */
  get peers (): ReadonlySet<string> { return new Set(this.#byPeer.keys()) }

  /** Whether anyone is accepted who is not in the group's log. */
  get hasGuests (): boolean { return this.#vouched.size > 0 }

  at (peer: string): MemberId[] { return this.#byPeer.get(peer) ?? [] }

  /** Peers with a member whose messages are processed. */
  get trusted (): ReadonlySet<string> {
    const peers = new Set([...this.#possible.members, ...this.#vouched.keys()].map(peerOf))
    peers.delete(this.#ownPeer)
    return peers
  }

  /** Returns the round trip in which this node reaches a majority of the voters, in ms. 0 if it is short or unknown. */
  majorityRoundTripMs (network: Pick<Network, 'isUp' | 'roundTripMs'>): number {
    const peers = this.#configuration.voters.map(peerOf)
    const reached = peers.filter(peer => peer === this.#ownPeer || network.isUp(peer)).map(peer => network.roundTripMs?.(peer) ?? 0)
    return reached.sort((a, b) => a - b)[Math.floor(peers.length / 2)] ?? 0
  }

  accepts (member: MemberId): boolean { return this.#possible.members.has(member) || this.#vouched.has(member) }

  /**
   * Returns true if the sender should be reported: once in a turn, and for a few senders only, so that a flood of messages
   * causes no flood of events.
   */
  recordUnknownSender (member: MemberId): boolean {
    if (this.#unknownSenders.size >= MAX_UNKNOWN_SENDERS || this.#unknownSenders.has(member)) return false
    this.#unknownSenders.add(member)
    return true
  }

  clearUnknownSenders (): void { this.#unknownSenders.clear() }

  update (configuration: Configuration, possible: PossibleMembers): void {
    this.#configuration = configuration
    this.#possible = possible
    // The committed configuration is at least as new as the one that named them, so it decides now.
    for (const [member, index] of this.#vouched) if (index <= possible.index) this.#vouched.delete(member)
    this.#index()
  }

  /** Accepts messages from `members`. Returns false, and changes nothing, if this node has committed a configuration later than `index`. */
  vouch (members: Iterable<MemberId>, index: number): boolean {
    if (index < this.#possible.index) return false
    for (const member of members) {
      if (this.#possible.members.has(member) || this.#vouched.size >= MAX_VOUCHED) continue
      this.#vouched.set(member, Math.max(index, this.#vouched.get(member) ?? 0))
    }
    this.#index()
    return true
  }

  #index (): void {
    const { voters, outgoing, learners, learnersNext } = this.#configuration
    this.#byPeer = new Map()
    for (const member of new Set([...voters, ...outgoing, ...learners, ...learnersNext, ...this.#vouched.keys()])) {
      const peer = peerOf(member)
      // An earlier incarnation of this node stays a member until it is removed. There is no one to connect to.
      if (peer !== this.#ownPeer) this.#byPeer.set(peer, [...this.at(peer), member])
    }
  }
}
