import { pause } from '../../base/async/signals.js'
import { ClosedError } from '../../errors.js'
import { hasInTable } from '../libp2p/kad.js'
import { peerIdOf } from '../../wire/index.js'
import { NEAREST } from './distance.js'
import type { DhtPeers } from './dht-peers.js'
import type { RaftComponents } from '../peers/raft-components.js'
import type { Clock } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { EntryPoint } from '../../formation/index.js'
import type { Kad } from '../libp2p/kad.js'
import type { Peer, PeerId } from '@libp2p/interface'

/** Time after the start at which the node responds in any case, in ms. */
const LIMIT_MS = 10_000
/** Time between two checks while a request waits, in ms. */
const CHECK_MS = 25
/** The tag of the peers that kad-dht has had in its table. */
const TABLE_TAG = 'kad-peer'

export interface MeshArrivalInit {
  readonly kad: Kad
  readonly components: Pick<RaftComponents, 'connectionManager' | 'events' | 'peerId' | 'peerStore'>
  readonly peers: Pick<DhtPeers, 'isDialling' | 'suspect'>
  readonly entryPoints: (() => readonly EntryPoint[]) | undefined
  readonly clock: Clock
  readonly log: Log
}

/**
 * Holds back the DHT's responses while a node that has just started is on its way into the mesh. A response from its empty table would tell
 * a founder that the two of them are the whole mesh. The wait ends when one of its bootstrap nodes or former peers is in the table, or
 * when all of their first dials have failed.
 */
export class MeshArrival {
  readonly #until: number
  readonly #stopping = new AbortController()
  /** The peers of the DHT before the restart. */
  #former: readonly PeerId[] = []
  #loaded: Promise<void> | undefined
  /** The peers that are identified, and do not serve the DHT. */
  readonly #unfit = new Set<string>()

  constructor (private readonly init: MeshArrivalInit) { this.#until = init.clock.now() + LIMIT_MS }

  start (): void {
    const { kad, components: { events, peerStore, peerId: self }, clock, log } = this.init
    events.addEventListener('peer:identify', ({ detail: { peerId, protocols } }) => {
      if (clock.now() < this.#until && !protocols.includes(kad.protocol)) this.#unfit.add(peerId.toString())
    }, { signal: this.#stopping.signal })
    const isFormer = ({ id, tags, addresses }: Peer): boolean => tags.has(TABLE_TAG) && addresses.length > 0 && !id.equals(self)
    this.#loaded = peerStore.all({ filters: [isFormer], limit: NEAREST, signal: this.#stopping.signal }).then(
      rows => { this.#former = rows.map(({ id }) => id) },
      (error: Error) => { log('the former peers of the DHT could not be read: %s', error.message) })
  }

  stop (): void { this.#stopping.abort(new ClosedError('The node is stopping')) }

  /** Resolves when this node may respond to `requester`. Rejects if it stops. */
  async before (requester: PeerId): Promise<void> {
    const { clock, peers } = this.init
    await this.#loaded
    if (!this.#isEmptyFor(requester)) return
    // kad-dht dials them one after the other.
    for (const peer of this.#former) if (!peer.equals(requester)) peers.suspect(peer)
    while (this.#isEmptyFor(requester) && this.#isUnderWay(requester)) await pause(clock, CHECK_MS, this.#stopping.signal)
  }

  #isEmptyFor (requester: PeerId): boolean {
    const { kad, clock, entryPoints } = this.init
    if (clock.now() >= this.#until) return false
    const entries = entryPoints?.().flatMap(({ peer }) => peer === undefined ? [] : [peerIdOf(peer)]) ?? []
    return ![...entries, ...this.#former].some(peer => !peer.equals(requester) && hasInTable(kad, peer))
  }

  #isUnderWay (requester: PeerId): boolean {
    const { components: { connectionManager, peerId: self }, entryPoints, peers } = this.init
    const isOther = (peer: string | undefined): boolean => peer !== requester.toString() && peer !== self.toString()
    const isComing = (peer: PeerId): boolean => {
      return peers.isDialling(peer) || (connectionManager.getConnections(peer).length > 0 && !this.#unfit.has(peer.toString()))
    }
    const entries = entryPoints?.().filter(({ peer }) => isOther(peer)) ?? []
    return entries.some(({ peer, tried, isSilent }) => !tried || isSilent === true || (peer !== undefined && isComing(peerIdOf(peer)))) ||
      this.#former.some(peer => isOther(peer.toString()) && isComing(peer))
  }
}
