import { fromString } from 'uint8arrays/from-string'
import { NamespaceDeletedError, NoLeaderError } from '../../errors.js'
import { DEFAULT_PRESET, presets } from '../../api/presets.js'
import { hex } from '../../base/bytes.js'
import { claimsGroup } from '../../recovery/lineage/successor.js'
import { RequestLostError } from '../../wire/index.js'
import { peerOfAddress } from '../../mesh/peers/addresses.js'
import { hasMarker, mayHideDeletion } from '../protocol/deletion.js'
import { requireField } from '../protocol/requests.js'
import { factsIn } from '../protocol/witnesses.js'
import type { ClaimCheck } from './claim-check.js'
import type { CommittedIndex } from './committed-index.js'
import type { Clock } from '../../base/async/clock.js'
import type { ForeignClusterError } from '../../errors.js'
import type { GroupBinding } from '../../api/pool-hooks.js'
import type { ResolvedClientOptions } from '../../api/options.js'
import type { CommandPort, SendOptions } from '../protocol/requests.js'
import type { PeerList } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

export interface ClientGroupInit {
  readonly namespace: string
  readonly port: CommandPort
  /** Cluster id of the group. Default: that of the first trusted peer that answers. */
  readonly clusterId?: Uint8Array
  /** Holds the cluster id in place of the client. */
  readonly binding?: GroupBinding | undefined
  /** Peers that the client trusts from the beginning. Default: all. */
  readonly trusts?: (peer: string) => boolean
  /** Called when a trusted peer has named the members. Peers that were members before may not be trusted any more. */
  readonly onChange?: () => void
  /** Gets the index that each list of the group's members carries. */
  readonly committed?: CommittedIndex
  /** Checks the claim of another group to have taken over this one. Default: the client follows at once. */
  readonly claims?: ClaimCheck | undefined
  /** With a clock, the client looks for the group that serves before it takes one that waits. */
  readonly clock?: Pick<Clock, 'now'> | undefined
}

/** How long a new client that has met only a waiting group looks for the one that serves, in ms. */
const LOOK_FOR_SERVING_MS = 5_000

/** The peer hosts the namespace, but its group is still forming. */
export class NotFormedError extends NoLeaderError { static override readonly name: string = 'NoLeaderError' }

/** Returns a function that tells which peers a client trusts according to its options. Undefined: all peers. */
export function trustedPeers ({ peers, trust }: Pick<ResolvedClientOptions, 'peers' | 'trust'>): ClientGroupInit['trusts'] {
  if (trust === 'any') return undefined
  const named = new Set(peers.map(peer => peerOfAddress(peer).toString()))
  return peer => named.has(peer)
}

/**
 * The group that a client belongs to: the first serving one that it meets. The client stays with it, because another group under the same
 * name does not have the client's writes. It changes to another group only if that one has taken over the state, and its own has ended.
 *
 * A cluster id proves nothing, because any peer can name it. So a client that trusts only certain peers believes those, and the members
 * that they name.
 */
export class ClientGroup {
  /** A trusted peer has reported that the client's group was deleted. That is final. */
  isDeleted = false
  /** A peer has reported that a group of this name was deleted, before the client had met a group. Other peers may have a newer one. */
  isNameDeleted = false
  /** Election timeout of the group in ms, as a member has named it last. */
  electionMs: number = presets[DEFAULT_PRESET].election
  readonly #init: ClientGroupInit
  #id: Uint8Array | undefined
  #hexId: string | undefined
  /** The id of the binding that {@link #id} was made from. */
  #bound: string | undefined
  /** Cluster id of the other group of this name that the client has met last. */
  #otherId: string | undefined
  /** Peer ids of the members, from the newest committed configuration that a trusted peer has sent. */
  #members: ReadonlySet<string> = new Set()
  #configurationIndex = -1
  #metWaitingAt: number | undefined
  /** Peer ids that the program's `findPeers` has named last. */
  #found: ReadonlySet<string> = new Set()

