import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { start, stop } from '@libp2p/interface'
import { peerIdFromMultihash } from '@libp2p/peer-id'
import { pbStream } from '@libp2p/utils'
import { decode as decodeMultihash } from 'multiformats/hashes/digest'
import { limited } from '../../base/async/signals.js'
import { asError } from '../../errors.js'
import { RELAY_ADVICE } from '../../api/relay.js'
import { HOP_PROTOCOL, isDirect, MAX_CIRCUIT_STREAMS, MAX_MESSAGE_BYTES, REQUEST_MS, STOP_PROTOCOL, withComponents } from './circuit.js'
import { KEY_PROTOCOL, KeyChecker, keysOf } from './key-proofs.js'
import { HopMessage, Status, StopMessage } from './pb/circuit.js'
import { splice } from './splice.js'
import type { ConnectionWatch } from './connection-watch.js'
import type { RelayContext } from './relay-context.js'
import type { ResolvedRelayOptions } from '../../api/relay.js'
import type { RelayStats } from '../../api/stats.js'
import type { Timer } from '../../base/async/clock.js'
import type { EncryptionKey } from '../../crypto/index.js'
import type { CircuitRelayService } from '@libp2p/circuit-relay-v2'
import type { Connection, PeerId, Stream, StreamHandler } from '@libp2p/interface'

/** Time between two checks that the peers in service still have a key, in ms. A peer that fails two in a row is disconnected. */
const REVIEW_MS = 3_000
const FRAMING = { maxDataLength: MAX_MESSAGE_BYTES }

/**
 * A circuit relay without limits of time or bytes.
 *
 * libp2p's server grants the reservations and signs their vouchers. The circuits are made here, because that server buffers without a limit
 * for a slow reader, cannot limit their number, ends them with the reservation, and may choose a connection that has gone silent.
 */
export class RelayServer {
  readonly #stock: CircuitRelayService
  #stockHandler: StreamHandler | undefined
  readonly #checker: KeyChecker
  /** The connection on which each peer made its last reservation. */
  readonly #reserved = new Map<string, Connection>()
  /** Connections on which a request was served, and whether they failed the last review. */
  readonly #served = new Map<Connection, boolean>()
  /** Stays true when the last namespace with a key closes. */
  #hasHadKey = false
  #timer: Timer | undefined
  readonly #counts = { circuits: 0, bytes: 0, refusedForKey: 0, refusedAtLimit: 0 }

