import { MalformedFrameError } from '../../errors.js'
import { decodeConfiguration, encodeConfiguration } from '../../raft/configuration.js'
import { checkedIncarnation, incarnationOf, memberId } from './member-id.js'
import { checkedInteger, decoding } from '../stream/checks.js'
import { checkKeyId, checkSalt, releaseBoxes } from '../stream/stream-seal.js'
import { LinkFrame } from './pb/transport.js'
import { decodeFrame } from '../stream/reader.js'
import { encodeFrame } from '../stream/writer.js'
import type { Offer, SealedBox } from './pb/transport.js'
import type { SnapshotOffer } from './types.js'
import type { SnapshotChunk } from '../../storage/types.js'

/**
 * Version of the Raft link. Streams with another major version are refused. A newer minor version may add fields and message
 * kinds, which are ignored.
 */
export const MAJOR = 1
export const MINOR = 5
/** The minor version of 0.8.0. Older peers are refused, because they may not know the command set that a leader requires. */
export const LEAST_MINOR = 5

/**
 * The content of a stream: appends go on `log`, all other Raft messages on `control`, and each snapshot on a `snapshot` stream of its own.
 */
export type Lane = 'control' | 'log' | 'snapshot'
const lanes: readonly Lane[] = ['control', 'log', 'snapshot']

export const CLUSTER_ID_BYTES = 32
/** Maximum number of batches in one frame, and of sealed boxes. */
export const MAX_BATCHES = LinkFrame.limits.batches
/** The most bytes that a batch needs besides its body: tags, lengths and the cluster id. */
export const BATCH_OVERHEAD = 64
/** The most bytes that sealing adds to a batch: cluster id, key id, sequence, tag, and the tags and lengths of a box. */
export const BOX_OVERHEAD = 128
/** Maximum number of chunks of a snapshot. */
export const MAX_CHUNKS = 1 << 24

/** The encoded messages of one group in one frame. */
export interface Batch { readonly clusterId: Uint8Array, readonly body: Uint8Array }

export function encodeHello (lane: Lane, major = MAJOR, minor = MINOR, salt?: Uint8Array): Uint8Array {
  return encodeFrame(LinkFrame, { batches: [], hello: { major, minor, lane: lanes.indexOf(lane) + 1, salt } })
}

/** The boxes must not be used afterwards. */
export function encodeBatches (batches: readonly Batch[], boxes: readonly SealedBox[] = []): Uint8Array {
  const sealed = boxes.length > 0 ? { boxes: boxes as SealedBox[] } : undefined
  const frame = encodeFrame(LinkFrame, { batches: batches as Batch[], sealed })
  if (sealed !== undefined) releaseBoxes()
  return frame
}

export function encodePing (holding: boolean): Uint8Array {
  return encodeFrame(LinkFrame, { batches: [], ping: { holding } })
}

export function encodeRefusal (code: string, message: string): Uint8Array {
  return encodeFrame(LinkFrame, { batches: [], refusal: { code, message: message.slice(0, 512) } })
}

export function encodeOffer (offer: SnapshotOffer): Uint8Array {
  const { manifest } = offer
  const { meta } = manifest
  return encodeFrame(LinkFrame, {
    batches: [],
    offer: {
      clusterId: offer.clusterId, fromIncarnation: incarnationOf(offer.from), toIncarnation: incarnationOf(offer.to), term: offer.term,
      id: manifest.id, index: meta.index, snapshotTerm: meta.term, time: meta.time,
      configuration: encodeConfiguration(meta.configuration), configurationIndex: meta.configurationIndex,
      chunks: manifest.chunks, storedBytes: manifest.storedBytes, bytes: manifest.bytes, digest: manifest.digest,
      isStreamed: offer.isStreamed === true, isDisputed: offer.isDisputed === true
    }
  })
}

