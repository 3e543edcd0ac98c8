import { randomBytes } from 'node:crypto'
import { systemClock } from '../../base/async/clock.js'
import { BusyError, ClosedError, InvalidArgumentError, MalformedFrameError } from '../../errors.js'
import { COMMAND_PROTOCOL, namespaceProtocol } from '../protocol-names.js'
import { CommandStream } from './command-stream.js'
import { RequestsInFlight } from './requests-in-flight.js'
import { BrokenSealError } from '../stream/errors.js'
import { DEFAULT_MAX_FRAME_BYTES } from '../stream/frames.js'
import { LogLimit } from '../stream/log-limit.js'
import { SALT_BYTES } from '../stream/stream-seal.js'
import { unhandle } from '../stream/unhandle.js'
import { isRemote } from '../../mesh/libp2p/this-machine.js'
import type { NamespaceService } from '../advertised-namespaces.js'
import type { PartialFrames } from '../stream/partial-frames.js'
import type { NamespaceKeys } from './command-opener.js'
import type { CommandOptions } from './command-connections.js'
import type { RequestLimit, RequestContext } from './command-stream.js'
import type { Request, Response } from './pb/command.js'
import type { ComponentLogger, Connection, Logger, PeerId, Stream } from '@libp2p/interface'
import type { Registrar } from '@libp2p/interface-internal'

/** Handles a request and returns the response without its id. If it throws, the peer gets the error. */
export type CommandHandler = (request: Request, context: RequestContext) => Promise<Omit<Response, 'id'>>

export interface CommandServerOptions extends Omit<CommandOptions, 'dialTimeoutMs' | 'isLocalOnly'> {
  /** Maximum number of command streams that one peer may have open to this node. Default 16. */
  maxStreams?: number
  /** Encryption keys of the namespaces on this node. Default: no namespace has one. */
  keys?: NamespaceKeys
  /** Limits the memory for incomplete frames. Shared by everything on this node that reads streams of peers. */
  partial?: PartialFrames
  /** Called for each stream whose hello shows that the peer runs raftmesh, and no other client of the protocol. */
  onRaftmesh?: (connection: Connection) => void
}

/**
 * Streams and requests in progress now, and counters since the start. They help to debug raftmesh, and are not for programs.
 *
 * @hidden
 */
export interface CommandServerStats {
  readonly streams: number
  readonly inflight: number
  readonly requests: number
  /** Requests refused because the peer had too many in flight. */
  readonly busy: number
  /** Streams closed because of an invalid frame. */
  readonly malformed: number
  /** Streams refused because the peer had too many open. */
  readonly refused: number
  /** Requests and sealed boxes refused because they were not sealed with a key that this node uses for the namespace. */
  readonly sealRefused: number
  /** Streams closed because a sealed box could not be opened, or was repeated or out of order. */
  readonly sealBroken: number
}

const noKeys: NamespaceKeys = { ringOf: () => undefined, hosts: () => true }

interface PeerLoad { streams: number, readonly inflight: RequestsInFlight }

/** Serves the command protocols of a node: one for all its namespaces, and one for each advertised namespace. */
export class CommandServer implements NamespaceService, AsyncDisposable {
  readonly #log: Logger
  readonly #limit: LogLimit
  readonly #streams = new Set<CommandStream>()
  readonly #peers = new Map<string, PeerLoad>()
  /** Namespaces with a protocol name of their own. */
  readonly #advertised = new Set<string>()
  readonly #counters = { requests: 0, busy: 0, malformed: 0, refused: 0, sealRefused: 0, sealBroken: 0 }
  #started = false
  #closed = false

  constructor (
    private readonly components: { readonly registrar: Registrar, readonly logger: ComponentLogger, readonly peerId: PeerId },
    private readonly handle: CommandHandler,
    private readonly options: CommandServerOptions = {}
  ) {
    this.#log = components.logger.forComponent('raft:commands')
    this.#limit = new LogLimit(options.clock ?? systemClock)
  }

