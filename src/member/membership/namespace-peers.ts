import { equalBytes, hex } from '../../base/bytes.js'
import { endsAtRelay } from '../../mesh/peers/addresses.js'
import { EncryptionKeyError, NamespaceDeletedError, UnknownNamespaceError } from '../../errors.js'
import { Candidates } from '../../formation/index.js'
import { OtherGroups } from './other-groups.js'
import { isOnlyClient, MAX_PEERS_EXCHANGED } from '../../mesh/peers/peer-exchange.js'
import { deletedError, hasMarker, mayHideDeletion } from '../../requests/protocol/deletion.js'
import { allMembers, peerPart } from '../../requests/protocol/group-view.js'
import { requireField } from '../../requests/protocol/requests.js'
import { peerIdOf } from '../../wire/index.js'
import { servesOnlyItsMachine } from '../../wire/stream/errors.js'
import type { MemberView } from '../context/member-state.js'
import type { OtherGroupsPorts } from './other-groups.js'
import type { ClusterStats } from '../../api/api.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { BookedMembers } from '../../mesh/peers/address-book.js'
import type { NodeContext } from '../context/node-context.js'
import type { NameSource } from '../../mesh/peers/node-names.js'
import type { Presence } from '../../mesh/peers/peer-exchange.js'
import type { RequestAction } from '../../requests/protocol/leader-call.js'
import type { GroupHandle } from '../../engine/index.js'
import type { KeyRing } from '../../crypto/index.js'
import type { MembersReport, Registration } from '../../formation/index.js'
import type { PeerInfo, Response } from '../../wire/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Timeout of a request to a peer, in ms. */
export const REQUEST_MS = 10_000
/** Longest time in which a new namespace looks for others only among the connected peers, in ms. */
const MAX_HEAD_START_MS = 3_000

export interface NamespacePeersInit {
  readonly member: MemberView
  readonly node: NodeContext
  readonly options: Pick<ResolvedJoinOptions, 'bootstrap' | 'isOptional' | 'keys' | 'useDht' | 'isLocalOnly'>
  /** Called when another group of the same name comes into sight, or is gone. */
  readonly onOtherGroups: () => void
  /** Called when a peer reports that this node's group was deleted. */
  readonly onDeletion: (peer: string) => void
  /** Called when a peer reports that it hosts this node's group. */
  readonly onOwnGroup: (peer: string) => void
  /** Returns whether this node may found the group, or has founded it since its start. */
  readonly isFounder: () => boolean
}

/** The peers of one namespace. What this node knows of peers in general exists once for all namespaces, in `mesh/peers/`. */
export class NamespacePeers implements Presence, OtherGroupsPorts, NameSource {
  readonly candidates: Candidates
  readonly otherGroups: OtherGroups
  readonly #booked: BookedMembers | undefined
  #registration: Registration | undefined
  #stopWatching: (() => void) | undefined
  #isStarted = false
  #hasMetHostElsewhere: true | undefined
  #isSettled = false
  /** Message of the last peer whose key differs from this node's. It is the most likely reason why there is no group or leader here. */
  keyTrouble: string | undefined

  constructor (private readonly init: NamespacePeersInit) {
    const { node } = init
    this.candidates = new Candidates(node.self.toString())
    this.otherGroups = new OtherGroups(node.clock, this)
    this.#booked = node.addressBook?.enter(init.member.namespace)
  }

