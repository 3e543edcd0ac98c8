import { byteStream } from '@libp2p/utils'
import { backoffMs } from '../base/async/backoff.js'
import { limited, pause } from '../base/async/signals.js'
import { asError, ClosedError } from '../errors.js'
import { bytesReceived } from './libp2p/signs-of-life.js'
import { COMMAND_PROTOCOL, unhandle } from '../wire/index.js'
import { PATIENCE } from './peers/connection-monitor.js'
import { recordOf } from './peers/connection-record.js'
import { servesProgram } from './peers/program-streams.js'
import type { ConnectionMonitor } from './peers/connection-monitor.js'
import type { RaftComponents } from './peers/raft-components.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { Connection, Logger, PeerId, Stream } from '@libp2p/interface'

/** A node opens a stream of this protocol to ask whether it may close the connection. The response is one byte: 1 for yes, 0 for no. */
export const RELEASE_PROTOCOL = '/raft/release/1.0.0'
/** Streams that are no sign of use. That of commands stays open without requests. */
const IDLE_PROTOCOLS = new Set([COMMAND_PROTOCOL, RELEASE_PROTOCOL, '/ipfs/ping/1.0.0'])
/** Time between two looks at all connections, in ms. */
const LOOK_MS = 10_000
/** Time without use after which a connection is idle, in ms. */
const IDLE_MS = 15_000
/** Each namespace of the node adds this much to that time, in ms, because a new connection begins with a report of all of them. */
const IDLE_MS_PER_NAMESPACE = 500
/** Pauses between the questions to a peer that needs the connection. */
const ASK_AGAIN = { minMs: 30_000, maxMs: 10 * 60_000 }
const ANSWER_MS = 5_000
/** Time between two checks whether new streams have agreed on their protocols, in ms. */
const NEGOTIATION_MS = 50

export interface IdleConnectionsInit {
  readonly components: Pick<RaftComponents, 'connectionManager' | 'registrar'>
  /** Returns whether a part of this node needs to stay connected to a peer. */
  readonly isNeeded: (peer: PeerId) => boolean
  /** Returns a number that changes with each request to a peer. NaN while a response is outstanding. */
  readonly requestsTo: (peer: string) => number
  /** Returns the number of namespaces on this node. */
  readonly namespaces: () => number
  readonly monitor: ConnectionMonitor
  readonly clock: Clock
  readonly log: Logger
}

interface Use {
  usedAt: number
  requests: number
  refusals: number
  askAt: number
  /** The time until which a close of the connection is expected. */
  releasedUntil: number
  /** Whether the program has dialled the peer, or a part of the node that acts for it. */
  isKept: boolean
}

/**
 * Closes the connections that this node has opened for a query, once neither end needs them. Otherwise each node would end up connected to
 * all others. Both ends share a connection, so the other one is asked first. A peer that does not know the question keeps it.
 */
export class IdleConnections {
  readonly #uses = new WeakMap<Connection, Use>()
  readonly #stopping = new AbortController()
  #timer: Timer | undefined
  #restore: (() => void) | undefined

  constructor (private readonly init: IdleConnectionsInit) {}

