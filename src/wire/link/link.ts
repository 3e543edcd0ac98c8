import { Backoff } from '../../base/async/backoff.js'
import { TRANSPORT_PROTOCOL } from '../protocol-names.js'
import { OutLane } from './out-lane.js'
import { asError } from '../../errors.js'
import { servesOnlyItsMachine } from '../stream/errors.js'
import type { FramedStream } from '../stream/framed-stream.js'
import type { GroupKeyRings } from './group-key-rings.js'
import type { Lane } from './link-frames.js'
import type { LinkCounters } from './link-stats.js'
import type { LinkOptions } from './link-options.js'
import type { GroupFrame } from './types.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { Connection, PeerId } from '@libp2p/interface'

export interface LinkTimings {
  readonly livenessMs: number
  readonly deadMs: number
  readonly dialTimeoutMs: number
  readonly redialMinMs: number
  readonly redialMaxMs: number
}

/** The part of the link manager that a {@link Link} uses. */
export interface LinkHost {
  readonly clock: Clock
  readonly scheduler?: Pick<Scheduler, 'serving'> | undefined
  readonly random: () => number
  readonly timings: LinkTimings
  readonly counters: LinkCounters
  readonly maxFrameBytes: number
  readonly maxControlQueueBytes: number
  readonly maxLogQueueBytes: number
  readonly runOnLimitedConnection: boolean
  /** This node's peer id. */
  readonly self: string
  readonly groups: GroupKeyRings
  /** Returns a new random salt for a stream. */
  readonly salt: () => Uint8Array
  /** Returns the open connections to the peer that lanes may use, the best first. */
  connections: (peer: PeerId) => Connection[]
  dial: (peer: PeerId, signal: AbortSignal) => Promise<Connection>
  readonly checkSilent?: LinkOptions['checkSilent']
  /** Flushes this lane at the end of the turn. */
  schedule: (lane: OutLane) => void
  /** Handles a frame that the peer sent on one of this node's lanes. */
  onReply: (link: Link, lane: OutLane, frame: Uint8Array) => void
  onUp: (peer: string) => void
  onDown: (peer: string, reason: string) => void
  /** Called when neither side needs the link any more. */
  onIdle: (link: Link) => void
  /** Logs a warning, but not too often for each `key`. */
  warn: (key: string, text: string) => void
}

// A lane that lived shorter than this did not work. It is opened again after a back-off, not at once.
const STABLE_MS = 1_000

const laneKey = (lane: Lane, namespace = ''): string => lane + namespace

/**
 * The link to one peer: this node's two outgoing lanes, the peer's lanes to this node, and whether the peer is up.
 *
 * Each side opens its own lanes, on any connection. So two nodes that dial each other at the same moment need not agree on one connection.
 *
 * A node **holds** a link if the peer is a member of one of its groups. A link that this node does not hold stays open as long as the peer
 * holds it. This is needed for a new learner, which knows no member yet but must be able to answer its leader.
 */
export class Link {
  readonly control: OutLane
  readonly log: OutLane
  /** The peer's lanes, by {@link laneKey}. */
  readonly #inbound = new Map<string, { framed: FramedStream, connection: Connection }>()
  /** Connections that are probably dead. */
  readonly #suspects = new WeakSet<Connection>()
  readonly #backoff: Backoff
  #held = false
  #closed = false
  #isUp = false
  /** Time of day at which the peer was last heard before the link went down, or at which the link was made. */
  #lostAt: number
  /** When the peer last sent something. Undefined after it was declared down. */
  #heardAt: number | undefined
  /** When the last lane was opened. The peer's silence is measured from this or `heardAt`, whichever is later. */
  #attachedAt = 0
  #attempt: AbortController | undefined
  /** Set while this node is dialling. Called if a connection from the peer arrives first. */
  #onConnectionArrived: ((connection: Connection) => void) | undefined
  #retry: Timer | undefined
  /** Whether the connections to the silent peer are being checked. */
  #isChecking = false

  constructor (readonly peer: string, readonly peerId: PeerId, private readonly host: LinkHost) {
    this.#backoff = new Backoff({ minMs: host.timings.redialMinMs, maxMs: host.timings.redialMaxMs }, host.random)
    this.#lostAt = host.clock.wall()
    this.control = this.#createLane('control', host.maxControlQueueBytes)
    this.log = this.#createLane('log', host.maxLogQueueBytes)
  }