  constructor (init: ClientGroupInit) {
    this.#init = init
    this.#id = init.clusterId
    this.#hexId = init.clusterId === undefined ? undefined : hex(init.clusterId)
  }

  /** Cluster id, 32 bytes. Undefined until a peer has named it. */
  get id (): Uint8Array | undefined {
    const { binding } = this.#init
    if (binding !== undefined && binding.id !== this.#bound) {
      this.#bound = binding.id
      this.#configurationIndex = -1
      this.#id = binding.id === undefined ? undefined : fromString(binding.id, 'base16')
    }
    return this.#id
  }

  /** Cluster id as hex digits. It is cached, because every check of a lease reads it. */
  get hexId (): string | undefined { return this.#init.binding?.id ?? (this.id === undefined ? undefined : this.#hexId) }

  /** Returns the error for a request that has found only another group of this name. */
  explain (refusal: ForeignClusterError): ForeignClusterError {
    return this.#otherId === undefined ? refusal : this.#init.binding?.foreign(this.#otherId) ?? refusal
  }

  /** The client's group is deleted. */
  setDeleted (id = this.id): void { this.isDeleted = id !== undefined && (this.#init.binding?.deleted(hex(id)) ?? true) }

  #bind (id: Uint8Array): void {
    this.#hexId = hex(id)
    if (this.#init.binding === undefined) this.#id = id
    else this.#init.binding.bind(this.#hexId)
  }

  /** Makes this the client's group. `clusterId` is in hex. */
  moveTo (clusterId: string): void {
    this.#bind(fromString(clusterId, 'base16'))
    // Indexes of the old group's log mean nothing in the new one.
    this.#configurationIndex = -1
  }

  /** Peer ids of the members, as the client has heard of them last. */
  get members (): string[] { return [...this.#members] }

  /** Whether only certain peers are trusted. */
  get isPinned (): boolean { return this.#init.trusts !== undefined }

  /** Returns whether the client may send requests to this peer and believe its responses. */
  trusts (peer: PeerId | string): boolean {
    const { trusts } = this.#init
    if (trusts === undefined) return true
    const name = peer.toString()
    return this.#members.has(name) || this.#found.has(name) || trusts(name)
  }

  /** Trusts the peers that the program has found, in place of those that it found before. */
  found (peers: ReadonlyArray<PeerId | Multiaddr>): void {
    this.#found = new Set(peers.map(peer => peerOfAddress(peer).toString()))
    this.#init.onChange?.()
  }

  /** Takes a peer's list of the members of its group. Returns false if the peer is in another group than this client. */
  met ({ clusterId, committed, configurationIndex, electionMs, peers, waitsFor }: PeerList, from: PeerId): boolean {
    if (clusterId.byteLength === 0 || this.#looksFor(waitsFor)) return true
    if (this.id === undefined) this.#bind(clusterId)
    if (this.id === undefined || Buffer.compare(this.id, clusterId) !== 0) return false
    if (this.trusts(from)) this.#init.committed?.heard(this.hexId, committed)
    // An older list may contain a member that has been removed since. That member may even be the one that sent it.
    if (configurationIndex < this.#configurationIndex || !this.trusts(from)) return true
    const members = new Set(peers.filter(({ member }) => member).map(({ peer }) => peer))
    // A node that is still joining does not know the members yet.
    if (members.size === 0) return true
    this.#configurationIndex = configurationIndex
    this.#members = members
    this.electionMs = electionMs ?? this.electionMs
    this.#init.onChange?.()
    return true
  }

  /** Returns whether the client has no group yet, and still looks for the one that a peer's group waits for. */
  #looksFor (waitsFor: string | undefined): boolean {
    const now = waitsFor === undefined || this.id !== undefined ? undefined : this.#init.clock?.now()
    return now !== undefined && now - (this.#metWaitingAt ??= now) < LOOK_FOR_SERVING_MS
  }

  /** Finds out whether the refusal of a peer means that the group was deleted. `asks`: also ask the peer for its marker. */
  async refused (peer: PeerId, error: unknown, asks: boolean, options: SendOptions): Promise<void> {
    const { id } = this
    const isReported = error instanceof NamespaceDeletedError
    const { binding, port } = this.#init
    if (id === undefined) this.isNameDeleted ||= isReported
    // A binding may have had another group when the request was sent.
    else if (isReported && binding === undefined) this.setDeleted(id)
    else if ((isReported || (asks && mayHideDeletion(error))) && await hasMarker(port, peer, id, options)) {
      if (await binding?.believes(peer) ?? true) this.setDeleted(id)
    }
  }

  /** Asks a peer which group it is in. This happens before any other request, so that concurrent requests cannot end up in two groups. */
  async learn (peer: PeerId, options: SendOptions): Promise<void> {
    const peerList = requireField((await this.#ask(peer, options)).peerList, 'its group', peer)
    if (peerList.clusterId.byteLength === 0) {
      throw new NotFormedError(`${this.#init.namespace} has not formed yet on peer ${peer.toString()}: ` +
        (peerList.missingPath ?? 'it looks for other nodes of the namespace'))
    }
    if (this.#looksFor(peerList.waitsFor)) {
      throw new NotFormedError(`The group of peer ${peer.toString()} waits for cluster ${peerList.waitsFor}, which this client looks for`)
    }
    this.met(peerList, peer)
    if (this.id === undefined) throw new NotFormedError(`Peer ${peer.toString()} is in a group of ${this.#init.namespace} that was deleted`)
  }

  /**
   * Called when a peer is in another group. Follows that group if it has taken over this client's group, and then returns `own`.
   * `claimant`: the client stays for now, although that group claims so. `foreign`: it makes no such claim.
   */
  async follow (peer: PeerId, options: SendOptions): Promise<'own' | 'claimant' | 'foreign'> {
    const { namespace, port, claims } = this.#init
    const request = { namespace, forwarded: false, timeoutMs: options.timeoutMs, readGroupFacts: {} }
    const { groupFacts } = await port.request(peer, request, options)
    const { id } = this
    if (groupFacts === undefined || id === undefined) return 'foreign'
    // Another request of this client may have followed meanwhile.
    if (Buffer.compare(id, groupFacts.clusterId) === 0) return 'own'
    if (!claimsGroup(factsIn(groupFacts), hex(id))) {
      if (groupFacts.clusterId.byteLength > 0) this.#otherId = hex(groupFacts.clusterId)
      return 'foreign'
    }
    const other = hex(groupFacts.clusterId)
    if (claims === undefined) this.moveTo(other)
    else await claims.claimed(this, peer, this.describeClaim(peer))
    return this.hexId === other ? 'own' : 'claimant'
  }

  /** Returns the error message for a peer whose claim the client has not followed. */
  describeClaim (peer: PeerId): string {
    return `Peer ${peer.toString()} is in a group that claims to replace this client's group of ${this.#init.namespace}. The client ` +
      'follows only once its own group has ended, and not if that group has refused to give way. Try again, or make a new client to ' +
      'use the other group. See docs/operating/two-groups.md'
  }

  /** Whether the client is about to follow another group, and only waits whether its own members respond. */
  get isLeaving (): boolean { return this.#init.claims?.isLeaving === true }

  /** Checks the open claims again. Call it when a request to the client's group fails, because that group may have ended. */
  doubt (): void { this.#init.claims?.again(this) }

  async #ask (peer: PeerId, options: SendOptions): ReturnType<CommandPort['request']> {
    const { namespace, port } = this.#init
    try {
      const exchangePeers = { peers: [], serving: false }
      return await port.request(peer, { namespace, forwarded: false, timeoutMs: options.timeoutMs, exchangePeers }, options)
    } catch (error) {
      // `false`: the caller's own request has not been sent yet, so it may be tried again.
      throw error instanceof RequestLostError ? new RequestLostError(error.message, false, { cause: error }) : error
    }
  }
}
