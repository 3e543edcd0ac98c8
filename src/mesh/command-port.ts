import { raceSignal } from 'race-signal'
import { ClosedError, programCause } from '../errors.js'
import { LinkedSignal, whenAborted } from '../base/async/signals.js'
import { neverFree, onAnswered, RequestLostError } from '../wire/index.js'
import { peerTimeout, PROBE, QUEUED_PART } from '../requests/protocol/requests.js'
import { HandleClosedError } from '../base/request-errors.js'
import { PeerWatch } from './peer-watch.js'
import { WriteWindows } from './write-windows.js'
import type { CommandPort, SendOptions } from '../requests/protocol/requests.js'
import type { Deadlines } from '../base/async/signals.js'
import type { KeyRing } from '../crypto/index.js'
import type { CommandConnection, CommandConnections, RequestBody, Response } from '../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** The knowledge that a node has about the connections below its command streams. */
export interface PeerSockets {
  /** Stands in for the round trip where the streams do not measure it. */
  readonly seemsFar?: (peer: PeerId) => boolean
  /** See `IdleConnections.checkSilent`. */
  readonly checkSilent?: (peer: PeerId) => Promise<unknown> | undefined
  /** Returns the bytes that the sockets to a peer have received. They show life while large requests are ahead of a probe. */
  readonly received?: (peer: PeerId) => number
  /** See `Redials.watch`. */
  readonly onWait?: (peer: PeerId, intervalMs: number) => void
}

/** Time by which the timeout of a download grows at once, in ms. */
const EXTENSION_MS = 250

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
    private readonly sockets: PeerSockets = {}
  ) {
    const { clock } = deadlines
    const { received: socketBytes = () => 0, onWait } = sockets
    this.#windows = new WriteWindows(deadlines)
    this.watch = new PeerWatch({
      clock,
      onLook: onWait,
      // This node is never silent to itself.
      received: peer => peer.equals(self) ? clock.now() : socketBytes(peer) + (connections.opened(peer.toString())?.bytesReceived ?? 0),
      probe: peer => { this.#request(peer, PROBE, { timeoutMs: PROBE.timeoutMs }).catch(() => { /* The bytes of a refusal count too. */ }) }
    })
  }

  get callsRelease (): boolean { return true }

  request (peer: PeerId, body: RequestBody, options: SendOptions): Promise<Response> {
    const bytes = body.propose?.command.length
    if (bytes === undefined || !this.#windows.concerns(bytes)) return this.#request(peer, body, options)
    const { clock } = this.deadlines
    const endsAt = clock.now() + options.timeoutMs
    const target = `${body.namespace} at peer ${peer.toString()}`
    const write = { target, bytes, roundTripMs: this.roundTripMs(peer), waitMs: options.timeoutMs * QUEUED_PART, signal: options.signal }
    const stream = this.connections.opened(peer.toString())
    return this.#windows.run(write, async () => {
      // Earlier writes were lost with that stream, and this one would pass them on a new one.
      if (stream?.open === false) throw new RequestLostError(`the command stream to ${peer.toString()} ended before the request`, false)
      const timeoutMs = endsAt - clock.now()
      return await this.#request(peer, { ...body, timeoutMs: peerTimeout(timeoutMs) }, { ...options, timeoutMs })
    })
  }

  roundTripMs (peer: PeerId): number { return this.connections.opened(peer.toString())?.roundTripMs ?? 0 }

  isFar (peer: PeerId): boolean { return this.roundTripMs(peer) > 0 || this.sockets.seemsFar?.(peer) === true }

  hasStream (peer: PeerId): boolean { return this.connections.opened(peer.toString()) !== undefined || peer.equals(this.self) }

  slowPathBytes (peer: PeerId): number { return this.connections.opened(peer.toString())?.slowPathBytes ?? Infinity }

  async #request (peer: PeerId, body: RequestBody, options: SendOptions): Promise<Response> {
    const { timeoutMs, connectMs = timeoutMs, downloadMs = timeoutMs, signal, release, keys = this.hostedKeys(body.namespace) } = options
    const key = peer.toString()
    if (key === this.self.toString()) {
      const own = release?.(body) ?? body
      return await (signal === undefined ? this.#serveSelf(own) : this.#serveSelfUntil(own, signal))
    }
    const checking = this.sockets.checkSilent?.(peer)
    // Hot path: with an open stream, there is no need for a signal.
    const connection = checking === undefined ? this.connections.opened(key) : undefined
    const deadlines = downloadMs > timeoutMs ? this.#whileSending(peer, downloadMs) : this.deadlines
    const sent = connection?.request(release?.(body) ?? body, { signal, keys, timeout: { deadlines, ms: timeoutMs } })
    const response = await (sent ?? this.#connectAndSend(key, body, { timeoutMs, connectMs, signal, keys, release }, deadlines, checking))
    if (body.propose !== undefined) onAnswered(body.propose.command, response)
    return response
  }

  /** Returns deadlines that wait while the peer keeps sending, for at most `longestMs`. A new attempt would begin the download again. */
  #whileSending (peer: PeerId, longestMs: number): Pick<Deadlines, 'add'> {
    const { deadlines, watch } = this
    const endsAt = deadlines.clock.now() + longestMs
    return {
      add: (ms, fire) => {
        const onDue = (): void => {
          const leftMs = endsAt - deadlines.clock.now()
          if (leftMs > 0 && watch.isSending(peer)) timer = deadlines.add(Math.min(leftMs, EXTENSION_MS), onDue)
          else fire()
        }
        let timer = deadlines.add(ms, onDue)
        return { cancel: () => { timer.cancel() } }
      }
    }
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
    peer: string, body: RequestBody, options: SendOptions & { connectMs: number }, deadlines: Pick<Deadlines, 'add'>,
    checking: Promise<unknown> | undefined
  ): Promise<Response> {
    const { timeoutMs, connectMs, signal, keys, release } = options
    const { clock } = this.deadlines
    const endsAt = clock.now() + timeoutMs
    const connection = await this.#connect(peer, Math.min(connectMs, timeoutMs), signal, checking)
    return await connection.request(release?.(body) ?? body, { signal, keys, timeout: { deadlines, ms: endsAt - clock.now() } })
  }

  async #connect (peer: string, connectMs: number, signal?: AbortSignal, checking?: Promise<unknown>): Promise<CommandConnection> {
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
