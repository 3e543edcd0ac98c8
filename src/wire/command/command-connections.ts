import { randomBytes } from 'node:crypto'
import { raceSignal } from 'race-signal'
import { peerIdFromString } from '@libp2p/peer-id'
import { systemClock } from '../../base/async/clock.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { ClosedError, UnknownNamespaceError, asError } from '../../errors.js'
import { CommandConnection } from './command-connection.js'
import { COMMAND_PROTOCOL } from '../protocol-names.js'
import { DEFAULT_MAX_FRAME_BYTES } from '../stream/frames.js'
import { LogLimit } from '../stream/log-limit.js'
import { SALT_BYTES } from '../stream/stream-seal.js'
import { isRemote } from '../../mesh/libp2p/this-machine.js'
import { servesOnlyItsMachine, UnreachableError } from '../stream/errors.js'
import type { Clock } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { ComponentLogger, Connection, Logger, PeerId, Stream } from '@libp2p/interface'
import type { CommandConnectionInit } from './command-connection.js'
import type { Dialer } from '../stream/dialer.js'

/** Time between two checks whether a stream that was left is idle, in ms. */
const IDLE_CHECK_MS = 500

/** Options of the command service, for its client and its server. */
export interface CommandOptions {
  clock?: Clock
  /** Gives turns to bursts of requests, and to backlogs of frames. Without it, they are handled at once. */
  scheduler?: Pick<Scheduler, 'serving'>
  /** Maximum size of a frame in either direction. Must be the same on all nodes. Default 8 MiB. */
  maxFrameBytes?: number
  /** Maximum number of requests in flight to one peer, and from one peer. Default 8,192. */
  maxInflight?: number
  /** Maximum size of the requests in flight to one peer, and from one peer. Default 64 MiB. */
  maxInflightBytes?: number
  /** Time limit for dialling a peer and opening the stream. Default 10,000 ms. */
  dialTimeoutMs?: number
  /** Also use relayed connections, which are limited in time and bytes. Default false. */
  runOnLimitedConnection?: boolean
  /** Returns whether a namespace serves only this machine. Its requests are not sent to other ones. Default: none does. */
  isLocalOnly?: ((namespace: string) => boolean) | undefined
  /** Generates the salts of streams. Default: `randomBytes` of node:crypto. */
  randomBytes?: (length: number) => Uint8Array
}

interface ConnectionComponents {
  readonly connectionManager: Pick<Dialer, 'openStream'> & Partial<Pick<Dialer, 'getConnections'>>
  readonly peerId: PeerId
  readonly logger: ComponentLogger
}

/**
 * Keeps one command stream to each peer, which all namespaces and callers share. It is opened when it is first needed, and
 * again after it has failed. Renewals and probes pass its large data on a second stream, the `Bypass`.
 */
export class CommandConnections implements AsyncDisposable {
  readonly #opening = new Map<string, Promise<CommandConnection>>()
  readonly #open = new Map<string, CommandConnection>()
  readonly #streams = new WeakMap<CommandConnection, Stream>()
  /** Streams that take no new requests, and wait for their last responses. */
  readonly #leaving = new Set<CommandConnection>()
  readonly #closing = new AbortController()
  readonly #clock: Clock
  readonly #log: Logger
  readonly #limit: LogLimit
  #droppedResponses = 0

  constructor (private readonly components: ConnectionComponents, private readonly options: CommandOptions = {}) {
    this.#clock = options.clock ?? systemClock
    this.#log = components.logger.forComponent('raft:commands')
    this.#limit = new LogLimit(this.#clock)
  }

  /** Returns the open connection to a peer, or undefined if there is none. {@link get} opens one. */
  opened (peer: string): CommandConnection | undefined {
    const connection = this.#open.get(peer)
    return connection?.open === true ? connection : undefined
  }

  /**
   * Returns the connection to a peer, and opens one if there is none. Rejects with UnavailableError if the peer cannot be dialled
   * or has no command service.
   */
  async get (peer: string, { signal }: { signal?: AbortSignal } = {}): Promise<CommandConnection> {
    signal?.throwIfAborted()
    const connection = this.opened(peer)
    if (connection !== undefined) return connection
    let opening = this.#opening.get(peer)
    if (opening === undefined) {
      opening = this.#connect(peer).finally(() => { this.#opening.delete(peer) })
      this.#opening.set(peer, opening)
    }
    return await raceSignal(opening, signal)
  }

