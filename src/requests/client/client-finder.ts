import { setMaxListeners } from 'node:events'
import { isMultiaddr } from '@multiformats/multiaddr'
import {
  BusyError, EncryptionKeyError, ForeignClusterError, isError, NamespaceDeletedError, NotAuthorizedError, UnknownNamespaceError
} from '../../errors.js'
import { hex } from '../../base/bytes.js'
import { rendezvousCids, rendezvousDigests } from '../../formation/index.js'
import { canAdvertise, COMMAND_PROTOCOL, namespaceProtocol } from '../../wire/index.js'
import { namedPeer, peerIdOrNone } from '../../mesh/peers/addresses.js'
import { MAX_PEERS_EXCHANGED } from '../../mesh/peers/peer-exchange.js'
import { nodeRequest } from '../protocol/requests.js'
import { MemberTracker } from './member-tracker.js'
import { SearchSteps } from './search-steps.js'
import { pause, timeLimit } from '../../base/async/signals.js'
import type { ClientGroup } from './client-group.js'
import type { ClientRouting } from './client-routing.js'
import type { PeerFinder } from './client-init.js'
import type { TrackingPace } from './member-tracker.js'
import type { BootstrapStatus } from '../../api/api.js'
import type { FormingNotice } from '../../mesh/peers/forming-notice.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { AddressKeeper } from '../../mesh/peers/address-keeper.js'
import type { Introductions } from '../../mesh/peers/introductions.js'
import type { PeerDialer } from '../../mesh/peers/peer-dialer.js'
import type { RaftComponents } from '../../mesh/peers/raft-components.js'
import type { CommandPort } from '../protocol/requests.js'
import type { KeyRing } from '../../crypto/index.js'
import type { Routing } from '../../formation/index.js'
import type { PeerList } from '../../wire/index.js'
import type { Log } from '../../base/log.js'
import type { ComponentLogger, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/**
 * Longest dial, and longest wait for a peer's response, in ms. It can be as long as a request, because other peers are tried at the same
 * time.
 */
const STEP_MS = 10_000
/** How long the connected peers have to respond before the DHT is asked, whose queries cost several nodes some ms of CPU time each. */
const HEAD_START_MS = 250
/** Longest query of the DHT, in ms. It is then repeated, without the peers that have turned out to be dead. */
const QUERY_MS = 5_000
/** Longest request for the members to a peer that works, in ms. */
const EXCHANGE_MS = 2_000
/** Shortest time between two requests for the members, in ms. */
const REFRESH_MS = 10_000

/** The parts of a node that a finder uses. */
interface FinderNode {
  readonly self: PeerId
  readonly components: RaftComponents
  readonly logger: ComponentLogger
  readonly clock: Clock
  readonly port: CommandPort
  readonly addresses: AddressKeeper
  readonly routing: Pick<Routing, 'search'>
  readonly dialer: PeerDialer | undefined
  readonly introductions: Introductions | undefined
  readonly bootstrap?: (() => { status: () => readonly BootstrapStatus[] } | undefined) | undefined
  readonly warn: (message: string, kind: 'split') => void
}

/**
 * Finds peers that serve a namespace, among those that are connected, those that these name, those in the client's options and those that
 * the DHT names. It tries all of them at the same time, and adds the ones that respond to the client's routing.
 */
export class ClientFinder implements PeerFinder {
  readonly #closing = new AbortController()
  readonly #steps: SearchSteps
  readonly #topologies: Promise<string[]>
  readonly #log: Log
  readonly #endBelief: (() => void) | undefined
  #refreshedAt = -Infinity
  #tracker: MemberTracker | undefined
  #notice: FormingNotice | undefined
  #noticeTimer: Timer | undefined
  /** Whether the dial of an address in the client's options has failed. */
  #hasFailedDial = false
  /** The members, as the last peer that follows a leader has named them. */
  #members: PeerId[] = []
  /** Peer id of the leader, as the last regular exchange has named it. */
  #leader: string | undefined
  /** Peers that were still joining the group when they responded last. */
  readonly #joiners = new Set<string>()
  readonly #onConnect = (event: CustomEvent<PeerId>): void => { this.#met(event.detail) }
  readonly #onDisconnect = ({ detail: peer }: CustomEvent<PeerId>): void => {
    if (this.routing.knows(peer)) this.#tracker?.memberLeft(peer)
  }

  constructor (
    private readonly namespace: string,
    /** Peers in the client's options. */
    private readonly named: ReadonlyArray<PeerId | Multiaddr>,
    private readonly node: FinderNode,
    private readonly routing: ClientRouting,
    private readonly group: ClientGroup,
    private readonly keys: () => KeyRing | undefined,
    /** Whether this node hosts the namespace itself and may serve the client. */
    private readonly hostsIt: () => boolean,
    /** Returns the peers that this node has heard of in the namespace, if it joins that. */
    private readonly known: () => readonly string[] = () => []
  ) {
    this.#log = node.logger.forComponent('raft:client')
    this.#steps = new SearchSteps(node.clock)
    // Each peer that is asked adds a listener.
    setMaxListeners(0, this.#closing.signal)
    this.#endBelief = node.introductions?.believe(peer => this.#isNamed(peer) || this.#members.some(member => member.equals(peer)))
    this.#addSelf()
    const { registrar, events } = node.components
    // The topologies below report only peers whose identify succeeds from now on. It can fail, or take seconds if a peer is busy.
    events.addEventListener('peer:connect', this.#onConnect)
    events.addEventListener('peer:disconnect', this.#onDisconnect)
    this.#topologies = Promise.all([
      registrar.register(COMMAND_PROTOCOL, { onConnect: peer => { this.#met(peer) } }),
      ...canAdvertise(namespace)
        ? [registrar.register(namespaceProtocol(namespace), { onConnect: peer => { if (!peer.equals(node.self)) routing.hosts(peer) } })]
        : []
    ])
    this.#topologies.catch((error: Error) => { this.#log.error('cannot watch for peers: %s', error.message) })
  }

  /** Follows the members from now on. */
  trackMembers (pace: TrackingPace): void {
    this.#tracker = new MemberTracker({
      clock: this.node.clock,
      pace,
      isNeeded: () => !this.group.isDeleted && !(this.hostsIt() && this.group.trusts(this.node.self)),
      ask: async peer => await this.#track(peer),
      others: () => this.#members.length > 0 ? this.#members : this.routing.peers(),
      onLost: () => { this.search() }
    })
  }

  /** From now on, warns if a search takes long because the node cannot connect to any of its addresses. */
  warnOfRefusals (notice: FormingNotice): void { this.#notice = notice }

  search (wanted?: PeerId | Multiaddr): void {
    this.#noticeTimer ??= this.#notice?.begin(() => this.#describeRefusals())
    this.#addSelf()
    this.group.doubt()
    // A busy member may take long to respond to an exchange. The request itself need not wait for that.
    for (const name of this.known()) {
      const peer = peerIdOrNone(name)
      if (peer !== undefined && this.#isConnected(peer)) this.routing.add(peer)
    }
    for (const { remotePeer } of this.node.components.connectionManager.getConnections()) this.#tryPeer(remotePeer)
    for (const target of wanted === undefined ? this.named : [wanted, ...this.named]) {
      if (isMultiaddr(target)) this.#dial(target)
      else this.#tryPeer(target)
    }
    this.#steps.start('the DHT', async () => { await this.#lookUp() })
  }

  /** The answers of connected peers say more than a dead address does, and a report has room for only a few lines. */
  report (): string {
    const failed = this.#failedEntries()
    return this.#hasConnection ? this.#steps.report([], failed) : this.#steps.report(failed)
  }

  get #hasConnection (): boolean { return this.node.components.connectionManager.getConnections().length > 0 }

  #failedEntries (): string[] {
    return (this.node.bootstrap?.()?.status() ?? []).flatMap(({ address, error }) => {
      return error === undefined ? [] : [`the bootstrap address ${address} could not be dialled: ${reason(error)}`]
    })
  }

  /** A client that has known a peer has the right addresses. Its warning of an outage comes later. */
  #describeRefusals (): string | undefined {
    this.#noticeTimer = undefined
    const isAlone = this.routing.peers().length === 0 && !this.#hasConnection
    if (!isAlone || (!this.#hasFailedDial && this.#failedEntries().length === 0)) return undefined
    return `A client of ${this.namespace} reaches no node (${this.report()}): check the address and its port, and that a node runs there`
  }

  warnOfSplit (message: string): void { this.node.warn(message, 'split') }

  async reach (peer: PeerId, via: PeerId): Promise<boolean> {
    const { connectionManager } = this.node.components
    if (peer.equals(this.node.self)) return this.hostsIt()
    const isTrusted = this.group.trusts(peer)
    if (isTrusted && this.#isConnected(peer)) return true
    const signal = timeLimit(this.node.clock, QUERY_MS, this.#closing.signal)
    await this.#exchange(via, EXCHANGE_MS, signal)
    if (!isTrusted && !this.group.trusts(peer)) return false
    await (this.node.dialer ?? connectionManager).openConnection(peer, { signal })
    return true
  }

  refresh (via: PeerId): void {
    const now = this.node.clock.now()
    if (now - this.#refreshedAt < REFRESH_MS) return
    this.#refreshedAt = now
    this.#exchange(via, EXCHANGE_MS, this.#closing.signal).catch((error: Error) => {
      this.#log('%p did not name the members: %s', via, error.message)
    })
  }

  close (): void {
    this.#closing.abort()
    this.#tracker?.close()
    this.#noticeTimer?.cancel()
    this.#endBelief?.()
    this.node.components.events.removeEventListener('peer:connect', this.#onConnect)
    this.node.components.events.removeEventListener('peer:disconnect', this.#onDisconnect)
    this.#topologies.then(ids => { for (const id of ids) this.node.components.registrar.unregister(id) }, () => { /* logged above */ })
  }

  #isConnected (peer: PeerId): boolean { return this.node.components.connectionManager.getConnections(peer).length > 0 }

  #isNamed (peer: PeerId): boolean { return this.named.some(target => peer.equals(isMultiaddr(target) ? namedPeer(target) : target)) }

  async #track (peer: PeerId): Promise<boolean> {
    if (!this.group.trusts(peer)) throw new Error(`${peer.toString()} is not trusted any more`)
    const list = await this.#exchange(peer, EXCHANGE_MS, this.#closing.signal)
    if (list?.leader === undefined) return false
    // A request to a node that is gone would wait for its dial, and one to a former leader may get no response.
    const next = this.routing.pick()
    const former = this.#leader === list.leader ? undefined : this.#leader
    this.#leader = list.leader
    if (former !== undefined) this.routing.deposed(former)
    const isOutdated = former !== undefined && next?.toString() !== list.leader
    if (next === undefined || !this.#isConnected(next) || isOutdated) this.routing.prefer(peer)
    return true
  }

  #addSelf (): void {
    if (this.hostsIt()) this.routing.add(this.node.self)
  }

  /** A peer connected or was identified. It is tried only while the client has no other peer to use. */
  #met (peer: PeerId): void {
    if (this.routing.knows(peer)) this.routing.seen(peer)
    else if (this.routing.pick() === undefined) this.#tryPeer(peer, true)
  }

  #tryPeer (peer: PeerId, again = false): void {
    if (peer.equals(this.node.self) || !this.group.trusts(peer)) return
    this.#steps.start(`peer ${peer.toString()}`, async () => {
      try {
        await this.#exchange(peer, STEP_MS, this.#closing.signal)
      } catch (error) {
        if (error instanceof UnknownNamespaceError || error instanceof NamespaceDeletedError) this.#askForHosts(peer)
        // The exchange names no group, so the peer may have answered for an earlier one of this name.
        const isOfName = error instanceof NamespaceDeletedError && this.group.id !== undefined
        const refusal = isOfName ? new UnknownNamespaceError(error.message) : error
        await this.group.refused(peer, refusal, true, { timeoutMs: STEP_MS, signal: this.#closing.signal })
        if (error instanceof NamespaceDeletedError) throw new Error(`has deleted ${this.namespace}`)
        // The peer serves the namespace, but not this client or not now. The client's own request will fail with the reason.
        if (error instanceof EncryptionKeyError || error instanceof NotAuthorizedError || error instanceof BusyError) this.routing.add(peer)
        else if (error instanceof ForeignClusterError) throw error
        else if (error instanceof UnknownNamespaceError) throw new Error(`does not serve ${this.namespace}`)
        else throw new Error(`did not respond: ${reason(error)}`)
      }
    }, again)
  }

  /** Asks a peer that does not host the namespace which nodes do. */
  #askForHosts (via: PeerId): void {
    if (this.#hasPeer) return
    const { port, addresses } = this.node
    const request = nodeRequest(STEP_MS, { findHosts: { places: rendezvousDigests(this.namespace, this.keys()) } })
    port.request(via, request, { timeoutMs: STEP_MS, signal: this.#closing.signal }).then(async ({ hosts }) => {
      await Promise.all((hosts?.peers ?? []).slice(0, MAX_PEERS_EXCHANGED).map(async ({ peer, record }) => {
        const id = peerIdOrNone(peer)
        if (id === undefined || !this.group.trusts(id)) return
        this.#tryPeer(id, await addresses.learn(id, record))
      }))
    }).catch((error: Error) => { this.#log('%p has named no hosts: %s', via, error.message) })
  }

  /** Whether the next request has a peer to go to. A peer that is not connected may have left long ago. */
  get #hasPeer (): boolean {
    const next = this.routing.pick()
    return next !== undefined && !this.#joiners.has(next.toString()) && (next.equals(this.node.self) || this.#isConnected(next))
  }

  #dial (address: Multiaddr): void {
    this.#steps.start(address.toString(), async () => {
      try {
        const { components: { connectionManager }, dialer } = this.node
        const [peer, signal] = [namedPeer(address), timeLimit(this.node.clock, STEP_MS, this.#closing.signal)]
        const { remotePeer } = peer === undefined || dialer === undefined
          ? await connectionManager.openConnection(address, { signal })
          : await dialer.openConnection(peer, { signal, addresses: [address] })
        this.#tryPeer(remotePeer)
      } catch (error) {
        this.#hasFailedDial = true
        throw new Error(`could not be dialled: ${reason(error)}`)
      }
    })
  }

  /** Asks a peer which others it knows. Only peers that host the namespace respond. */
  async #exchange (peer: PeerId, timeoutMs: number, signal: AbortSignal): Promise<PeerList | undefined> {
    const { peerList } = await this.node.port.request(peer, {
      namespace: this.namespace, forwarded: false, timeoutMs, exchangePeers: {}
    }, { timeoutMs, signal, keys: this.keys() })
    if (peerList !== undefined && !this.group.met(peerList, peer)) {
      const relation = await this.group.follow(peer, { timeoutMs, signal, keys: this.keys() })
      if (relation === 'claimant') throw new ForeignClusterError("is in a group that claims to replace this client's group")
      if (relation === 'foreign') {
        // A node that joins lacks the log of its group, which may claim to replace this client's.
        if (!isMemberIn(peerList, peer)) throw new ForeignClusterError('is joining another group of this name')
        const finding = `is in another group that is named ${this.namespace}, cluster ${hex(peerList.clusterId)}`
        this.routing.metForeign(new ForeignClusterError(`Peer ${peer.toString()} ${finding}, and no member of this client's group ` +
          'responds. To use the other group, for example after a restore, make a new client'))
        throw new ForeignClusterError(finding)
      }
      this.group.met(peerList, peer)
    }
    // A node that is still joining refuses every request. Its response must neither end its rest, nor the search for a member.
    if (peerList !== undefined && isJoining(peerList, peer)) {
      if (this.#joiners.size >= MAX_PEERS_EXCHANGED) this.#joiners.clear()
      this.#joiners.add(peer.toString())
      this.routing.add(peer)
    } else {
      this.#joiners.delete(peer.toString())
      this.routing.hosts(peer)
    }
    const others = (peerList?.peers ?? []).slice(0, MAX_PEERS_EXCHANGED).flatMap(({ peer: name, record, member }) => {
      const id = peerIdOrNone(name)
      return id === undefined || id.equals(this.node.self) || !this.group.trusts(id) ? [] : [{ id, record, member }]
    })
    const members = others.filter(({ member }) => member).map(({ id }) => id)
    if (peerList?.leader !== undefined && members.length > 0) {
      this.#members = members
      this.#leader ??= peerList.leader
      // Reads and watches go to every known member in turn, and would dial a former one for ever.
      this.routing.keepOnly(known => known.equals(this.node.self) || this.#isConnected(known) || others.some(({ id }) => id.equals(known)))
    }
    // At the same time, so that one slow address holds back no other peer.
    await Promise.all(others.map(async ({ id, record }) => {
      await this.node.addresses.learn(id, record)
      this.routing.add(id)
    }))
    return peerList
  }

  async #lookUp (): Promise<void> {
    await pause(this.node.clock, HEAD_START_MS, this.#closing.signal)
    if (this.#hasPeer) return
    const signal = timeLimit(this.node.clock, QUERY_MS, this.#closing.signal)
    let found = 0
    await Promise.all(rendezvousCids(this.namespace, this.keys()).map(async cid => {
      try {
        await this.node.routing.search(cid, signal, id => {
          this.#tryPeer(id)
          found++
        })
      } catch (error) {
        // Expected in a new mesh: there is no content routing, the DHT knows no peers yet, or the query took too long.
        this.#log('the search for providers of %s ended: %s', this.namespace, (error as Error).message)
      }
    }))
    if (found === 0) throw new Error('found no peer')
  }
}

/** Returns whether the peer that sent this list has chosen a group, but is no member of it yet. */
function isJoining (list: PeerList, from: PeerId): boolean {
  return list.clusterId.byteLength > 0 && list.leader === undefined && !isMemberIn(list, from)
}

const isMemberIn = ({ peers }: PeerList, id: PeerId): boolean => peers.some(({ peer, member }) => member && peer === id.toString())

/** Returns the message of the error's cause, or else its own. */
function reason (error: unknown): string {
  const { message, cause } = error as Error
  return isError(cause) ? cause.message : message
}
