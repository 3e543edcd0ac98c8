/**
 * Closes a connection at the header of a yamux frame that no window allows. `@chainsafe/libp2p-yamux` buffers a whole frame of up to 4 GiB
 * before it checks the window, and any peer can send one. `@libp2p/yamux` has this check, with the same field for its limit.
 */
import { hasFields } from './known-object.js'
import type { StreamMuxerFactory } from '@libp2p/interface'
import type { Uint8ArrayList } from 'uint8arraylist'

/** Version, type and flags have 4 bytes, the stream's id and the length of the data also 4 each. */
export const HEADER_BYTES = 12
const LENGTH_AT = 8
/** The defaults of yamux, in bytes. */
const WINDOW = { initial: 256 << 10, max: 16 << 20 }

export interface FrameLimit {
  /** The largest window that a stream of the connection may have had, in bytes. Absent without the check. */
  maxDataLength?: number
}

interface Decoder extends FrameLimit {
  /** Has the beginning of a frame whose end has not arrived. */
  readonly buffer: Uint8ArrayList
  readFrame: () => object | undefined
}

interface Muxer {
  readonly decoder: Decoder
  readonly streamOptions?: { readonly initialStreamWindowSize?: number, readonly maxStreamWindowSize?: number }
}

/** Adds the check to the new muxers of a libp2p node. Leaves other kinds of muxers alone. */
export function limitFrames (factories: Iterable<StreamMuxerFactory>): void {
  for (const factory of factories) {
    const { createStreamMuxer } = factory
    factory.createStreamMuxer = connection => {
      const muxer = createStreamMuxer.call(factory, connection)
      if (lacksLimit(muxer)) addLimit(muxer)
      return muxer
    }
  }
}

function lacksLimit (muxer: unknown): muxer is Muxer {
  return hasFields(muxer, { decoder: 'object' }) && hasFields(muxer.decoder, { buffer: 'object', readFrame: 'function' }) &&
    muxer.decoder.maxDataLength === undefined
}

function addLimit ({ decoder, streamOptions }: Muxer): void {
  const { buffer, readFrame } = decoder
  const { initialStreamWindowSize = WINDOW.initial, maxStreamWindowSize = WINDOW.max } = streamOptions ?? {}
  const limited = Object.assign(decoder, { maxDataLength: Math.max(initialStreamWindowSize, maxStreamWindowSize) })
  decoder.readFrame = () => {
    const frame = readFrame.call(decoder)
    // Only a data frame can be incomplete after its header.
    const length = frame === undefined && buffer.byteLength >= HEADER_BYTES ? buffer.getUint32(LENGTH_AT) : 0
    if (length <= limited.maxDataLength) return frame
    throw new Error(`Closed the connection: the peer has begun a yamux frame of ${length} bytes, but the largest window has ` +
      `${limited.maxDataLength}. Check which program runs on that peer`)
  }
}

/** Raises the limit of a connection, because one of its streams has a window of this size. */
export function allowFrames (decoder: FrameLimit, bytes: number): void {
  if (decoder.maxDataLength !== undefined) decoder.maxDataLength = Math.max(decoder.maxDataLength, bytes)
}
