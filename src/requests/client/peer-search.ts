import { asError, NamespaceDeletedError } from '../../errors.js'
import { limited } from '../../base/async/signals.js'
import { NoPeerError } from '../../base/request-errors.js'
import { peerIdOrNone, peerOfAddress } from '../../mesh/peers/addresses.js'
import { deletedError } from '../protocol/deletion.js'
import { SearchSteps } from './search-steps.js'
import type { PeerFinder } from './client-init.js'
import type { ClientRequestOptions, RequestParts } from './request-types.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** How long to wait before the client tries again to connect to the same leader, in ms. */
const FOLLOW_AGAIN_MS = 5_000
/** Shortest time between two searches while the known peers are silent or have no leader, in ms. */
const SEARCH_AGAIN_MS = 2_000
/** How long a client without a group looks for a newer one of the name, if a peer has deleted one, in ms. */
const NEWER_GROUP_MS = 1_000

/** Chooses the peer for an attempt of a client, and searches while there is none. */
export class PeerSearch {
  readonly finder: PeerFinder
  /** Paces the calls of the option `findPeers`. */
  #lookups: SearchSteps | undefined
  /** The leader that the client is connecting to. It tries no more often than every {@link FOLLOW_AGAIN_MS}. */
  #following: { name: string, until: number } | undefined
  #searchedAt = -Infinity

  constructor (private readonly parts: RequestParts) {
    this.finder = parts.init.finder(parts.routing, parts.group)
  }

  /** Returns the best known peer for a request. `hasFailed`: an earlier attempt has failed, perhaps at the nearest member. */
  pick ({ waitMs = 0, anyone = false, at, overdueMs }: ClientRequestOptions, hasFailed = false): PeerId | undefined {
    const { routing } = this.parts
    if (overdueMs !== undefined) return routing.pickToRenew()
    if (at !== undefined) {
      const peer = peerOfAddress(at)
      return routing.knows(peer) ? peer : undefined
    }
    if (anyone === 'same') return routing.pickSame()
    if (anyone === 'nearest') return hasFailed ? routing.pick() : this.#pickNearest()
    if (anyone) return routing.pickAny()
    return waitMs > 0 ? routing.pickToWait() : this.#ownMember() ?? routing.pick()
  }

  /** Returns the member on this client's own node, if the leader is far away. As a voter, it needs one round trip less than a client. */
  #ownMember (): PeerId | undefined {
    const { routing, init: { port, self } } = this.parts
    const { leader } = routing
    return leader !== undefined && (port.roundTripMs?.(leader) ?? 0) > 0 ? routing.pickIfSound(self) : undefined
  }

  /** Searches until a peer is known, or the one `at`. */
  async find (ms: number, signal: AbortSignal | undefined, at?: PeerId | Multiaddr): Promise<PeerId> {
    const { clock } = this.parts.init
    const until = clock.now() + ms
    for (;;) {
      this.parts.checkOpen()
      const peer = this.pick({ at })
      if (peer !== undefined) return peer
      const left = until - clock.now()
      const isGone = this.parts.group.isNameDeleted && this.parts.group.id === undefined
      if (isGone && (left <= 0 || ms - left >= NEWER_GROUP_MS)) throw deletedError(this.parts.init.namespace)
      if (left <= 0) {
        throw this.#nobodyFound(at === undefined ? undefined : peerOfAddress(at))
      }
      if (at === undefined) this.parts.outage?.failed(clock.now(), false, () => this.#nobodyFound(undefined).message)
      this.finder.search(at)
      this.#askProgram()
      // The wait ends as soon as the search finds a peer. Failed steps of the search are repeated after it.
      await this.parts.routing.change(Math.min(left, 500), signal)
    }
  }

  /** Looks for peers besides the known ones, which do not serve. Many requests may call it at once. */
  searchAgain (): void {
    const now = this.parts.init.clock.now()
    if (now - this.#searchedAt < SEARCH_AGAIN_MS || this.parts.signal.aborted) return
    this.#searchedAt = now
    this.finder.search()
    this.#askProgram()
  }

  /**
   * Switches to the leader that a member named, as soon as there is a connection to it. Until then, that member forwards the requests.
   * Without the leader's address, requests to it would all wait for a search of the DHT.
   */
  follow (name: string, via: PeerId): void {
    const now = this.parts.init.clock.now()
    if ((this.#following?.name === name && now < this.#following.until) || this.parts.routing.leader?.toString() === name) return
    const leader = peerIdOrNone(name)
    if (leader === undefined) return
    this.#following = { name, until: now + FOLLOW_AGAIN_MS }
    this.finder.reach(leader, via).then(reached => {
      if (reached) this.parts.routing.leads(leader)
    }, () => { /* the member goes on forwarding */ })
  }

  /** Returns the working member with the shortest round trip. Short ones are all 0, so a client within one site keeps its usual peer. */
  #pickNearest (): PeerId | undefined {
    const { routing, init: { port } } = this.parts
    const distanceOf = (peer: PeerId): number => port.hasStream?.(peer) === false ? Infinity : port.roundTripMs?.(peer) ?? 0
    const usual = routing.pick()
    if (usual === undefined || distanceOf(usual) === 0) return usual
    const working = routing.working()
    const nearest = working.reduce((best, peer) => distanceOf(peer) < distanceOf(best) ? peer : best, usual)
    // A probe opens a stream, so later reads know whether that member is nearer.
    if (distanceOf(nearest) > 0) for (const peer of working) if (distanceOf(peer) === Infinity) port.watch?.probeSoon(peer)
    return nearest
  }

  #askProgram (): void {
    const { clock, options: { findPeers, requestMs } } = this.parts.init
    if (findPeers === undefined) return
    this.#lookups ??= new SearchSteps(clock)
    this.#lookups.start('findPeers', async () => {
      try {
        const peers = await limited(clock, requestMs, this.parts.signal, async signal => await findPeers({ signal }))
        this.parts.group.found(peers)
        for (const peer of peers) this.finder.search(peer)
      } catch (cause) {
        if (cause instanceof NamespaceDeletedError) this.parts.group.setDeleted()
        throw new Error(`has failed: ${asError(cause).message}`, { cause })
      }
    })
  }

  #nobodyFound (at: PeerId | undefined): NoPeerError {
    const { namespace, options } = this.parts.init
    const report = [this.finder.report(), this.#lookups?.report() ?? ''].filter(part => part !== '').join('; ')
    const details = report === '' ? '' : ` (${report})`
    if (at !== undefined) {
      const advice = this.parts.group.trusts(at)
        ? 'check that it runs, and give the client its address'
        : "it is neither in the client's option peers nor a member that those have named"
      return new NoPeerError(`Peer ${at.toString()} cannot be reached, or is no member of ${namespace}${details}: ${advice}`)
    }
    if (options.trust === 'named') {
      return new NoPeerError(`No peer that this client trusts can be reached and serves ${namespace}${details}: ` +
        'it uses only the peers that it was given (option peers, or --peer), and the members that they name. ' +
        'Check that these run, or name more members')
    }
    return new NoPeerError(`No reachable peer serves ${namespace}${details}: check that the node is connected to the mesh ` +
      "(bootstrap addresses, or the client's option peers) and that members are running")
  }
}