  constructor (
    private readonly context: RelayContext, private readonly options: ResolvedRelayOptions, private readonly watch: ConnectionWatch
  ) {
    this.#checker = new KeyChecker(context)
    const reservations = { maxReservations: options.maxReservations, applyDefaultLimit: false }
    this.#stock = circuitRelayServer({ reservations })(withComponents(context.components, {
      registrar: { handle: (_: string, handler: StreamHandler) => { this.#stockHandler = handler }, unhandle: () => {} }
    }))
  }

  async start (): Promise<void> {
    const { components: { events, registrar }, signal } = this.context
    await start(this.#stock)
    await registrar.handle(KEY_PROTOCOL, this.#checker.onStream, { maxInboundStreams: 4 })
    await registrar.handle(HOP_PROTOCOL, this.#onHop, { maxInboundStreams: MAX_CIRCUIT_STREAMS, maxOutboundStreams: MAX_CIRCUIT_STREAMS })
    events.addEventListener('connection:open', ({ detail }) => { this.#onOpen(detail) }, { signal })
    events.addEventListener('connection:close', ({ detail }) => { this.#onClose(detail) }, { signal })
    this.#timer = this.context.clock.setTimer(REVIEW_MS, this.#review)
  }

  async stop (): Promise<void> {
    const { registrar } = this.context.components
    this.#timer?.cancel()
    for (const { signal } of this.#stock.reservations.values()) signal.clear()
    await stop(this.#stock)
    await Promise.all([registrar.unhandle(HOP_PROTOCOL), registrar.unhandle(KEY_PROTOCOL)])
  }

  stats (): RelayStats { return { ...this.#counts, reservations: this.#stock.reservations.size } }

  /** Returns the keys of which a peer must prove one, or undefined if everybody is served. */
  #keys (): ReadonlyMap<string, EncryptionKey> | undefined {
    if (this.options.isOpen) return undefined
    const keys = keysOf(this.options.keys === undefined ? this.context.keys().joined : [this.options.keys])
    this.#hasHadKey ||= keys.size > 0
    return keys
  }

  readonly #onHop = async (stream: Stream, connection: Connection): Promise<void> => {
    const { clock, signal: stopping } = this.context
    if (this.#keys() !== undefined && !this.#hasHadKey) {
      this.#counts.refusedForKey++
      // The node may be about to join its namespace. A status would tell the peer that its own key is wrong.
      stream.abort(new Error('this relay has no key'))
      return
    }
    const messages = pbStream(stream, FRAMING)
    await limited(clock, REQUEST_MS, stopping, async signal => {
      const request = await messages.read(HopMessage, { signal })
      messages.unwrap()
      const outcome = this.#refusalOf(connection) ?? await this.#serve(request, stream, connection, signal)
      if (outcome === undefined) return
      respond(stream, outcome)
      // Otherwise, the stream would buffer all that the peer sends.
      await stream.closeRead({ signal })
      await stream.close({ signal })
    })
  }

  /** Returns the status of a refusal, or undefined if the peer may use this relay. */
  #refusalOf (connection: Connection): Status | undefined {
    if (!isDirect(connection)) return Status.PERMISSION_DENIED
    const keys = this.#keys()
    if (keys !== undefined && !this.#checker.hasProved(connection, keys)) {
      this.#counts.refusedForKey++
      this.context.log('refused %p, which has proved no key of this relay', connection.remotePeer)
      return Status.PERMISSION_DENIED
    }
    this.#served.set(connection, false)
    return undefined
  }

  /** Returns the status of a failure, or undefined if the response is sent. */
  async #serve (request: HopMessage, stream: Stream, connection: Connection, signal: AbortSignal): Promise<Status | undefined> {
    if (request.type === HopMessage.Type.RESERVE) return await this.#reserve(stream, connection)
    if (request.type !== HopMessage.Type.CONNECT) return Status.UNEXPECTED_MESSAGE
    const destination = parsePeer(request.peer?.id)
    return destination === undefined ? Status.MALFORMED_MESSAGE : await this.#connect(stream, connection.remotePeer, destination, signal)
  }

  async #reserve (stream: Stream, connection: Connection): Promise<Status | undefined> {
    const { remotePeer } = connection
    const { reservations } = this.#stock
    if (!reservations.has(remotePeer) && reservations.size >= this.options.maxReservations) {
      this.#refuseAtLimit('reservations', 'maxReservations', this.options.maxReservations)
      return Status.RESERVATION_REFUSED
    }
    this.#reserved.set(remotePeer.toString(), connection)
    // libp2p's server reads the request itself.
    stream.unshift(frame(HopMessage.encode({ type: HopMessage.Type.RESERVE })))
    await this.#stockHandler?.(stream, connection)
    if (connection.status !== 'open') this.#onClose(connection)
    return undefined
  }

  async #connect (stream: Stream, source: PeerId, destination: PeerId, signal: AbortSignal): Promise<Status | undefined> {
    const { components: { connectionGater }, log } = this.context
    stream.pause()
    if (await connectionGater.denyOutboundRelayedConnection?.(source, destination) === true) return Status.PERMISSION_DENIED
    const connection = this.#reserved.get(destination.toString())
    if (connection === undefined || !this.#stock.reservations.has(destination)) return Status.NO_RESERVATION
    const counts = this.#counts
    if (counts.circuits >= this.options.maxCircuits) {
      this.#refuseAtLimit('circuits', 'maxCircuits', this.options.maxCircuits)
      return Status.RESOURCE_LIMIT_EXCEEDED
    }
    counts.circuits++
    let far: Stream | undefined
    try {
      far = await connection.newStream(STOP_PROTOCOL, { signal, maxOutboundStreams: MAX_CIRCUIT_STREAMS })
      const messages = pbStream(far, FRAMING)
      await messages.write({ type: StopMessage.Type.CONNECT, peer: { id: source.toMultihash().bytes } }, StopMessage, { signal })
      const { status } = await messages.read(StopMessage, { signal })
      if (status !== Status.OK) throw new Error(`it responded with ${status ?? 'no status'}`)
      messages.unwrap()
      respond(stream, Status.OK)
    } catch (error) {
      counts.circuits--
      far?.abort(asError(error))
      log('no circuit from %p to %p: %s', source, destination, asError(error).message)
      if (signal.aborted) void this.watch.check(connection)
      return Status.CONNECTION_FAILED
    }
    void splice(stream, far, bytes => { counts.bytes += bytes }).then(() => { counts.circuits-- })
    return undefined
  }

  #refuseAtLimit (things: string, option: string, limit: number): void {
    this.#counts.refusedAtLimit++
    this.context.warnOnce(option, `This relay refuses peers, because it has reached its limit of ${limit} ${things}: ` +
      `raise relay.${option} or --relay-${things}, or add a relay`)
  }

  /** A peer that connects again may have changed its network. The end of its old connection tells the far ends of its circuits. */
  #onOpen (connection: Connection): void {
    if (!isDirect(connection)) return
    for (const older of this.context.components.connectionManager.getConnections(connection.remotePeer)) {
      if (older !== connection && isDirect(older)) void this.watch.check(older)
    }
  }

  #onClose (connection: Connection): void {
    const { remotePeer } = connection
    this.#served.delete(connection)
    if ((this.#reserved.get(remotePeer.toString()) ?? connection) !== connection) return
    this.#reserved.delete(remotePeer.toString())
    // The timer of this reservation would delete the next one.
    this.#stock.reservations.get(remotePeer)?.signal.clear()
    this.#stock.reservations.delete(remotePeer)
  }

  /** Ends the service for peers whose key the relay has dropped. Warns if peers need it and it has no key. */
  readonly #review = (): void => {
    const { clock, warnOnce } = this.context
    this.#timer = clock.setTimer(REVIEW_MS, this.#review)
    const keys = this.#keys()
    if (keys === undefined) return
    if (!this.#hasHadKey && this.#counts.refusedForKey > 0) {
      warnOnce('no key', `This relay has no key, so it serves nobody: ${RELAY_ADVICE}`)
    }
    for (const [connection, hasFailed] of this.#served) {
      const fails = !this.#checker.hasProved(connection, keys)
      if (fails && hasFailed) connection.abort(new Error('the peer has no key of this relay'))
      else this.#served.set(connection, fails)
    }
  }
}

/** Adds the length to a message of less than 128 bytes. */
const frame = (message: Uint8Array): Uint8Array => Uint8Array.of(message.length, ...message)

function respond (stream: Stream, status: Status): void { stream.send(frame(HopMessage.encode({ type: HopMessage.Type.STATUS, status }))) }

function parsePeer (bytes: Uint8Array | undefined): PeerId | undefined {
  try {
    return bytes === undefined ? undefined : peerIdFromMultihash(decodeMultihash(bytes))
  } catch {
    return undefined
  }
}
