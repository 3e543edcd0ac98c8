/**
 * Shows the sender of a long message that its receiver lives. On a slow link, the sender's probe waits behind the message, and one frame of
 * noise takes seconds. So the sender would hear nothing, take the peer for dead, and send the message again.
 */
import { Socket } from 'node:net'
import { hasFields } from './known-object.js'
import type { Clock } from '../../base/async/clock.js'
import type { Connection } from '@libp2p/interface'

/** A smaller read is no part of a long message, because TCP's segments hold more. So one sign never causes another. */
export const SEGMENT_BYTES = 500
/** Time between two checks while a long message arrives, in ms. The socket is then silent for at most twice as long. */
const CHECK_MS = 250
/** A window update of 0 bytes for the last possible stream. yamux drops a frame for an unknown stream, and sends no response. */
const SIGN = { type: 1, flag: 0, streamID: 0xffff_ffff, length: 0 }

const watched = new WeakSet<Socket>()

/** Returns the number of listeners that this module has added to a socket. They keep none of its data. */
export const signListeners = (socket: Socket): number => Number(watched.has(socket))

/**
 * Makes a connection send a few bytes while a long message arrives and it sends nothing else. It needs TCP and yamux. Call it only for a
 * peer that runs raftmesh: some versions of nim-libp2p close the connection for a frame of an unknown stream.
 */
export function sendSignsOfLife (connection: Connection, clock: Pick<Clock, 'now'>): void {
  const { maConn, muxer } = connection as { maConn?: { socket?: unknown }, muxer?: unknown }
  const socket = maConn?.socket
  if (!(socket instanceof Socket) || watched.has(socket) || connection.multiplexer !== '/yamux/1.0.0') return
  if (!hasFields(muxer, { sendFrame: 'function', status: 'string' })) return
  const yamux = muxer as unknown as { readonly status: string, sendFrame: (header: typeof SIGN) => unknown }
  let checkAt = 0
  let written = 0
  watched.add(socket)
  socket.on('data', ({ length }: Uint8Array) => {
    if (length < SEGMENT_BYTES || clock.now() < checkAt) return
    checkAt = clock.now() + CHECK_MS
    try {
      if (socket.bytesWritten === written && yamux.status === 'open' && connection.status === 'open') yamux.sendFrame(SIGN)
    } catch (error) {
      connection.abort(error as Error)
    }
    written = socket.bytesWritten
  })
}
