import { randomBytes } from 'node:crypto'
import { peerIdFromString } from '@libp2p/peer-id'
import { MalformedFrameError, UnavailableError, errorFromWire, asError } from '../../errors.js'
import { systemClock } from '../../base/async/clock.js'
import { atEndOfTurn, uncorkSockets } from '../../mesh/libp2p/end-of-turn.js'
import { DEFAULT_MAX_FRAME_BYTES } from '../stream/frames.js'
import { GroupKeyRings } from './group-key-rings.js'
import { InboundStreams, maxStreamsPerPeer } from './inbound-streams.js'
import { Link } from './link.js'
import { namespaceTransportProtocol, TRANSPORT_PROTOCOL } from '../protocol-names.js'
import { decodeLinkFrame, decodeHello } from './link-frames.js'
import { LinkSeal, unsealedFrame } from './link-seal.js'
import { linkCounters } from './link-stats.js'
import { LogLimit } from '../stream/log-limit.js'
import { peerOf } from './member-id.js'
import { decodeGroupMessages, linkBudget } from './messages.js'
import { sendSnapshot } from './snapshot-sender.js'
import { SALT_BYTES } from '../stream/stream-seal.js'
import { unhandle } from '../stream/unhandle.js'
import { usableConnections } from '../stream/dialer.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { isRemote } from '../../mesh/libp2p/this-machine.js'
import { servesOnlyItsMachine } from '../stream/errors.js'
import type { NamespaceService } from '../advertised-namespaces.js'
import type { LinkHost } from './link.js'
import type { LinkComponents, LinkOptions } from './link-options.js'
import type { LinkStats } from './link-stats.js'
import type { OutLane } from './out-lane.js'
import type { Batch } from './link-frames.js'
import type { DroppedBox } from './link-seal.js'
import type { LinkFrame, SealedBox } from './pb/transport.js'
import type { SnapshotSealing } from './snapshot-sender.js'
import type { LinkBudget } from './messages.js'
import type { GroupFrame, Network, NetworkHandler, SnapshotOffer } from './types.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { SnapshotChunk } from '../../storage/types.js'
import type { Connection, Logger, PeerId } from '@libp2p/interface'

const MEMBER_TAG = 'raftmesh-member'
// Higher than the tags of the DHT and others, so that libp2p closes connections to members last when it has too many. Not a keep-alive tag,
// because links redial by themselves.
const MEMBER_TAG_VALUE = 100

/** Implements {@link Network} over libp2p, with one {@link Link} to each peer that all groups share. */
export class LinkManager implements Network, NamespaceService, AsyncDisposable {
  /** Encryption keys of the groups. A group must be added before the engine opens it. */
  readonly keyRings = new GroupKeyRings()
  readonly #clock: Clock
  readonly #log: Logger
  readonly #self: string
  readonly #links = new Map<string, Link>()
  readonly #counters = linkCounters()
  readonly #limit: LogLimit
  readonly #host: LinkHost
  readonly #lanesToFlush = new Set<OutLane>()
  readonly #inbound: InboundStreams
  /** Namespaces with a protocol name of their own. */
  readonly #advertised = new Set<string>()
  readonly #closing = new AbortController()
  #handler: NetworkHandler | undefined
  #flushTimer: Timer | undefined
  #tickTimer: Timer | undefined
  #lastTick = 0
  #started = false
  #wantedPeers: ReadonlySet<string> = new Set()