  async start (): Promise<void> {
    if (this.#started) return
    this.#started = true
    await this.#register(COMMAND_PROTOCOL)
  }

  async serveNamespace (namespace: string): Promise<void> {
    if (this.#closed) return
    this.#advertised.add(namespace)
    await this.#register(namespaceProtocol(namespace), namespace)
  }

  async dropNamespace (namespace: string): Promise<void> {
    if (this.#advertised.delete(namespace)) await unhandle(this.components.registrar, namespaceProtocol(namespace), this.#log)
  }

  stats (): CommandServerStats {
    let inflight = 0
    for (const load of this.#peers.values()) inflight += load.inflight.count
    return { ...this.#counters, streams: this.#streams.size, inflight }
  }

  async close (): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    if (this.#started) {
      const protocols = [COMMAND_PROTOCOL, ...[...this.#advertised].map(namespaceProtocol)]
      for (const protocol of protocols) await unhandle(this.components.registrar, protocol, this.#log)
    }
    await Promise.all([...this.#streams].map(async s => s.close()))
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #register (protocol: string, namespace?: string): Promise<void> {
    await this.components.registrar.handle(protocol, (stream, connection) => { this.#onStream(stream, connection, namespace) }, {
      // The real limit is in `onStream`, which counts the streams of each peer and reports when it refuses one. libp2p counts them for each
      // connection and protocol, so its limit must be higher.
      maxInboundStreams: 4 * (this.options.maxStreams ?? 16),
      maxOutboundStreams: 16,
      runOnLimitedConnection: this.options.runOnLimitedConnection ?? false
    })
  }

  #onStream (stream: Stream, connection: Connection, namespace: string | undefined): void {
    const peer = connection.remotePeer.toString()
    const { maxInflight = 8_192, maxInflightBytes = 64 * 1024 * 1024 } = this.options
    const load = this.#peers.get(peer) ?? { streams: 0, inflight: new RequestsInFlight(maxInflight, maxInflightBytes) }
    if (this.#closed || load.streams >= (this.options.maxStreams ?? 16)) {
      this.#counters.refused++
      const held = this.#limit.pass(`refused ${peer}`)
      if (held !== undefined) {
        this.#log.error('refused a command stream of %s, which has %d (and %d more like it)', peer, load.streams, held)
      }
      stream.abort(this.#closed
        ? new ClosedError('the command service is closed')
        : new BusyError(`${peer} has ${load.streams} command streams open already`))
      return
    }
    load.streams++
    this.#peers.set(peer, load)
    const served: CommandStream = new CommandStream(stream, peer, {
      clock: this.options.clock ?? systemClock,
      maxFrameBytes: this.options.maxFrameBytes ?? DEFAULT_MAX_FRAME_BYTES,
      partial: this.options.partial,
      scheduler: this.options.scheduler,
      maxQueueBytes: maxInflightBytes,
      limit: this.#limitOf(peer, load),
      self: this.components.peerId.toString(),
      salt: (this.options.randomBytes ?? randomBytes)(SALT_BYTES),
      keys: this.options.keys ?? noKeys,
      isRemote: isRemote(connection),
      namespace,
      onRaftmesh: () => { this.options.onRaftmesh?.(connection) },
      onSealRejected: ({ reason, error }) => {
        this.#counters.sealRefused++
        const held = this.#limit.pass(`${reason} ${peer}`)
        if (held !== undefined) this.#log.error('refused %s: %s (and %d more like it)', peer, error.message, held)
      },
      handle: (request, context) => {
        this.#counters.requests++
        const refusal = namespace === undefined ? undefined : restrict(request, namespace)
        return refusal === undefined ? this.handle(request, context) : Promise.reject(refusal)
      },
      onError: (text) => {
        const held = this.#limit.pass(`failed ${peer}`)
        if (held !== undefined) this.#log.error('a request of %s failed: %s (and %d more like it)', peer, text, held)
      },
      onClose: error => {
        this.#streams.delete(served)
        load.streams--
        this.#tidy(peer, load)
        if (error instanceof MalformedFrameError) this.#counters.malformed++
        if (error instanceof BrokenSealError) this.#counters.sealBroken++
        if (error instanceof MalformedFrameError || error instanceof BusyError) {
          const held = this.#limit.pass(`malformed ${peer}`)
          if (held !== undefined) this.#log.error('closed a command stream of %s: %s (and %d more like it)', peer, error.message, held)
        }
      }
    })
    this.#streams.add(served)
  }

  /** Limits what a peer has in flight over all its streams. */
  #limitOf (peer: string, load: PeerLoad): RequestLimit {
    const { inflight } = load
    return {
      enter: (size, request) => {
        if (inflight.count > 0 && !inflight.admits(request, size)) {
          this.#counters.busy++
          const { count, bytes } = inflight
          return new BusyError(`${count} of your requests (${bytes} bytes) are in progress on this node: send fewer at a time`)
        }
        inflight.add(request, size)
        return undefined
      },
      leave: (size, namespace) => {
        inflight.remove(namespace, size)
        this.#tidy(peer, load)
      }
    }
  }

  #tidy (peer: string, load: PeerLoad): void {
    if (load.streams === 0 && load.inflight.count === 0 && this.#peers.get(peer) === load) this.#peers.delete(peer)
  }
}

/** Fills in the namespace of a request that arrived on the protocol of that namespace. Returns an error if it concerns other ones. */
function restrict (request: Request, namespace: string): InvalidArgumentError | undefined {
  if (request.namespace === '') request.namespace = namespace
  const isForNode = (request.leaderLoad ?? request.meet ?? request.introduce ?? request.dialBack) !== undefined
  if (request.namespace === namespace && !isForNode) return undefined
  const subject = isForNode ? 'the whole node' : request.namespace.slice(0, 255)
  return new InvalidArgumentError(`a request for ${subject} arrived on the protocol of ${namespace}: use ${COMMAND_PROTOCOL}`)
}