export function encodeAccept (next: number, window?: number): Uint8Array {
  return encodeFrame(LinkFrame, { batches: [], accept: { next, window } })
}
export function encodeChunk (chunk: SnapshotChunk): Uint8Array { return encodeFrame(LinkFrame, { batches: [], chunk }) }
export function encodeAck (next: number): Uint8Array { return encodeFrame(LinkFrame, { batches: [], ack: { next } }) }
export function encodeDone (): Uint8Array { return encodeFrame(LinkFrame, { batches: [], done: {} }) }

/** Decodes and checks a frame. Its bodies and chunks are views of `bytes`. Throws MalformedFrameError. */
export function decodeLinkFrame (bytes: Uint8Array): LinkFrame {
  const frame = decodeFrame('a link frame', LinkFrame, bytes)
  for (const b of frame.batches) checkClusterId(b.clusterId)
  if (frame.sealed !== undefined) for (const b of frame.sealed.boxes) checkBox(b)
  return frame
}

/**
 * Returns the hello in the first frame of a stream. `lane` is undefined if this version does not know it, and `salt` if the sender
 * does not support encryption.
 */
export function decodeHello (frame: LinkFrame): { major: number, minor: number, lane: Lane | undefined, salt: Uint8Array | undefined } {
  if (frame.hello === undefined) throw new MalformedFrameError('the stream does not begin with a hello')
  const { major, minor, lane, salt } = frame.hello
  return { major, minor, lane: lanes[lane - 1], salt: salt === undefined ? undefined : checkSalt(salt) }
}

/**
 * Decodes and checks a snapshot offer. `fromPeer` is the peer id of the connection, `toPeer` that of this node. The result has
 * its own copy of all bytes.
 */
export function decodeOffer (offer: Offer, fromPeer: string, toPeer: string): SnapshotOffer {
  checkClusterId(offer.clusterId)
  if (!/^[A-Za-z0-9_-]{1,64}$/.test(offer.id)) throw new MalformedFrameError('a snapshot id is not 1 to 64 characters of [A-Za-z0-9_-]')
  if (offer.digest.byteLength !== 32) throw new MalformedFrameError(`a snapshot digest has ${offer.digest.byteLength} bytes, expected 32`)
  if (offer.chunks > MAX_CHUNKS) throw new MalformedFrameError(`a snapshot has ${offer.chunks} chunks, the limit is ${MAX_CHUNKS}`)
  return {
    clusterId: offer.clusterId.slice(),
    from: memberId(fromPeer, checkedIncarnation(offer.fromIncarnation)),
    to: memberId(toPeer, checkedIncarnation(offer.toIncarnation)),
    term: checkedInteger(offer.term, 'term of a snapshot offer', 1),
    ...offer.isStreamed ? { isStreamed: true } : {},
    ...offer.isDisputed ? { isDisputed: true } : {},
    manifest: {
      id: offer.id,
      chunks: offer.chunks,
      storedBytes: checkedInteger(offer.storedBytes, 'stored bytes of a snapshot'),
      bytes: checkedInteger(offer.bytes, 'bytes of a snapshot'),
      digest: offer.digest.slice(),
      meta: {
        index: checkedInteger(offer.index, 'index of a snapshot', 1),
        term: checkedInteger(offer.snapshotTerm, 'term of a snapshot', 1),
        time: checkedInteger(offer.time, 'time of a snapshot'),
        configuration: decoding('the configuration of a snapshot', () => decodeConfiguration(offer.configuration.slice())),
        configurationIndex: checkedInteger(offer.configurationIndex, 'configuration index of a snapshot')
      }
    }
  }
}

function checkBox ({ clusterId, keyId, sequence }: SealedBox): void {
  checkClusterId(clusterId)
  checkKeyId(keyId)
  checkedInteger(sequence, 'sequence of a sealed box')
}

function checkClusterId (id: Uint8Array): void {
  if (id.byteLength !== CLUSTER_ID_BYTES) {
    throw new MalformedFrameError(`a cluster id has ${id.byteLength} bytes, expected ${CLUSTER_ID_BYTES}`)
  }
}
