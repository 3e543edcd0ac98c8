import { StreamState } from '@chainsafe/libp2p-yamux/stream'
import { allocateShared } from '../../base/bytes.js'
import { readU32, writeU32 } from '../../base/codec.js'
import { withoutHeader } from '../../base/memory/free.js'
import { HEADER_BYTES } from './frame-limit.js'
import { hasFields } from './known-object.js'
import { MAX_NOISE_PLAINTEXT } from './noise-shortcuts.js'
import { pacingOf } from './send-window.js'
import { addReadShortcut, addSendShortcut, allowDirectReads, isMessageStream } from './shortcuts.js'
import type { MessageStream } from './shortcuts.js'
import type { Uint8ArrayList } from 'uint8arraylist'

/** Most data in a frame that fits one noise message. */
const MAX_DATA_BYTES = MAX_NOISE_PLAINTEXT - HEADER_BYTES

interface YamuxStream extends MessageStream {
  readonly streamId: number
  readonly state: StreamState
  sendWindowCapacity: number
  recvWindowCapacity: number
  readonly sendWindowUpdate: () => void
  /** Sends data from the stream's queue. The result says how much was sent. */
  sendData: (data: Uint8ArrayList) => unknown
}

interface YamuxMuxer {
  /** Has the beginning of a frame whose end has not arrived. */
  readonly decoder: { readonly buffer: { readonly byteLength: number } }
  readonly streams: readonly YamuxStream[]
  readonly send: (data: Uint8Array) => boolean
  _newStream: (...args: unknown[]) => unknown
}

function isYamuxMuxer (value: unknown): value is YamuxMuxer {
  return hasFields(value, { decoder: 'object', streams: 'object', send: 'function', _newStream: 'function' }) &&
    hasFields(value.decoder, { buffer: 'object' })
}

function isYamuxStream (value: unknown): value is YamuxStream {
  const numbers = { streamId: 'number', state: 'number', sendWindowCapacity: 'number', recvWindowCapacity: 'number' } as const
  return isMessageStream(value) && hasFields(value, { ...numbers, sendWindowUpdate: 'function', sendData: 'function' })
}

/**
 * Adds shortcuts between a connection and the streams of its yamux muxer, for data frames without flags. yamux itself processes all others.
 * Returns false if the objects are not as expected.
 */
export function addYamuxShortcuts (connection: unknown, muxer: unknown): boolean {
  if (!isMessageStream(connection) || !isYamuxMuxer(muxer)) return false
  const newStream = muxer._newStream
  let areStreamsKnown = true
  muxer._newStream = (...args) => {
    const stream = newStream.apply(muxer, args)
    if (isYamuxStream(stream)) addStreamShortcut(connection, muxer, stream)
    else areStreamsKnown = false
    return stream
  }
  return addReadShortcut(connection, data => {
    // If there is an incomplete frame, this data continues it.
    return areStreamsKnown && muxer.decoder.buffer.byteLength === 0 ? readDataFrames(muxer, data) : 0
  })
}

function addStreamShortcut (connection: MessageStream, muxer: YamuxMuxer, stream: YamuxStream): void {
  allowDirectReads(stream)
  // The receiver's shortcut reads only frames that arrive in one noise message.
  const { sendData } = stream
  stream.sendData = data => sendData.call(stream, data.byteLength > MAX_DATA_BYTES ? data.sublist(0, MAX_DATA_BYTES) : data)
  const pacing = pacingOf(stream)
  addSendShortcut(stream, {
    fits: ({ byteLength }) => stream.state === StreamState.Established && byteLength <= stream.sendWindowCapacity &&
      byteLength <= MAX_DATA_BYTES && connection.writeStatus === 'writable' && pacing.window?.admits(byteLength) !== false,
    write: data => {
      pacing.window?.count(data.byteLength)
      stream.sendWindowCapacity -= data.byteLength
      return muxer.send(encodeDataFrame(stream.streamId, data))
    }
  })
}

function encodeDataFrame (streamId: number, data: Uint8Array): Uint8Array {
  const frame = allocateShared(HEADER_BYTES + data.byteLength)
  frame.fill(0, 0, 4)
  writeU32(frame, 4, streamId)
  writeU32(frame, 8, data.byteLength)
  frame.set(data, HEADER_BYTES)
  return frame
}

/** Gives the data of complete frames to their streams. Returns the size of those frames. Stops at the first frame that is not simple. */
function readDataFrames (muxer: YamuxMuxer, data: Uint8Array): number {
  let at = 0
  while (at + HEADER_BYTES <= data.byteLength && readU32(data, at) === 0) {
    const streamId = readU32(data, at + 4)
    const start = at + HEADER_BYTES
    const end = start + readU32(data, at + 8)
    const stream = muxer.streams.find(stream => stream.streamId === streamId)
    if (end > data.byteLength || stream === undefined || end - start > stream.recvWindowCapacity) break
    stream.recvWindowCapacity -= end - start
    stream.onData(end - at === data.byteLength ? withoutHeader(data, HEADER_BYTES) : data.subarray(start, end))
    stream.sendWindowUpdate()
    at = end
  }
  return at
}
