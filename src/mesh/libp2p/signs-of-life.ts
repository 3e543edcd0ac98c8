/**
 * Tells a peer whether its bytes arrive, which it cannot find out by itself in two cases:
 *
 * - On a slow link, its probe waits behind a long message, and one frame of noise takes seconds. It would hear nothing, take this node for
 *   dead, and send the message again.
 * - If only its own direction stalls, it still receives heartbeats. It would keep waiting for responses.
 */
import { Socket } from 'node:net'
import { hasFields } from './known-object.js'
import type { Clock } from '../../base/async/clock.js'
import type { Connection } from '@libp2p/interface'

/** A smaller read is no part of a long message, because TCP's segments hold more. So one sign never causes another. */
export const SEGMENT_BYTES = 500
/** Time between two checks while a long message arrives, in ms. The socket is then silent for at most twice as long. */
const CHECK_MS = 250
/** A window update for the last possible stream. yamux drops a frame for an unknown stream, and sends no response. */
const SIGN = { type: 1, flag: 0, streamID: 0xffff_ffff }
/** The meanings of a sign's length. */
const [HEARD, UNHEARD] = [0, 1]

type Header = typeof SIGN & { readonly length: number }

interface Yamux {
  readonly status: string
  readonly sendFrame: (header: Header) => unknown
  handleStreamMessage: (frame: { readonly header: Header }) => void
}

/** Sends and reads the signs of one connection. */
class Signs {
  /** The socket's count of bytes when the peer reported silence. Undefined while the peer hears this node. */
  unheardAt: number | undefined
  #hasReportedSilence = false
  #checkAt = 0
  #written = 0

  constructor (private readonly connection: Connection, private readonly socket: Socket, private readonly yamux: Yamux) {}

  onFrame ({ streamID, length }: Header): void {
    if (streamID === SIGN.streamID) this.unheardAt = length === UNHEARD ? this.unheardAt ?? this.socket.bytesRead : undefined
  }

  onRead (bytes: number, clock: Pick<Clock, 'now'>): void {
    if (this.#hasReportedSilence) this.send(HEARD)
    if (bytes < SEGMENT_BYTES || clock.now() < this.#checkAt) return
    this.#checkAt = clock.now() + CHECK_MS
    if (this.socket.bytesWritten === this.#written) this.send(HEARD)
    this.#written = this.socket.bytesWritten
  }

  send (length: number): void {
    this.#hasReportedSilence = length === UNHEARD
    try {
      if (this.yamux.status === 'open' && this.connection.status === 'open') this.yamux.sendFrame({ ...SIGN, length })
    } catch (error) {
      this.connection.abort(error as Error)
    }
  }
}

const signsOf = new WeakMap<Socket, Signs>()

const socketOf = (connection: Connection): Socket | undefined => (connection as { maConn?: { socket?: Socket } }).maConn?.socket

/** Returns the number of listeners that this module has added to a socket. They keep none of its data. */
export const signListeners = (socket: Socket): number => Number(signsOf.has(socket))

/**
 * Makes a connection send a few bytes while a long message arrives and it sends nothing else, and read the peer's signs. It needs TCP and
 * yamux. Call it only for a peer that runs raftmesh: some versions of nim-libp2p close the connection for a frame of an unknown stream.
 */
export function sendSignsOfLife (connection: Connection, clock: Pick<Clock, 'now'>): void {
  const socket = socketOf(connection)
  const { muxer } = connection as { muxer?: unknown }
  if (!(socket instanceof Socket) || signsOf.has(socket) || connection.multiplexer !== '/yamux/1.0.0') return
  if (!hasFields(muxer, { sendFrame: 'function', handleStreamMessage: 'function', status: 'string' })) return
  const yamux = muxer as unknown as Yamux
  const signs = new Signs(connection, socket, yamux)
  signsOf.set(socket, signs)
  socket.on('data', ({ length }: Uint8Array) => { signs.onRead(length, clock) })
  const { handleStreamMessage } = yamux
  yamux.handleStreamMessage = frame => {
    signs.onFrame(frame.header)
    handleStreamMessage.call(yamux, frame)
  }
}

/** Tells the peer that nothing arrives from it. The next byte from the peer withdraws the report. */
export function reportSilence (connection: Connection): void {
  const socket = socketOf(connection)
  if (socket !== undefined) signsOf.get(socket)?.send(UNHEARD)
}

/**
 * Returns the number of bytes that a TCP connection has received. The count stands still while the peer reports silence, so a stall in one
 * direction looks like one in both. Undefined for other transports, or if libp2p's objects have changed.
 */
export function bytesReceived (connection: Connection): number | undefined {
  const socket = socketOf(connection)
  return socket && (signsOf.get(socket)?.unheardAt ?? socket.bytesRead)
}