  /** Sends no new requests over the stream on this libp2p connection, and closes the stream after its last response. */
  leave ({ remotePeer, streams }: Pick<Connection, 'remotePeer' | 'streams'>): void {
    const connection = this.#open.get(remotePeer.toString())
    if (connection === undefined || !streams.some(stream => stream === this.#streams.get(connection))) return
    this.#open.delete(connection.peer)
    this.#leaving.add(connection)
    this.#closeWhenIdle(connection)
  }

  #closeWhenIdle (connection: CommandConnection): void {
    this.#clock.setTimer(IDLE_CHECK_MS, () => {
      if (connection.inflight > 0) this.#closeWhenIdle(connection)
      else if (connection.open) connection.close().catch((error: unknown) => { connection.abort(asError(error)) })
    })
  }

  /** Number of responses that were dropped because they were not sealed with the right key. */
  get dropped (): number { return this.#droppedResponses }

  async close (): Promise<void> {
    this.#closing.abort(new ClosedError('the command connections are closed'))
    await Promise.all([...this.#open.values(), ...this.#leaving].map(async connection => { await connection.close() }))
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #connect (peer: string): Promise<CommandConnection> {
    try {
      using limit = this.#openingLimit()
      const { connectionManager } = this.components
      const stream = await connectionManager.openStream(peerIdFromString(peer), COMMAND_PROTOCOL, this.#streamOptions(limit))
      const connection: CommandConnection = this.#createConnection(stream, peer, {
        refuse: this.#refusalsOn(peer, stream),
        openBypass: async () => await this.#openBypass(peer, stream),
        onClose: () => {
          this.#leaving.delete(connection)
          if (this.#open.get(peer) === connection) this.#open.delete(peer)
        }
      })
      this.#open.set(peer, connection)
      this.#streams.set(connection, stream)
      if (this.#closing.signal.aborted) {
        await connection.close()
        throw asError(this.#closing.signal.reason)
      }
      return connection
    } catch (err) {
      if (err instanceof ClosedError) throw err
      throw new UnreachableError(`cannot open a command stream to ${peer}: ${asError(err).message}`, { cause: err })
    }
  }

  /** For a namespace that serves only this machine, a peer elsewhere counts as one that does not host it. */
  #refusalsOn (peer: string, stream: Stream): CommandConnectionInit['refuse'] {
    const { isLocalOnly } = this.options
    if (isLocalOnly === undefined) return undefined
    const via = this.#connectionOf(peer, stream)
    if (via !== undefined && !isRemote(via)) return undefined
    const self = this.components.peerId.toString()
    return namespace => isLocalOnly(namespace) ? new UnknownNamespaceError(servesOnlyItsMachine(self, namespace)) : undefined
  }

  #connectionOf (peer: string, stream: Stream): Connection | undefined {
    return this.components.connectionManager.getConnections?.(peerIdFromString(peer)).find(({ streams }) => streams.includes(stream))
  }

  /** Opens a stream on the libp2p connection of `first`, so that both end together. */
  async #openBypass (peer: string, first: Stream): Promise<CommandConnection> {
    const via = this.#connectionOf(peer, first)
    if (via === undefined) throw new ClosedError(`the connection to ${peer} was lost`)
    using limit = this.#openingLimit()
    const stream = await via.newStream(COMMAND_PROTOCOL, this.#streamOptions(limit))
    // A peer with too many streams resets this one only now.
    const { promise: accepted, resolve, reject } = Promise.withResolvers<void>()
    const onClose = (): void => { reject(new ClosedError(`${peer} has refused a second command stream`)) }
    const connection = this.#createConnection(stream, peer, { onAccepted: resolve, onClose })
    try {
      await raceSignal(accepted, limit.signal)
      return connection
    } catch (err) {
      connection.abort(asError(err))
      throw err
    }
  }

  // Does not use a caller's signal, because other callers may be waiting for the same stream.
  #openingLimit (): LinkedSignal {
    const limit = new LinkedSignal([this.#closing.signal])
    const dialTimeoutMs = this.options.dialTimeoutMs ?? 10_000
    limit.limit(this.#clock, dialTimeoutMs, () => new Error(`not connected within ${dialTimeoutMs} ms`))
    return limit
  }

  #streamOptions ({ signal }: LinkedSignal): { signal: AbortSignal, runOnLimitedConnection: boolean } {
    signal.throwIfAborted()
    return { signal, runOnLimitedConnection: this.options.runOnLimitedConnection ?? false }
  }

  #createConnection (
    stream: Stream, peer: string, hooks: Pick<CommandConnectionInit, 'openBypass' | 'refuse' | 'onAccepted' | 'onClose'>
  ): CommandConnection {
    return new CommandConnection(stream, peer, {
      maxFrameBytes: this.options.maxFrameBytes ?? DEFAULT_MAX_FRAME_BYTES,
      maxInflight: this.options.maxInflight ?? 8_192,
      maxInflightBytes: this.options.maxInflightBytes ?? 64 * 1024 * 1024,
      scheduler: this.options.scheduler,
      self: this.components.peerId.toString(),
      salt: (this.options.randomBytes ?? randomBytes)(SALT_BYTES),
      onDropped: (reason, text) => {
        this.#droppedResponses++
        const held = this.#limit.pass(`${reason} ${peer}`)
        if (held !== undefined) this.#log.error('%s (and %d more like it)', text, held)
      },
      ...hooks
    })
  }
}