  async start (): Promise<void> {
    const { connectionManager, registrar } = this.init.components
    // raftmesh dials through the transports. So only the program, bootstrap addresses and relays get their connections from this method.
    const { openConnection } = connectionManager
    connectionManager.openConnection = async (...args) => this.keep(await openConnection.apply(connectionManager, args))
    this.#restore = () => { connectionManager.openConnection = openConnection }
    await registrar.handle(RELEASE_PROTOCOL, async (stream, connection) => { await this.#answer(stream, connection) })
    this.#lookLater()
  }

  async stop (): Promise<void> {
    this.#stopping.abort(new ClosedError('The node is stopping'))
    this.#timer?.cancel()
    this.#restore?.()
    await unhandle(this.init.components.registrar, RELEASE_PROTOCOL, this.init.log)
  }

  /** Never closes this connection, and returns it. */
  keep (connection: Connection): Connection {
    this.#useOf(connection).isKept = true
    return connection
  }

  readonly onUse = (connection: Connection): void => { this.#useOf(connection).usedAt = this.init.clock.now() }

  /** Returns whether both ends have just agreed to close a connection. */
  isReleased (connection: Connection): boolean { return this.init.clock.now() < this.#useOf(connection).releasedUntil }

  /**
   * Probes the connections to a peer that have long been silent, and ends those that do not answer. They may have died while this process
   * was frozen or idle, and a write that is sent into them has an unknown outcome. Returns undefined if there is nothing to wait for.
   */
  checkSilent (peer: PeerId): Promise<unknown> | undefined {
    const { clock, monitor, components: { connectionManager } } = this.init
    let checks: Array<Promise<boolean>> | undefined
    for (const connection of connectionManager.getConnections(peer)) {
      if (clock.wall() - recordOf(connection, clock).heardAfter < PATIENCE.request.quietMs) continue
      // The program's own streams must survive a peer that is only slow.
      if (bytesReceived(connection) === undefined || servesProgram(connection, clock)) continue
      checks = [...checks ?? [], monitor.check([connection], { kind: 'request' })]
    }
    return checks && Promise.all(checks)
  }

  #useOf (connection: Connection): Use {
    let use = this.#uses.get(connection)
    if (use !== undefined) return use
    use = { usedAt: this.init.clock.now(), requests: 0, refusals: 0, askAt: 0, releasedUntil: 0, isKept: false }
    this.#uses.set(connection, use)
    return use
  }

  #lookLater (): void {
    this.#timer = this.init.clock.setTimer(LOOK_MS, () => {
      for (const connection of this.init.components.connectionManager.getConnections()) this.#look(connection)
      this.#lookLater()
    })
  }

  #look (connection: Connection): void {
    const use = this.#useOf(connection)
    const { clock, monitor } = this.init
    const isQuiet = monitor.isQuiet(connection, 'idle', LOOK_MS)
    if (connection.status !== 'open' || use.isKept) return
    // Links and the program's streams have their own limits.
    const holds = (): boolean => !use.isKept && !hasOwnStream(connection) && !servesProgram(connection, clock)
    if (isQuiet) void monitor.check([connection], { kind: 'idle', holds })
    this.#noteUse(connection, use)
    if (connection.direction !== 'outbound' || clock.now() < use.askAt || !this.#isIdle(connection)) return
    use.askAt = clock.now() + backoffMs(use.refusals++, ASK_AGAIN)
    this.#release(connection, use).catch((error: unknown) => {
      if (asError(error).name === 'UnsupportedProtocolError') use.askAt = Infinity
      else this.init.log('could not close the idle connection to %p: %s', connection.remotePeer, asError(error).message)
    })
  }

  #noteUse (connection: Connection, use: Use): void {
    const requests = this.init.requestsTo(connection.remotePeer.toString())
    if (requests !== use.requests || hasOwnStream(connection)) this.onUse(connection)
    use.requests = requests
  }

  #isIdle (connection: Connection): boolean {
    const { clock, namespaces, isNeeded } = this.init
    const use = this.#useOf(connection)
    this.#noteUse(connection, use)
    if (use.isKept || servesProgram(connection, clock)) return false
    return clock.now() - use.usedAt >= IDLE_MS + namespaces() * IDLE_MS_PER_NAMESPACE && !isNeeded(connection.remotePeer)
  }

  async #release (connection: Connection, use: Use): Promise<void> {
    const { clock } = this.init
    const isAgreed = await limited(clock, ANSWER_MS, this.#stopping.signal, async signal => {
      const stream = await connection.newStream(RELEASE_PROTOCOL, { signal })
      try {
        if ((await byteStream(stream).read({ bytes: 1, signal })).get(0) !== 1) return false
      } finally {
        stream.abort(new Error('the question is over'))
      }
      // A stream that is just being opened may be the program's.
      while (connection.streams.some(({ protocol }) => protocol === '')) await pause(clock, NEGOTIATION_MS, signal)
      return true
    })
    if (!isAgreed || !this.#isIdle(connection)) return
    use.releasedUntil = clock.now() + LOOK_MS
    await connection.close()
  }

  async #answer (stream: Stream, connection: Connection): Promise<void> {
    const { clock } = this.init
    const isIdle = this.#isIdle(connection)
    if (isIdle) this.#useOf(connection).releasedUntil = clock.now() + LOOK_MS
    stream.send(Uint8Array.of(Number(isIdle)))
    await limited(clock, ANSWER_MS, this.#stopping.signal, async signal => { await stream.close({ signal }) })
  }
}

/** Streams whose protocol is not agreed yet have an empty one. */
const hasOwnStream = ({ streams }: Connection): boolean => streams.some(({ protocol }) => protocol !== '' && !IDLE_PROTOCOLS.has(protocol))