  constructor (private readonly components: LinkComponents, private readonly options: LinkOptions = {}) {
    const clock = this.#clock = options.clock ?? systemClock
    const livenessMs = options.livenessMs ?? 500
    const deadMs = options.deadMs ?? 4 * livenessMs
    this.#log = components.logger.forComponent('raft:link')
    this.#limit = new LogLimit(clock)
    this.#self = components.peerId.toString()
    const random = options.randomBytes ?? randomBytes
    const salt = (): Uint8Array => random(SALT_BYTES)
    this.#host = {
      clock,
      scheduler: options.scheduler,
      random: options.random ?? Math.random,
      timings: {
        livenessMs,
        deadMs,
        dialTimeoutMs: options.dialTimeoutMs ?? 10_000,
        redialMinMs: options.redialMinMs ?? 50,
        redialMaxMs: options.redialMaxMs ?? 5_000
      },
      counters: this.#counters,
      maxFrameBytes: options.maxFrameBytes ?? DEFAULT_MAX_FRAME_BYTES,
      maxControlQueueBytes: options.maxControlQueueBytes ?? 4 * 1024 * 1024,
      maxLogQueueBytes: options.maxLogQueueBytes ?? 64 * 1024 * 1024,
      runOnLimitedConnection: options.runOnLimitedConnection ?? false,
      self: this.#self,
      groups: this.keyRings,
      salt,
      connections: peer => this.#connections(peer),
      dial: async (peer, signal) => this.components.connectionManager.openConnection(peer, { signal }),
      checkSilent: options.checkSilent,
      schedule: lane => { this.#schedule(lane) },
      onReply: (link, lane, frame) => { this.#onReply(link, lane, frame) },
      onUp: peer => {
        this.#log('link to %s is up', peer)
        this.#handler?.onPeerUp(peer)
      },
      onDown: (peer, reason) => {
        this.#log('link to %s is down: %s', peer, reason)
        this.#handler?.onPeerDown(peer)
      },
      onIdle: link => { this.#drop(link) },
      warn: (key, text) => { this.#warn(key, text) }
    }
    this.#inbound = new InboundStreams({
      clock,
      counters: this.#counters,
      maxFrameBytes: this.#host.maxFrameBytes,
      partial: options.partial,
      maxSnapshotStreams: options.maxSnapshotStreams ?? 4,
      self: this.#self,
      groups: this.keyRings,
      salt,
      link: peer => this.#link(peer),
      existingLink: peer => this.#links.get(peer),
      onFrame: (frame, peer, seal) => { this.#onFrame(frame, peer, seal) },
      snapshots: {
        offered: async offer => this.#handler?.onSnapshotOffer(offer),
        received: async offer => {
          await this.#handler?.onSnapshotReceived(offer)
          this.#counters.snapshotsIn++
        },
        failed: (peer, err) => { this.#warn(`snapshot ${peer}`, `receiving a snapshot from ${peer} failed: ${err.message}`) }
      },
      warn: this.#host.warn
    })
  }

  setHandler (handler: NetworkHandler): void {
    this.#handler = handler
  }

  /** Registers the protocol. Call `setHandler` first, because peers may send frames at once. */
  async start (): Promise<void> {
    if (this.#started) return
    if (this.#handler === undefined) throw new UnavailableError('the network has no handler yet: call setHandler before start')
    this.#started = true
    this.components.events.addEventListener('connection:open', this.#onConnectionOpen)
    this.components.events.addEventListener('connection:close', this.#onConnectionClose)
    await this.#register(TRANSPORT_PROTOCOL)
    this.#lastTick = this.#clock.now()
    this.#armTick()
    for (const peer of this.#wantedPeers) this.#hold(peer)
  }

  /** Accepts lanes and snapshots of a namespace on its own protocol, too. This node still sends on the shared lanes. */
  async serveNamespace (namespace: string): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.#advertised.add(namespace)
    await this.#register(namespaceTransportProtocol(namespace), namespace)
  }

  async dropNamespace (namespace: string): Promise<void> {
    if (this.#advertised.delete(namespace)) await unhandle(this.components.registrar, namespaceTransportProtocol(namespace), this.#log)
  }

  async #register (protocol: string, namespace?: string): Promise<void> {
    await this.components.registrar.handle(protocol, (stream, connection) => { this.#inbound.onStream(stream, connection, namespace) }, {
      // The real limit is in `inbound`, which counts the streams of each peer and reports when it refuses one. libp2p counts them for each
      // connection, so its limit must be higher.
      maxInboundStreams: 4 * maxStreamsPerPeer(this.options.maxSnapshotStreams ?? 4),
      maxOutboundStreams: 64,
      runOnLimitedConnection: this.#host.runOnLimitedConnection
    })
  }

  send (frame: GroupFrame): void {
    const link = frame.to.includes('.') ? this.#links.get(peerOf(frame.to)) : undefined
    if (link === undefined) this.#counters.droppedNoLink += frame.messages.length
    else link.send(frame)
  }

  setPeers (peers: ReadonlySet<string>): void {
    const before = this.#wantedPeers
    this.#wantedPeers = new Set([...peers].filter(p => p !== this.#self))
    if (!this.#started) return
    for (const peer of before) if (!this.#wantedPeers.has(peer)) this.#release(peer)
    for (const peer of this.#wantedPeers) if (!before.has(peer)) this.#hold(peer)
  }

  /** Moves this node's lanes from a relayed connection that is probably dead. */
  leave (connection: Connection): void { this.#links.get(connection.remotePeer.toString())?.leave(connection) }

  /** Returns whether the peer is a member of one of this node's groups. */
  isMember (peer: string): boolean {
    return this.#wantedPeers.has(peer)
  }

  isUp (peer: string): boolean {
    return this.#links.get(peer)?.up === true
  }

  isTooOld (peer: string): boolean {
    const link = this.#links.get(peer)
    return link !== undefined && this.#inbound.tooOld.has(link)
  }

  downSince (peer: string): number | undefined { return this.#links.get(peer)?.downSince }

  roundTripMs (peer: string): number { return this.#links.get(peer)?.log.roundTripMs ?? 0 }

  async sendSnapshot (
    offer: SnapshotOffer, chunks: (from: number) => AsyncIterable<SnapshotChunk>, options: { signal: AbortSignal }
  ): Promise<void> {
    options.signal.throwIfAborted()
    const peer = peerOf(offer.to)
    const connection = this.#connections(peerIdFromString(peer))[0]
    if (connection === undefined) throw new UnavailableError(`not connected to ${peer}: send the snapshot again when the link is up`)
    const local = this.keyRings.localOnly(offer.clusterId)
    if (local !== undefined && isRemote(connection)) throw new UnavailableError(servesOnlyItsMachine(this.#self, local.namespace))
    using linked = new LinkedSignal([options.signal, this.#closing.signal])
    const { signal } = linked
    const stream = await connection.newStream(TRANSPORT_PROTOCOL, { signal, runOnLimitedConnection: this.#host.runOnLimitedConnection })
    const sealing = this.#snapshotSealing(peer, offer)
    await sendSnapshot(stream, offer, chunks, { signal, clock: this.#host.clock, maxFrameBytes: this.#host.maxFrameBytes, sealing })
    this.#counters.snapshotsOut++
  }

  #snapshotSealing (peer: string, { clusterId }: SnapshotOffer): SnapshotSealing | undefined {
    const group = this.keyRings.sealed(clusterId)
    if (group === undefined) return undefined
    const salt = this.#host.salt()
    const ends = { lane: 'snapshot', side: 'opener', opener: this.#self, acceptor: peer, openerSalt: salt } as const
    return { group, salt, createSeal: acceptorSalt => new LinkSeal(this.keyRings, this.#counters, peer, { ...ends, acceptorSalt }) }
  }

  flush (): void {
    if (this.#lanesToFlush.size === 0) return
    this.#flushTimer?.cancel()
    this.#flushTimer = undefined
    const lanes = [...this.#lanesToFlush]
    this.#lanesToFlush.clear()
    for (const lane of lanes) lane.flush()
  }

  flushWhileBlocked ({ pings }: { pings: boolean }): void {
    this.flush()
    if (pings) for (const link of this.#links.values()) link.pingIfIdle()
    uncorkSockets()
  }

  stats (): LinkStats {
    let up = 0
    let queuedBytes = 0
    for (const link of this.#links.values()) {
      if (link.up) up++
      queuedBytes += link.queuedBytes
    }
    return { ...this.#counters, links: this.#links.size, up, queuedBytes }
  }

  async close (): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.flush()
    this.#closing.abort(new UnavailableError('the node is closing'))
    this.#tickTimer?.cancel()
    this.components.events.removeEventListener('connection:open', this.#onConnectionOpen)
    this.components.events.removeEventListener('connection:close', this.#onConnectionClose)
    if (this.#started) await unhandle(this.components.registrar, TRANSPORT_PROTOCOL, this.#log)
    for (const namespace of this.#advertised) await this.dropNamespace(namespace)
    this.#inbound.close()
    await Promise.all([...this.#links.values()].map(async link => link.close()))
    this.#links.clear()
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  #link (peer: string): Link {
    let link = this.#links.get(peer)
    if (link === undefined) {
      link = new Link(peer, peerIdFromString(peer), this.#host)
      this.#links.set(peer, link)
    }
    return link
  }

  #hold (peer: string): void {
    try {
      const link = this.#link(peer)
      this.#tag(link.peerId, true)
      link.hold(true)
    } catch (err) {
      // A configuration may contain an invalid peer id. That must not affect the links to the other members.
      this.#warn(`peer ${peer}`, `cannot open a link to "${peer}", which may be an invalid peer id: ${asError(err).message}`)
    }
  }

  #release (peer: string): void {
    const link = this.#links.get(peer)
    if (link === undefined) return
    this.#tag(link.peerId, false)
    link.hold(false)
  }

  #drop (link: Link): void {
    if (this.#links.get(link.peer) !== link) return
    this.#links.delete(link.peer)
    void link.close()
  }

  #connections (peer: PeerId): Connection[] {
    return usableConnections(this.components.connectionManager.getConnections(peer), this.#host.runOnLimitedConnection)
  }

  #schedule (lane: OutLane): void {
    this.#lanesToFlush.add(lane)
    atEndOfTurn(this.#flushLater)
  }

  /** The engine flushes most frames itself. The others come from the timers of groups, and wait to share a send. */
  readonly #flushLater = (): void => {
    if (this.#lanesToFlush.size > 0) this.#flushTimer ??= this.#clock.setImmediate(() => { this.flush() })
  }

  #armTick (): void {
    this.#tickTimer = this.#clock.setTimer(this.#host.timings.livenessMs / 2, () => {
      const now = this.#clock.now()
      const late = now - this.#lastTick - this.#host.timings.livenessMs / 2
      this.#lastTick = now
      // If this process was stopped for a while, the peers' messages of that time are still waiting in the sockets. So
      // the peers were not silent.
      const lateMs = late > this.#host.timings.livenessMs / 2 ? late : 0
      for (const link of [...this.#links.values()]) link.tick(lateMs)
      this.#armTick()
    })
  }

  readonly #onConnectionOpen = (event: CustomEvent<Connection>): void => {
    const connection = event.detail
    if (connection.limits !== undefined && !this.#host.runOnLimitedConnection) return
    this.#links.get(connection.remotePeer.toString())?.onConnection(connection)
  }

  readonly #onConnectionClose = (event: CustomEvent<Connection>): void => {
    const link = this.#links.get(event.detail.remotePeer.toString())
    if (link === undefined) return
    if (this.#connections(link.peerId).filter(c => c !== event.detail).length === 0) link.onDisconnect()
  }

  #onFrame (frame: LinkFrame, peer: string, seal: LinkSeal | undefined): void {
    const link = this.#link(peer)
    link.heard()
    const budget = linkBudget()
    for (const batch of frame.batches) {
      const group = this.keyRings.sealed(batch.clusterId)
      if (group === undefined) this.#take(batch, peer, budget)
      else this.#dropped(peer, unsealedFrame(peer, group))
    }
    if (frame.sealed !== undefined) this.#onSealed(frame.sealed.boxes, peer, seal, budget)
    if (frame.ping !== undefined) link.peerHolds(frame.ping.holding)
  }

  #onSealed (boxes: readonly SealedBox[], peer: string, seal: LinkSeal | undefined, budget: LinkBudget): void {
    if (seal === undefined) throw new MalformedFrameError('the peer sent a sealed box, but no salt in its hello')
    for (const box of boxes) {
      const opened = seal.open(box)
      if ('frame' in opened) for (const batch of opened.frame.batches) this.#take(batch, peer, budget)
      else this.#dropped(peer, opened)
    }
  }

  /** Counts and logs a dropped box. The lane stays open, because other groups use it too. */
  #dropped (peer: string, { reason, text }: DroppedBox): void {
    if (reason !== 'unknown group') this.#counters.sealRefused++
    if (text !== undefined) this.#warn(`${reason} ${peer}`, text)
  }

  #take (batch: Batch, peer: string, budget: LinkBudget): void {
    const { from, to, messages, unknown, fingerprint } = decodeGroupMessages(batch.body, peer, this.#self, budget)
    this.#counters.messagesIn += messages.length
    this.#counters.unknownKinds += unknown
    if (messages.length > 0) this.#deliver({ clusterId: batch.clusterId.slice(), from, to, messages, fingerprint })
  }

  #deliver (frame: GroupFrame): void {
    try {
      this.#handler?.onFrame(frame)
    } catch (err) {
      // The error closes the peer's stream although this is not the peer's fault. There is no other way to report it to the caller.
      const { stack, message } = asError(err)
      this.#warn('deliver', `the engine could not process a frame, which is a bug, please report it: ${stack ?? message}`)
      throw err
    }
  }

  /**
   * Handles a frame that the peer sent on one of this node's lanes: a hello or a refusal. Ignores anything else, which
   * a newer version may send.
   */
  #onReply (link: Link, lane: OutLane, bytes: Uint8Array): void {
    const frame = decodeLinkFrame(bytes)
    const { refusal, hello } = frame
    const salt = hello === undefined ? undefined : decodeHello(frame).salt
    if (salt !== undefined) lane.onPeerSalt(salt)
    if (refusal === undefined) return
    this.#counters.refusalsIn++
    this.#warn(`refused ${link.peer}`, `${link.peer} refuses the Raft link: ${errorFromWire(refusal.code, refusal.message).message}`)
  }

  #tag (peer: PeerId, member: boolean): void {
    this.components.peerStore.merge(peer, { tags: { [MEMBER_TAG]: member ? { value: MEMBER_TAG_VALUE } : undefined } }).catch(err => {
      this.#warn(`tag ${peer.toString()}`, `cannot tag ${peer.toString()} as a member in the peer store: ${asError(err).message}`)
    })
  }

  #warn (key: string, text: string): void {
    const held = this.#limit.pass(key)
    if (held !== undefined) this.#log.error('%s%s', text, held > 0 ? ` (and ${held} more like it)` : '')
  }
}
