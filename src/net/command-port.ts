import { raceSignal } from 'race-signal'
import { ClosedError, programCause } from '../errors.js'
import { LinkedSignal, whenAborted } from '../base/async/signals.js'
import { neverFree, onAnswered, RequestLostError } from '../wire/index.js'
import { peerTimeout, PROBE, QUEUED_PART } from '../protocol/requests.js'
import { HandleClosedError } from '../protocol/retry.js'
import { PeerWatch } from './peer-watch.js'
import { WriteWindows } from './write-windows.js'
import type { CommandPort, SendOptions } from '../protocol/requests.js'
import type { Deadlines } from '../base/async/signals.js'
import type { KeyRing } from '../crypto/index.js'
import type { CommandConnection, CommandConnections, RequestBody, Response } from '../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** Sends requests to peers over the node's command streams, each with a timeout. */
export class CommandStreams implements CommandPort {
  readonly watch: PeerWatch
  readonly #windows: WriteWindows

  constructor (
    private readonly connections: CommandConnections, private readonly deadlines: Deadlines, private readonly self: PeerId,
    /** Serves requests to this node itself. A node cannot dial itself, but its program may have a client for a namespace that it hosts. */
    private readonly serve: (body: RequestBody) => Promise<Omit<Response, 'id'>>,
    /** Returns the keys of a namespace that this node hosts. */
    private readonly hostedKeys: (namespace: string) => KeyRing | undefined = () => undefined,
    /** See `IdleConnections.checkSilent`. */
    private readonly checkSilent: (peer: PeerId) => Promise<unknown> | undefined = () => undefined,
    /** Returns the bytes that the sockets to a peer have received. They show life while large requests are ahead of a probe. */
    socketBytes: (peer: PeerId) => number = () => 0
  ) {
    const { clock } = deadlines
    this.#windows = new WriteWindows(deadlines)
    this.watch = new PeerWatch({
      clock,
      // This node is never silent to itself.
      received: peer => peer.equals(self) ? clock.now() : socketBytes(peer) + (connections.opened(peer.toString())?.bytesReceived ?? 0),
      probe: peer => { this.#request(peer, PROBE, { timeoutMs: PROBE.timeoutMs }).catch(() => { /* The bytes of a refusal count too. */ }) }
    })
  }

  request (peer: PeerId, body: RequestBody, options: SendOptions): Promise<Response> {
    const bytes = body.propose?.command.length
    if (bytes === undefined || !this.#windows.concerns(bytes)) return this.#request(peer, body, options)
    const { clock } = this.deadlines
    const endsAt = clock.now() + options.timeoutMs
    const target = `${body.namespace} at peer ${peer.toString()}`
    const write = { target, bytes, roundTripMs: this.roundTripMs(peer), waitMs: options.timeoutMs * QUEUED_PART, signal: options.signal }
    return this.#windows.run(write, async () => {
      const timeoutMs = endsAt - clock.now()
      return await this.#request(peer, { ...body, timeoutMs: peerTimeout(timeoutMs) }, { ...options, timeoutMs })
    })
  }

  roundTripMs (peer: PeerId): number { return this.connections.opened(peer.toString())?.roundTripMs ?? 0 }

  async #request (peer: PeerId, body: RequestBody, options: SendOptions): Promise<Response> {
    const { timeoutMs, connectMs = timeoutMs, signal, keys = this.hostedKeys(body.namespace) } = options
    const key = peer.toString()
    if (key === this.self.toString()) return await (signal === undefined ? this.#serveSelf(body) : this.#serveSelfUntil(body, signal))
    const checking = this.checkSilent(peer)
    // Hot path: with an open stream, there is no need for a signal.
    const connection = checking === undefined ? this.connections.opened(key) : undefined
    const sent = connection?.request(body, { signal, keys, timeout: { deadlines: this.deadlines, ms: timeoutMs } })
    const response = await (sent ?? this.#connectAndSend(key, body, { timeoutMs, connectMs, signal, keys }, checking))
    if (body.propose !== undefined) onAnswered(body.propose.command, response)
    return response
  }

  /** Without encryption, because the request does not leave the process. */
  async #serveSelf (body: RequestBody): Promise<Response> {
    if (body.propose !== undefined) neverFree(body.propose.command)
    try {
      return { id: 0, ...await this.serve(body) }
    } catch (error) {
      // The member's handle is closed, not the caller's. As with any other peer, the caller may try another one.
      throw error instanceof HandleClosedError ? new ClosedError(error.message, { cause: error }) : error
    }
  }

  /** An abort ends the wait, as that for a peer. The member may still carry the request out. */
  async #serveSelfUntil (body: RequestBody, signal: AbortSignal): Promise<Response> {
    const aborted = (sent: boolean): Error =>
      new RequestLostError('the request to this node was aborted', sent, programCause(signal.reason))
    if (signal.aborted) throw aborted(false)
    return await new Promise((resolve, reject) => {
      const stopListening = whenAborted(signal, () => { reject(aborted(true)) })
      this.#serveSelf(body).then(resolve, reject).finally(stopListening)
    })
  }

  async #connectAndSend (
    peer: string, body: RequestBody, options: SendOptions & { connectMs: number }, checking: Promise<unknown> | undefined
  ): Promise<Response> {
    const { timeoutMs, connectMs, signal, keys } = options
    const limit = this.deadlines.signal(timeoutMs)
    using both = new LinkedSignal(signal === undefined ? [limit] : [limit, signal])
    const connection = await this.#connect(peer, both.signal, connectMs, checking)
    return await connection.request(body, { signal: both.signal, keys })
  }

  async #connect (peer: string, signal: AbortSignal, connectMs: number, checking?: Promise<unknown>): Promise<CommandConnection> {
    using connecting = new LinkedSignal([signal, this.deadlines.signal(connectMs)])
    try {
      if (checking !== undefined) await raceSignal(checking, connecting.signal)
      return await this.connections.get(peer, { signal: connecting.signal })
    } catch (cause) {
      // `false`: nothing was sent, because the timeout or the caller's signal came before there was a stream.
      if (connecting.signal.aborted) throw new RequestLostError(`Could not open a stream to peer ${peer} in time`, false, { cause })
      throw cause
    }
  }
}
