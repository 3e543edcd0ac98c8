import { setMaxListeners } from 'node:events'
import { backoffMs } from '../../base/async/backoff.js'
import { pause } from '../../base/async/signals.js'
import { messageOf } from '../../errors.js'
import { logInfo } from '../../base/log.js'
import { peerIdOf } from '../../wire/index.js'
import { printableName } from '../../api/node-name.js'
import { describeNode } from './describe-node.js'
import { dropOldest } from '../../base/drop-oldest.js'
import type { AddressBook } from './address-book.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { Libp2pEvents, PeerId } from '@libp2p/interface'
import type { AddressManager, ConnectionManager } from '@libp2p/interface-internal'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { TypedEventTarget } from 'main-event'

/** Maximum number of peers whose names are kept. Beyond it, the oldest is forgotten. */
const MAX_PEERS = 8_192
const RETRY = { minMs: 250, maxMs: 8_000 }
/** After this number of attempts, the next one waits for a new connection or a change of the group. */
const MAX_ATTEMPTS = 8

/** A namespace of this node, by which it can ask the other members for their names. */
export interface NameSource {
  /** Returns the peer ids of the other members. */
  members: () => string[]
  /** Sends the name of this node to a member, and resolves with the members as that one knows them. */
  exchangeNames: (peer: string, name: string, signal: AbortSignal) => Promise<ReadonlyArray<{ peer: string, name?: string }>>
}

export interface NodeNamesInit {
  /** Name of this node. */
  readonly name: string
  readonly components: {
    readonly peerId: PeerId
    readonly events: TypedEventTarget<Libp2pEvents>
    readonly connectionManager: Pick<ConnectionManager, 'getConnections'>
    readonly addressManager: Pick<AddressManager, 'getAddresses'>
  }
  readonly addressBook: Pick<AddressBook, 'addressesOf' | 'nameOf'> | undefined
  readonly clock: Clock
  readonly log: Log
  /** Called when a member's name is new, or has changed. */
  readonly onName?: (named: { peer: PeerId, name: string, addresses: Multiaddr[] }) => void
}

/** `isOwn`: the peer itself has answered. Otherwise another member has passed the name on. */
interface Known { readonly name: string | undefined, readonly isOwn: boolean }

/**
 * The names of the nodes that share a group with this one. Two nodes exchange their names once, however many groups they share, and again
 * after one of them has restarted. No connection is opened for them.
 */
export class NodeNames {
  readonly #known = new Map<string, Known>()
  /** Members that have not answered yet, each with a namespace that it shares with this node. */
  readonly #wanted = new Map<string, NameSource>()
  readonly #asking = new Set<string>()
  readonly #stopping = new AbortController()
  readonly #onConnect = ({ detail }: Libp2pEvents['peer:connect']): void => { this.#start(detail.toString()) }

  constructor (private readonly init: NodeNamesInit) {
    // Each running exchange adds a listener.
    setMaxListeners(0, this.#stopping.signal)
    // Not with the option `signal`: Node would keep this node in memory until it is stopped, and a crashed node of a simulation never is.
    init.components.events.addEventListener('peer:connect', this.#onConnect)
  }

  stop (): void {
    this.init.components.events.removeEventListener('peer:connect', this.#onConnect)
    this.#stopping.abort()
  }

  /** Returns undefined if the name is not known, or if the node has none. */
  nameOf (peer: string): string | undefined { return this.#isSelf(peer) ? this.init.name : this.#known.get(peer)?.name }

  /** Also returns a name from before this node's start, for a message about a peer that does not answer. */
  lastNameOf (peer: string): string | undefined { return this.nameOf(peer) ?? this.init.addressBook?.nameOf(peer) }

  /** Returns a peer for the log: its name, address and id, or only its id. */
  readonly describe = (peer: string): string => {
    return describeNode({ peer, name: this.nameOf(peer), addresses: this.#addressesOf(peer) })
  }

  /** Call this when the members of a namespace may have changed. */
  want (source: NameSource): void {
    for (const peer of source.members()) {
      if (this.#known.get(peer)?.isOwn === true) continue
      keep(this.#wanted, peer, source)
      this.#start(peer)
    }
  }

  /** Call this when a namespace closes. */
  leave (source: NameSource): void { for (const [peer, other] of this.#wanted) if (other === source) this.#wanted.delete(peer) }

  /** A member has sent its own name, or has answered without one. */
  heard (peer: string, text: string | undefined): void {
    this.#wanted.delete(peer)
    this.#note(peer, { name: printableName(text), isOwn: true })
  }

  #note (peer: string, known: Known): void {
    const { name } = known
    const before = this.#known.get(peer)?.name
    keep(this.#known, peer, known)
    if (name === undefined || name === before) return
    logInfo(this.init.log, '%s is a member', peer)
    this.init.onName?.({ peer: peerIdOf(peer), name, addresses: this.#addressesOf(peer) })
  }

  #start (peer: string): void {
    if (!this.#wanted.has(peer) || this.#asking.has(peer)) return
    this.#asking.add(peer)
    this.#ask(peer)
      .catch((error: unknown) => { if (!this.#stopping.signal.aborted) this.init.log('cannot ask %s for its name: %e', peer, error) })
      .finally(() => { this.#asking.delete(peer) })
  }

  /** A member that has just joined or restarted may need a moment before it answers, or before it knows that this node is a member. */
  async #ask (peer: string): Promise<void> {
    const { name, components, clock, log } = this.init
    const { signal } = this.#stopping
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const source = this.#wanted.get(peer)
      if (source === undefined || components.connectionManager.getConnections(peerIdOf(peer)).length === 0) return
      try {
        const listed = await source.exchangeNames(peer, name, signal)
        if (this.#take(peer, listed, source)) return
      } catch (error) {
        signal.throwIfAborted()
        log('%s has not told its name yet: %s', peer, messageOf(error))
      }
      await pause(clock, backoffMs(attempt, RETRY), signal)
    }
  }

  /** Takes the names in a member's list. Returns false if that member does not count this node as one yet, and so has ignored its name. */
  #take (from: string, listed: ReadonlyArray<{ peer: string, name?: string }>, source: NameSource): boolean {
    if (!listed.some(({ peer }) => this.#isSelf(peer))) return false
    this.heard(from, listed.find(({ peer }) => peer === from)?.name)
    // Members that are down cannot speak for themselves.
    const members = new Set(source.members())
    for (const { peer, name } of listed) {
      if (name !== undefined && members.has(peer) && !this.#known.has(peer)) this.#note(peer, { name: printableName(name), isOwn: false })
    }
    return true
  }

  #addressesOf (peer: string): Multiaddr[] {
    const { components, addressBook } = this.init
    return this.#isSelf(peer) ? components.addressManager.getAddresses() : addressBook?.addressesOf(peer) ?? []
  }

  #isSelf (peer: string): boolean { return peer === this.init.components.peerId.toString() }
}

function keep<T> (map: Map<string, T>, peer: string, value: T): void {
  map.set(peer, value)
  dropOldest(map, MAX_PEERS)
}