  get up (): boolean { return this.#isUp }
  get downSince (): number | undefined { return this.#isUp ? undefined : this.#lostAt }
  get queuedBytes (): number { return this.control.queuedBytes + this.log.queuedBytes }

  /** Holds the link, and dials until it is open. Or releases it, and closes it unless the peer holds it. */
  hold (held: boolean): void {
    this.#held = held
    if (held) this.#connect()
    else if (this.#inbound.size === 0) this.host.onIdle(this)
  }

  send (frame: GroupFrame): void {
    for (const message of frame.messages) {
      const lane = message.type === 'append' ? this.log : this.control
      if (!lane.attached && this.#attempt === undefined) {
        this.host.counters.droppedNoLink++
        continue
      }
      const pushed = lane.push(frame.clusterId, frame.from, frame.to, message, frame.fingerprint)
      if (pushed === 'queued') {
        this.host.counters.messagesOut++
        this.host.schedule(lane)
      } else if (pushed === 'full') {
        this.host.counters.droppedFull++
        this.host.warn(`full ${this.peer}`, `the ${lane.lane} queue to ${this.peer} is full (${lane.queuedBytes} bytes): dropping messages`)
      } else if (pushed === 'remote') {
        const why = servesOnlyItsMachine(this.host.self, this.host.groups.hosted(frame.clusterId)?.namespace ?? '')
        this.host.warn(`remote ${this.peer}`, `dropped messages to ${this.peer}: ${why}`)
      } else {
        this.host.warn(`unsealable ${this.peer}`,
          `${this.peer} runs a version without encryption: dropping messages of encrypted namespaces, upgrade that node`)
      }
    }
  }

  /** Uses a lane that the peer opened, for one namespace or for all. It replaces the peer's previous lane of the same kind and protocol. */
  accept (lane: Lane, framed: FramedStream, connection: Connection, namespace?: string): void {
    const key = laneKey(lane, namespace)
    const last = this.#inbound.get(key)
    this.#inbound.set(key, { framed, connection })
    if (last !== undefined) {
      last.framed.abort(new Error(`replaced by a new ${lane} lane`))
      // The peer has moved its lane to another connection. Most likely, the old connection is dead and only this node has not
      // noticed, so move this node's lanes too. Do so only in this case. Otherwise, two nodes that dialled each other would move
      // their lanes back and forth forever.
      if (last.connection !== connection) this.#follow(last.connection, connection)
    }
    this.heard()
    this.#connect()
  }

  /** Called when a lane of the peer has closed. */
  onInboundClosed (lane: Lane, framed: FramedStream, namespace?: string): void {
    const key = laneKey(lane, namespace)
    if (this.#inbound.get(key)?.framed !== framed) return
    this.#inbound.delete(key)
    if (!this.#held && this.#inbound.size === 0) this.host.onIdle(this)
  }

  /** Notes that the peer has sent something. */
  heard (): void {
    this.#heardAt = this.host.clock.now()
    if (!this.#isUp) this.#comeUpIfReady()
  }

  /** Called when the peer has said whether it holds the link. */
  peerHolds (holding: boolean): void {
    if (!holding && !this.#held) this.host.onIdle(this)
  }

  /** Uses a new connection to the peer at once, no matter which side dialled. */
  onConnection (connection: Connection): void {
    if (this.#closed || (this.#complete && !this.#isRelayed)) return
    this.#backoff.reset()
    this.#retry?.cancel()
    this.#retry = undefined
    if (this.#onConnectionArrived !== undefined) this.#onConnectionArrived(connection)
    else if (this.#held || this.#inbound.size > 0) this.#connect()
  }

  /**
   * Moves this node's lanes from a relayed connection that is probably dead. The link cannot notice that by itself while it hears the
   * peer on another connection.
   */
  leave (connection: Connection): void {
    this.#suspects.add(connection)
    // Silence shows on the connection of the peer's lanes. And lanes move to a direct connection by themselves, without a gap.
    if (this.#inbound.get('control')?.connection === connection || this.#canBeDirect) return
    const lanes = [this.control, this.log].filter(lane => lane.connection === connection)
    for (const lane of lanes) lane.detach(new Error('its relay is silent'))
    if (lanes.length > 0) this.#connect()
  }

  /** Called when the last connection to the peer has closed. */
  onDisconnect (): void {
    if (this.#closed) return
    const gone = new Error('the connection closed')
    this.control.detach(gone)
    this.log.detach(gone)
    this.#down('the connection closed')
    if (this.#held) this.#connect()
  }

  pingIfIdle (): void { this.control.pingIfIdle(this.host.timings.livenessMs, this.#held) }

  /**
   * Sends a ping if needed, and checks whether the peer is silent. `lateMs`: how long this process was stopped. Silence in
   * that time does not count.
   */
  tick (lateMs: number): void {
    const { clock, timings, counters } = this.host
    const now = clock.now()
    if (lateMs > 0) {
      // The peer may have been heard after the stop, but before this tick. A time in the future would hide its next silence.
      if (this.#heardAt !== undefined) this.#heardAt = Math.min(this.#heardAt + lateMs, now)
      this.#attachedAt = Math.min(this.#attachedAt + lateMs, now)
    }
    this.pingIfIdle()
    if (this.#isUp && now - (this.#heardAt ?? 0) > timings.deadMs) {
      counters.silences++
      const heard = this.#heardAt
      this.#down(`nothing heard for ${Math.round(now - (this.#heardAt ?? 0))} ms`)
      this.#attachedAt = Math.max(this.#attachedAt, heard ?? 0)
    }
    this.#checkConnections()
  }

  async close (): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#retry?.cancel()
    this.#attempt?.abort(new Error('the link is closing'))
    this.#down('the link is closed')
    const inbound = [...this.#inbound.values()]
    this.#inbound.clear()
    await Promise.all([this.control.close(), this.log.close(), ...inbound.map(async i => i.framed.close())])
  }

  /** Has the connections to a silent peer closed in time. After a pulled cable or a partition, TCP would keep retrying for minutes. */
  #checkConnections (): void {
    const { checkSilent, counters, warn } = this.host
    if (this.#isChecking || checkSilent === undefined || !this.#isSilent()) return
    this.#isChecking = true
    // If both sides dialled, lanes may use two connections. A newer one without a lane may still work.
    const used = new Set([this.control, this.log, ...this.#inbound.values()].flatMap(({ connection }) => connection ?? []))
    // If another path leads to a relayed peer, the relay is at fault, and the link need not wait any longer.
    void checkSilent([...used], this.#isSilent, this.#isRelayed).then(hasClosed => {
      this.#isChecking = false
      if (!hasClosed) return
      counters.abandoned++
      warn(`abandon ${this.peer}`, `${this.peer} stays silent: closed the connection, and dialling again`)
    })
  }

  readonly #isSilent = (): boolean => !this.#closed && !this.#isUp && this.control.attached &&
    this.host.clock.now() - Math.max(this.#attachedAt, this.#heardAt ?? 0) > this.host.timings.deadMs

  #createLane (lane: Lane, maxQueueBytes: number): OutLane {
    const out: OutLane = new OutLane(lane, {
      clock: this.host.clock,
      // Heartbeats and votes wait for no turn.
      scheduler: lane === 'log' ? this.host.scheduler : undefined,
      counters: this.host.counters,
      maxQueueBytes,
      maxFrameBytes: this.host.maxFrameBytes,
      self: this.host.self,
      peer: this.peer,
      groups: this.host.groups,
      salt: this.host.salt,
      onFrame: frame => { this.host.onReply(this, out, frame) },
      onUnencodable: (error, messages) => {
        this.host.counters.unencodable += messages
        this.host.warn(`encode ${this.peer}`,
          `cannot encode ${messages} messages to ${this.peer}, which is a bug, please report it: ${error.stack ?? error.message}`)
      },
      onClose: livedMs => { this.#onLaneLost(livedMs) }
    })
    return out
  }

  get #complete (): boolean { return this.control.attached && this.log.attached }

  get #isRelayed (): boolean { return this.control.connection?.direct === false || this.log.connection?.direct === false }

  get #canBeDirect (): boolean { return this.#isRelayed && this.host.connections(this.peerId).at(0)?.direct === true }

  /** Returns the lanes that are closed, or that run through a relay although there is a direct connection. */
  #lanesToOpen (): OutLane[] {
    const canBeDirect = this.#canBeDirect
    return [this.control, this.log].filter(lane => !lane.attached || (canBeDirect && lane.connection?.direct === false))
  }

  /** Declares the peer up if both outgoing lanes are open and the peer has sent something. */
  #comeUpIfReady (): void {
    if (this.#closed || this.#isUp || this.#heardAt === undefined || !this.#complete) return
    this.#isUp = true
    this.#backoff.reset()
    this.host.onUp(this.peer)
  }

  #down (reason: string): void {
    const { clock } = this.host
    if (this.#isUp) this.#lostAt = Math.round(clock.wall() - clock.now() + (this.#heardAt ?? clock.now()))
    this.#heardAt = undefined
    if (!this.#isUp) return
    this.#isUp = false
    this.host.onDown(this.peer, reason)
  }

  #follow (left: Connection, connection: Connection): void {
    // A peer moves to a new relayed connection only if it has lost the other one. Requests and snapshots must not choose that any more.
    if (!connection.direct && connection.timeline.open > left.timeline.open) left.abort(new Error('the peer has left this connection'))
    // Between a relay and a direct path, this node makes the same choice as the peer by itself.
    else if (left.direct !== connection.direct) return
    const moved = new Error('moving to the connection that the peer uses')
    for (const lane of [this.control, this.log]) {
      if (lane.attached && lane.connection !== connection) lane.detach(moved)
    }
  }

  #onLaneLost (livedMs: number): void {
    this.host.counters.lanesLost++
    if (this.#closed) return
    if (this.host.connections(this.peerId).length === 0) this.#down('the connection closed')
    if (livedMs < STABLE_MS) this.#retryLater()
    else this.#connect()
  }

  #retryLater (): void {
    if (this.#closed || this.#retry !== undefined || this.#attempt !== undefined) return
    if (!this.#held && this.#inbound.size === 0) return
    this.#retry = this.host.clock.setTimer(this.#backoff.next(), () => {
      this.#retry = undefined
      this.#connect()
    })
  }

  /** Opens the missing lanes, and dials if there is no connection. Makes one attempt at a time. */
  #connect (): void {
    if (this.#closed || this.#attempt !== undefined || this.#retry !== undefined || this.#lanesToOpen().length === 0) return
    const attempt = this.#attempt = new AbortController()
    const limit = this.host.clock.setTimer(this.host.timings.dialTimeoutMs, () => {
      attempt.abort(new Error(`no link to ${this.peer} within ${this.host.timings.dialTimeoutMs} ms`))
    })
    void this.#openLanes(attempt.signal)
      .catch(err => {
        if (this.#closed) return
        this.host.counters.dialFailures++
        this.host.warn(`connect ${this.peer}`, `cannot open a link to ${this.peer}, will try again: ${asError(err).message}`)
        for (const lane of [this.control, this.log]) if (!lane.attached) lane.drop()
        if (!this.#complete) this.#down('its lanes cannot be opened')
      })
      .finally(() => {
        limit.cancel()
        this.#attempt = undefined
        if (this.#lanesToOpen().length > 0) this.#retryLater()
      })
  }

  async #openLanes (signal: AbortSignal): Promise<void> {
    const open = this.host.connections(this.peerId)
    const theirs = this.#inbound.get('control')?.connection
    const shared = open.find(c => c === theirs && c.direct === open[0].direct && !this.#suspects.has(c))
    const connection = shared ?? open[0] ?? await this.#dial(signal)
    const opened = await Promise.allSettled(this.#lanesToOpen().map(async lane => {
      const stream = await connection.newStream(TRANSPORT_PROTOCOL, { signal, runOnLimitedConnection: this.host.runOnLimitedConnection })
      if (this.#closed) {
        stream.abort(new Error('the link is closed'))
        return
      }
      lane.attach(stream, connection)
      // Set this for each lane, not after both are open. Otherwise, a tick in between would count a silence from
      // before the peer had a lane.
      this.#attachedAt = this.host.clock.now()
      this.host.counters.lanesOpened++
    }))
    const failed = opened.find(o => o.status === 'rejected')
    if (failed !== undefined) throw failed.reason
    this.#comeUpIfReady()
  }

  /** Dials the peer. If a connection from the peer arrives first, uses that one, because the known address may be outdated. */
  async #dial (signal: AbortSignal): Promise<Connection> {
    if (!this.#held) throw new Error('there is no connection, and this node does not need one')
    this.host.counters.dials++
    const arrived = new Promise<Connection>(resolve => { this.#onConnectionArrived = resolve })
    try {
      return await Promise.race([arrived, this.host.dial(this.peerId, signal)])
    } finally {
      this.#onConnectionArrived = undefined
    }
  }
}