  /** Begins to look for peers. Later calls do nothing. */
  start (): void {
    if (this.#isStarted) return
    this.#isStarted = true
    const { node, options: { keys, bootstrap, useDht } } = this.init
    node.exchange.enter(this)
    this.#stopWatching = keys?.onChange(() => { node.exchange.changed(this) })
    if (!useDht) return
    this.#registration = node.rendezvous.enter({
      namespace: this.namespace,
      keys,
      // Much shorter than the time after which a node may found a group without the others.
      headStartMs: Math.min(MAX_HEAD_START_MS, bootstrap.timeout / 4),
      onFound: peer => { this.onNamed(peer, true) },
      onContact: peer => { if (!this.candidates.has(peer)) this.onContact(peer) },
      isAlone: () => this.clusterId() === undefined && !this.candidates.hasNamed,
      // The founder that proposes the group announces and searches for all. The queries of the others would only compete with its own.
      canWait: () => node.forming.isWaiting(this.namespace) ||
        (node.forming.isBusy && bootstrap.mode !== 'force' && bootstrap.waitForAddresses !== false &&
        this.init.isFounder() && this.candidates.hasNamed),
      onUnsearched: (problem, isRepeated) => {
        const [state, risk] = isRepeated
          ? ['still fails', 'would not notice a second group']
          : ['has not worked', 'goes on without it, and may found a second group if there is one elsewhere']
        node.warn(`The search for ${this.namespace} in the DHT ${state} (${problem}). This node ${risk}: ` +
          'check that the nodes can dial each other', 'dht')
      }
    })
  }

  /** See `FormationPorts.search`. */
  readonly search = async (limitMs: number): Promise<void> => { await this.#registration?.confirm(limitMs) }

  /** See {@link Registration.lacksSearch}. */
  get lacksSearch (): boolean { return this.#registration?.lacksSearch === true }

  close (): void {
    this.#stopWatching?.()
    this.otherGroups.close()
    this.init.node.exchange.leave(this)
    this.init.node.names.leave(this)
    this.#registration?.close()
    this.#booked?.leave()
  }

  // Called by the exchange of peers, see Presence.

  get namespace (): string { return this.init.member.namespace }
  get keys (): KeyRing | undefined { return this.init.options.keys }
  get isLocalOnly (): boolean { return this.init.options.isLocalOnly === true }
  get isBeingAdded (): boolean { return this.init.options.isOptional && this.init.options.bootstrap.mode !== 'join' }
  clusterId (): Uint8Array | undefined { return this.init.member.groupId }
  isForming (): boolean { return !this.#isSettled }
  onContact (peer: string): void { this.candidates.connected(peer) }

  onHost (peer: string, clusterId: Uint8Array): void {
    this.otherGroups.heard(peer, clusterId)
    this.candidates.add(peer)
    const own = this.clusterId()
    if (own !== undefined && equalBytes(own, clusterId)) this.init.onOwnGroup(peer)
  }

  onHostElsewhere (peer: string): void {
    if (this.#hasMetHostElsewhere === true) return
    this.#hasMetHostElsewhere = true
    this.init.node.warn(`Peer ${peer} hosts ${this.namespace} too, but this node ignores it: ` +
      servesOnlyItsMachine(this.init.node.self.toString(), this.namespace), 'split')
  }

  /** Another peer or the DHT names this one. The two must hear of each other, or they might found two groups. */
  onNamed (peer: string, isNews: boolean): void {
    const { exchange } = this.init.node
    const isNew = !this.candidates.has(peer)
    if (isNews) this.candidates.add(peer)
    else this.candidates.note(peer)
    if (isNew || exchange.isApart(peer)) exchange.tell(peer, this)
  }

  // Called by OtherGroups, see OtherGroupsPorts.

  members (): string[] {
    const { member: { group }, node } = this.init
    return group === undefined ? [] : memberPeers(group).filter(peer => peer !== node.self.toString())
  }

  ask (peer: string): void { this.init.node.exchange.tell(peer, this) }
  invite (peer: string): void { this.init.node.exchange.invite(peer, this) }
  onOtherGroups (): void { this.init.onOtherGroups() }

  /** Whether this node is a member of a group with a leader. It then looks for peers rarely. */
  setSettled (settled: boolean): void {
    if (settled === this.#isSettled) return
    this.#isSettled = settled
    this.#registration?.setSettled(settled)
    if (settled) this.candidates.dropUnnamed()
    else for (const peer of this.init.node.exchange.peers()) if (!this.candidates.has(peer)) this.onContact(peer)
  }

  /** This node's group has another cluster id now. */
  groupChanged (): void {
    this.otherGroups.moved()
    this.init.node.exchange.changed(this)
  }

  /** The group has these members now. Their addresses are kept on disk. */
  setMembers (group: GroupHandle): void {
    this.#booked?.set({ clusterId: hex(group.clusterId), peers: memberPeers(group) })
    this.init.node.names.want(this)
  }

  /** See {@link NameSource}. */
  async exchangeNames (peer: string, name: string, signal: AbortSignal): ReturnType<NameSource['exchangeNames']> {
    return requireField((await this.request(peer, { members: { name } }, signal)).memberList, 'a list of members', peerIdOf(peer)).members
  }

  readonly addressesOf = (peer: string): Multiaddr[] => {
    const { self, components, addressBook } = this.init.node
    if (peer === self.toString()) return components.addressManager.getAddresses()
    return addressBook?.addressesOf(peer).map(address => endsAtRelay(address) ? address.encapsulate(`/p2p/${peer}`) : address) ?? []
  }

  /** Asks a peer who the members are. */
  async membersOf (peer: string, signal: AbortSignal): Promise<MembersReport> {
    return requireField((await this.request(peer, { members: {} }, signal)).memberList, 'a list of members', peerIdOf(peer))
  }

  async statsOf (peer: string, signal?: AbortSignal, timeoutMs?: number): Promise<ClusterStats> {
    const { stats } = await this.request(peer, { stats: {} }, signal, timeoutMs)
    return JSON.parse(requireField(stats, 'its state', peer).json) as ClusterStats
  }

  /** @throws UnknownNamespaceError also if the peer hosts no namespaces at all */
  async request (peer: string, action: RequestAction, signal?: AbortSignal, timeoutMs = REQUEST_MS): Promise<Response> {
    const { member, node } = this.init
    const { namespace, groupId: clusterId } = member
    try {
      const body = { namespace, clusterId, forwarded: false, timeoutMs, ...action }
      const response = await node.port.request(peerIdOf(peer), body, { timeoutMs, ...(signal === undefined ? {} : { signal }) })
      this.keyTrouble = undefined
      return response
    } catch (error) {
      // A peer that has erased an encrypted namespace cannot read the request.
      const asks = clusterId !== undefined && action.members !== undefined && this.keys !== undefined && mayHideDeletion(error)
      const isDeleted = error instanceof NamespaceDeletedError ||
        (asks && await hasMarker(node.port, peerIdOf(peer), clusterId, { timeoutMs, signal }))
      if (isDeleted && clusterId !== undefined && clusterId === member.groupId) this.init.onDeletion(peer)
      if (isDeleted && !(error instanceof NamespaceDeletedError)) throw deletedError(namespace)
      if (error instanceof EncryptionKeyError) this.keyTrouble = error.message
      if (isOnlyClient(error)) throw new UnknownNamespaceError(`${peer} hosts no namespaces: ask another`, { cause: error })
      throw error
    }
  }

  /** Returns the members and the other hosts that are connected, for the peer `from`. Clients ask for them every few seconds. */
  async known (from: string): Promise<PeerInfo[]> {
    const { member: { group }, node } = this.init
    const members = new Set(group === undefined ? [] : allMembers(group.status().committedConfiguration).map(peerPart))
    const uncommitted = group === undefined ? [] : memberPeers(group)
    const hosts = this.candidates.candidates().filter(peer => this.candidates.isNamed(peer) && node.exchange.isConnected(peer))
    const peers = new Set([node.self.toString(), ...members, ...uncommitted, ...hosts])
    // A member gets itself in the list too, because a client on that node may then use it.
    if (!members.has(from)) peers.delete(from)
    return await Promise.all([...peers].slice(0, MAX_PEERS_EXCHANGED).map(async peer => {
      const record = node.addressBook?.recordOf(peer) ?? await node.addresses.recordOf(peer) ?? new Uint8Array(0)
      return { peer, record, ageMs: 0, member: members.has(peer) }
    }))
  }
}

/** Returns the peer ids of all members. */
export function memberPeers (group: GroupHandle): string[] { return allMembers(group.status().configuration).map(peerPart) }
