import { Fifo } from '../../base/async/fifo.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { MemberId } from '../../raft/types.js'
import type { Network } from '../../wire/link/types.js'

/** The part of a group that {@link Peers} uses. */
export interface PeerGroup {
  /** Members of this group that run on the peer's node. Usually one. */
  membersAt: (peer: string) => MemberId[]
  readonly leader: MemberId | undefined
  peerUp: (member: MemberId) => void
  peerDown: (member: MemberId) => void
}

/** A notice to a group that a member can be reached again, or no longer. */
interface Hint<G> { readonly group: G, readonly member: MemberId, readonly up: boolean }

/**
 * Tracks which groups have members on which peer, and notifies them when a peer goes down or comes back.
 *
 * The groups are notified in small portions. Otherwise, a thousand groups that lose the same leader would all start an election at once,
 * and each election costs a synced write and a vote request to every member.
 */
export class Peers<G extends PeerGroup> {
  readonly #network: Network
  readonly #clock: Clock
  readonly #atOnce: number
  readonly #spacingMs: number
  readonly #byGroup = new Map<G, ReadonlySet<string>>()
  /** The last set. Most groups of a node have the same peers, and share it. */
  #shared: ReadonlySet<string> = new Set()
  readonly #groups = new Map<string, Set<G>>()
  readonly #hints = new Fifo<Hint<G>>()
  #timer: Timer | undefined
  #changed = false

  constructor (network: Network, clock: Clock, options: { wakeAtOnce: number, wakeSpacingMs: number }) {
    this.#network = network
    this.#clock = clock
    this.#atOnce = options.wakeAtOnce
    this.#spacingMs = options.wakeSpacingMs
  }

  /** Peers with a member of any group. */
  get all (): ReadonlySet<string> { return new Set(this.#groups.keys()) }

  /** Records that `group` has members on exactly these peers, without this node. */
  set (group: G, peers: ReadonlySet<string>): void {
    const before = this.#byGroup.get(group)
    if (isEqual(peers, this.#shared)) peers = this.#shared
    else this.#shared = peers
    if (peers.size === 0) this.#byGroup.delete(group)
    else this.#byGroup.set(group, peers)
    for (const peer of before ?? []) {
      if (!peers.has(peer)) this.#drop(peer, group)
    }
    for (const peer of peers) {
      const there = this.#groups.get(peer)
      if (there !== undefined) {
        there.add(group)
      } else {
        this.#groups.set(peer, new Set([group]))
        this.#changed = true
      }
    }
  }

  /** Tells the network which peers to link to, if that has changed. Called once a turn, not once for each group. */
  flush (): void {
    if (!this.#changed) return
    this.#changed = false
    this.#network.setPeers(this.all)
  }

  up (peer: string): void {
    for (const group of this.#groups.get(peer) ?? []) this.#hint(group, peer, true)
    this.#drain()
  }

  down (peer: string): void {
    const others: G[] = []
    // Groups that lost their leader come first. The others have only lost a follower.
    for (const group of this.#groups.get(peer) ?? []) {
      if (group.membersAt(peer).includes(group.leader ?? '')) this.#hint(group, peer, false)
      else others.push(group)
    }
    for (const group of others) this.#hint(group, peer, false)
    this.#drain()
  }

  stop (): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#hints.drain()
  }

  #hint (group: G, peer: string, up: boolean): void {
    for (const member of group.membersAt(peer)) this.#hints.push({ group, member, up })
  }

  #drain (): void {
    if (this.#timer !== undefined) return
    for (let notified = 0; notified < this.#atOnce; notified++) {
      const hint = this.#hints.shift()
      if (hint === undefined) return
      if (!this.#byGroup.has(hint.group)) continue
      if (hint.up) hint.group.peerUp(hint.member)
      else hint.group.peerDown(hint.member)
    }
    if (this.#hints.length > 0) {
      this.#timer = this.#clock.setTimer(this.#spacingMs, () => {
        this.#timer = undefined
        this.#drain()
      })
    }
  }

  #drop (peer: string, group: G): void {
    const there = this.#groups.get(peer)
    there?.delete(group)
    if (there?.size === 0) {
      this.#groups.delete(peer)
      this.#changed = true
    }
  }
}

function isEqual (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  if (a.size !== b.size) return false
  for (const value of a) if (!b.has(value)) return false
  return true
}
