import { Socket } from 'node:net'
import { yamux } from '@chainsafe/libp2p-yamux'
import { free, isWorthFreeing } from '../../base/memory/free.js'
import { corkForTurn } from './end-of-turn.js'
import { hasFields } from './known-object.js'
import { portableNoise } from './noise-crypto.js'
import { addNoiseShortcuts } from './noise-shortcuts.js'
import { addSendWindow } from './send-window.js'
import { addSendShortcut } from './shortcuts.js'
import { addYamuxShortcuts } from './yamux-shortcuts.js'
import { manageWindows, WindowBudget } from './yamux-windows.js'
import type { noise } from '@chainsafe/libp2p-noise'
import type { StreamMuxerFactory } from '@libp2p/interface'
import type { Uint8ArrayList } from 'uint8arraylist'

/**
 * Versions of noise and yamux with lower costs for each frame, which are the main costs of a Raft link. There are five changes:
 *
 * 1. noise writes each message to the socket in three or more pieces, and each piece is a system call. The socket is now corked until the
 *    end of the turn, so that everything leaves in one call.
 * 2. noise's decoder throws a new RangeError, with a stack trace, each time it has read all data. It now throws the same one every time.
 * 3. yamux answers each frame with a window update, which is another frame. It now waits until half of the window is used, as
 *    the Go implementation does. Over long distances, the window grows with the data that the path holds. On a slow path,
 *    the sender keeps less than the window on its way.
 * 4. A socket reports a full buffer at 16 KiB, and libp2p then waits until everything is sent. So a noise message of 20 KB was
 *    sent in two parts. The second one, the 16 bytes of its tag, left a turn later, and the receiver needed it to read the first.
 *    The buffer is now larger.
 * 5. Between the socket and a stream of yamux, data passes three queues, with an event for each. Data now skips the queues that are empty.
 *
 * The protocols stay the same, so a tuned node works with any other. Each change first checks that the library's objects have the expected
 * form. If they don't, it leaves them alone.
 */

type Factory<T extends (...args: never[]) => unknown> = ReturnType<T>
type Encrypter = ReturnType<Factory<typeof noise>>
type Secured = Awaited<ReturnType<Encrypter['secureInbound']>>

/** Replaces `noise()` in libp2p's `connectionEncrypters`. */
export function tunedNoise (...args: Parameters<typeof noise>): Factory<typeof noise> {
  const stock = portableNoise(...args)
  return components => {
    const encrypter = stock(components)
    const { secureInbound, secureOutbound } = encrypter
    const tune = (connection: unknown, secured: Secured): Secured => {
      corkSocket(connection)
      reuseDecoderError(secured.connection)
      addNoiseShortcuts(connection, secured.connection)
      return secured
    }
    encrypter.secureInbound = async (connection, options) => tune(connection, await secureInbound.call(encrypter, connection, options))
    encrypter.secureOutbound = async (connection, options) => tune(connection, await secureOutbound.call(encrypter, connection, options))
    return encrypter
  }
}

/**
 * The options of yamux that raftmesh sets.
 * Not yamux's own type, whose declarations do not compile in a program with `skipLibCheck: false`.
 */
export interface TunedYamuxInit { readonly streamOptions?: { readonly maxStreamWindowSize?: number } }

/** Replaces `yamux()` in libp2p's `streamMuxers`. */
export function tunedYamux (init?: TunedYamuxInit): () => StreamMuxerFactory {
  const stock = yamux(init)
  return () => {
    const factory = stock()
    const { createStreamMuxer } = factory
    const budget = new WindowBudget()
    factory.createStreamMuxer = connection => {
      const muxer = createStreamMuxer.call(factory, connection)
      manageWindows(muxer, budget)
      addSendWindow(muxer)
      addYamuxShortcuts(connection, muxer)
      return muxer
    }
    return factory
  }
}

interface SocketConnection { socket: Socket, sendData: (data: Uint8ArrayList) => { sentBytes: number, canSendMore: boolean } }

/** Corks the connection's socket while a turn writes to it. Returns false if the object does not have the expected form. */
export function corkSocket (connection: unknown): boolean {
  if (!hasFields(connection, { socket: 'object', sendData: 'function' })) return false
  const known = connection as unknown as SocketConnection
  const { socket } = known
  if (!(socket instanceof Socket)) return false
  raiseHighWaterMark(socket)
  const write = (data: Uint8Array): boolean => {
    corkForTurn(socket)
    // Only noise writes to the connection, and it keeps no ciphertext.
    return isWorthFreeing(data) ? socket.write(data, () => { free(data) }) : socket.write(data)
  }
  known.sendData = data => {
    let canSendMore = true
    for (const part of data) canSendMore = write(part)
    return { sentBytes: data.byteLength, canSendMore }
  }
  addSendShortcut(connection, { write })
  return true
}

/** Larger than a usual send, several times over. */
const SOCKET_BYTES = 1024 * 1024

/**
 * Sets the size at which the socket reports a full buffer. Node has an option for it, but libp2p creates the socket, so this
 * changes an internal field.
 */
function raiseHighWaterMark (socket: Socket): void {
  const state = (socket as unknown as { _writableState?: unknown })._writableState
  if (hasFields(state, { highWaterMark: 'number' })) state.highWaterMark = Math.max(SOCKET_BYTES, state.highWaterMark as number)
}

const needMore = new RangeError('need two bytes of length')

interface EncryptedStream { decoder: { lengthDecoder: (data: Lengths) => number } }
interface Lengths { readonly byteLength: number }

/** Makes the decoder of a noise stream throw the same error every time. Returns false if the object does not have the expected form. */
export function reuseDecoderError (stream: unknown): boolean {
  if (!hasFields(stream, { decoder: 'object' })) return false
  const { decoder } = stream as unknown as EncryptedStream
  if (!hasFields(decoder, { lengthDecoder: 'function', maxDataLength: 'number' })) return false
  const decode = decoder.lengthDecoder
  // Only for lengths of exactly two bytes, which cannot be decoded before both are there.
  if ((decode as unknown as { bytes?: number }).bytes !== 2) return false
  decoder.lengthDecoder = data => {
    if (data.byteLength < 2) throw needMore
    return decode(data)
  }
  return true
}
