import { hex } from '../../base/bytes.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { dropOldest } from '../../base/drop-oldest.js'
import type { OtherGroup } from '../../api/api.js'
import type { Clock, Timer } from '../../base/async/clock.js'

export interface OtherGroupsPorts {
  /** Returns the cluster id of this node's group. Undefined while forming. */
  readonly clusterId: () => Uint8Array | undefined
  /** Returns the peers that are in this node's group. */
  readonly members: () => readonly string[]
  /** Exchanges peers and cluster ids with a peer. Its response comes back through `heard`. */
  readonly ask: (peer: string) => void
  /** Has a peer ask this node, which then names the peers that it knows. */
  readonly invite: (peer: string) => void
  /** Called when another group comes into sight, or is gone. */
  readonly onOtherGroups: () => void
}

/** How often the peers of other groups are asked, in ms. Changes are reported no more often than this. */
const LOOK_MS = 5_000
/** A peer that has not answered for this long is forgotten. A group is forgotten with its last peer. */
const FORGET_MS = 30_000
/** Bounded, because an attacker can generate any number of peer ids and cluster ids. */
const MAX_PEERS = 64
const MAX_GROUPS = 8
/** Maximum number of peers of one group that are asked at a time. */
const MAX_ASKED = 8

/**
 * The other groups under this node's namespace, as peers report them. A group that no peer reports any more is forgotten.
 *
 * These reports are not proven. They warn people, and tell the merger where to look, but they decide nothing.
 */
export class OtherGroups {
  #list: readonly OtherGroup[] = []
  /**
   * Peers of other groups by peer id, in the order of their last response. A peer that no longer reports another group has no cluster id.
   * It is asked once more before it is forgotten, because an old response can arrive after a newer one.
   */
  readonly #peers = new LazyMap<string, { readonly clusterId?: string, readonly at: number }>()
  #announcedAt = -Infinity
  #timer: Timer | undefined
  #closed = false

  constructor (private readonly clock: Clock, private readonly ports: OtherGroupsPorts) {}

  /** Sorted by cluster id. */
  get list (): readonly OtherGroup[] { return this.#list }

  /** A peer that serves the namespace reports its cluster id. It is empty or undefined if the peer has no group. */
  heard (peer: string, clusterId: Uint8Array | undefined): void {
    if (this.#closed) return
    const known = this.#peers.get(peer)
    const own = this.ports.clusterId()
    const isForeign = clusterId?.byteLength === 32 && (own === undefined || Buffer.compare(clusterId, own) !== 0)
    if (!isForeign && known === undefined) return
    this.#peers.delete(peer)
    if (!isForeign && known?.clusterId !== undefined) this.#peers.set(peer, { at: known.at })
    if (isForeign) {
      this.#peers.set(peer, { clusterId: hex(clusterId), at: this.clock.now() })
      dropOldest(this.#peers, MAX_PEERS)
    }
    if (this.clock.now() - this.#announcedAt >= LOOK_MS) this.#announce()
    this.#timer ??= this.clock.setTimer(LOOK_MS, () => { this.#refreshPeers() })
  }

  /** This node has moved, so a group in the list may be its own now. */
  moved (): void { if (this.#list.length > 0 && !this.#closed) this.#announce() }

  close (): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  #refreshPeers (): void {
    this.#timer = undefined
    const now = this.clock.now()
    for (const [peer, { at }] of this.#peers) if (now - at > FORGET_MS) this.#peers.delete(peer)
    this.#announce()
    if (this.#peers.size === 0) return
    for (const { peers } of this.#list) for (const peer of peers.slice(0, MAX_ASKED)) this.ports.ask(peer)
    for (const [peer, { clusterId }] of this.#peers) if (clusterId === undefined) this.ports.ask(peer)
    this.#contactMembers()
    this.#timer = this.clock.setTimer(LOOK_MS, () => { this.#refreshPeers() })
  }

  #announce (): void {
    const own = this.ports.clusterId()
    if (own === undefined) return
    const groups = new Map<string, string[]>()
    for (const [peer, { clusterId }] of this.#peers) {
      if (clusterId === undefined || clusterId === hex(own)) continue
      const peers = groups.get(clusterId)
      if (peers !== undefined) peers.push(peer)
      else if (groups.size < MAX_GROUPS) groups.set(clusterId, [peer])
    }
    const before = this.#list
    const list = [...groups].map(([clusterId, peers]) => ({ clusterId, peers: peers.sort() }))
    this.#list = list.sort((a, b) => a.clusterId < b.clusterId ? -1 : 1)
    if (before.length === this.#list.length && before.every(({ clusterId }, i) => clusterId === this.#list[i].clusterId)) return
    this.#announcedAt = this.clock.now()
    this.#contactMembers()
    this.ports.onOtherGroups()
  }

  /**
   * Has the other members of this node's group ask this node, so that they find the other group too. Perhaps nobody in that group can dial
   * them.
   */
  #contactMembers (): void {
    if (this.#list.length > 0) for (const peer of this.ports.members().slice(0, MAX_ASKED)) this.ports.invite(peer)
  }
}
