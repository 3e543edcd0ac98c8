import { pipe } from 'it-pipe'
import { RecentAmount } from '../../base/recent-amount.js'
import { MalformedFrameError, TooLargeError, UnavailableError, errorFromWire, asError } from '../../errors.js'
import { freeWhenEncrypted } from '../../mesh/libp2p/spent-frames.js'
import { MAX_CHUNK_WINDOW } from '../../storage/group/chunks.js'
import { FramedStream } from '../stream/framed-stream.js'
import { hasOwnBuffer } from '../stream/writer.js'
import {
  BOX_OVERHEAD, MAJOR, MINOR, decodeLinkFrame, encodeBatches, encodeChunk, encodeDone, encodeHello, encodeOffer, decodeHello
} from './link-frames.js'
import type { SealedGroup } from './group-key-rings.js'
import type { LinkSeal } from './link-seal.js'
import type { LinkFrame } from './pb/transport.js'
import type { SnapshotOffer } from './types.js'
import type { Clock } from '../../base/async/clock.js'
import type { SnapshotChunk } from '../../storage/types.js'
import type { Stream } from '@libp2p/interface'

/** Number of chunks that a near receiver has not stored yet. Keeps both disks busy, and limits what waits in memory. */
const CHUNK_WINDOW = 4
/** The most bytes that a frame needs besides a chunk's data: tags, sequence number and hash. */
const CHUNK_OVERHEAD = 128

/** The keys and salt for sending a snapshot of a group with encryption keys. */
export interface SnapshotSealing {
  readonly group: SealedGroup
  /** This node's salt for the stream. */
  readonly salt: Uint8Array
  /** Creates the seal of the stream, once the receiver's salt has arrived. */
  readonly createSeal: (receiverSalt: Uint8Array) => LinkSeal
}

interface SendOptions {
  readonly signal: AbortSignal
  readonly clock: Clock
  readonly maxFrameBytes: number
  readonly sealing?: SnapshotSealing
}

/**
 * Sends a snapshot over its own stream:
 *
 * 1. The sender offers the snapshot.
 * 2. The receiver accepts, and says which chunk it needs first and how many may be unacknowledged.
 * 3. The sender sends the chunks. It is ahead of the acknowledgements by {@link CHUNK_WINDOW}, plus those of the last round trip.
 * 4. Both sides say that they are done.
 *
 * Rejects if the receiver refuses, the stream breaks or the signal aborts. A later attempt continues after the last chunk
 * that the receiver has stored.
 */
export async function sendSnapshot (
  stream: Stream, offer: SnapshotOffer, chunks: (from: number) => AsyncIterable<SnapshotChunk>, options: SendOptions
): Promise<void> {
  const { signal } = options
  const sender = new Sender(stream, offer, options)
  const onAbort = (): void => { sender.fail(asError(signal.reason)) }
  signal.addEventListener('abort', onAbort)
  if (signal.aborted) onAbort()
  try {
    await sender.run(chunks)
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}

class Sender {
  readonly #framed: FramedStream
  readonly #description: string
  /** Number of all chunks. For a streamed snapshot, it is Infinity until the last chunk is read. */
  #total: number
  #acked: number | undefined
  readonly #recentlyAcked = new RecentAmount()
  /** The receiver's limit for unacknowledged chunks. */
  #maxWindow = CHUNK_WINDOW
  readonly #clock: Clock
  #done = false
  #failure: Error | undefined
  #wake: (() => void) | undefined
  #seal: LinkSeal | undefined
  readonly #maxFrameBytes: number
  readonly #sealing: SnapshotSealing | undefined

  constructor (stream: Stream, private readonly offer: SnapshotOffer, { clock, maxFrameBytes, sealing }: SendOptions) {
    this.#clock = clock
    this.#total = offer.isStreamed === true ? Infinity : offer.manifest.chunks
    this.#maxFrameBytes = maxFrameBytes
    this.#sealing = sealing
    this.#description = `snapshot ${offer.manifest.id} (index ${offer.manifest.meta.index}) to ${offer.to}`
    this.#framed = new FramedStream(stream, {
      maxFrameBytes,
      onFrame: bytes => { this.#onFrame(bytes) },
      onDrain: () => { this.#wake?.() },
      onClose: error => {
        const message = `the stream of ${this.#description} broke: try again, and the transfer continues where it stopped`
        this.#failure ??= new UnavailableError(message, { cause: error })
        this.#wake?.()
      }
    })
  }

  async run (chunks: (from: number) => AsyncIterable<SnapshotChunk>): Promise<void> {
    try {
      await this.#begin()
      await this.#waitUntil(() => this.#acked !== undefined)
      const first = this.#acked ?? 0
      if (first < this.#total) {
        await pipe(chunks(first), stored => this.#check(stored, first), async checked => { await this.#sendChunks(checked) })
      }
      await this.#waitUntil(() => this.#acked === this.#total && this.#framed.writable)
      this.#send(encodeDone())
      await this.#waitUntil(() => this.#done)
      await this.#framed.close()
    } catch (err) {
      this.#framed.abort(asError(err))
      throw err
    }
  }

  fail (error: Error): void {
    this.#failure ??= error
    this.#wake?.()
  }

  async #begin (): Promise<void> {
    if (this.#sealing === undefined) {
      this.#framed.send([encodeHello('snapshot'), encodeOffer(this.offer)])
      return
    }
    this.#framed.send([encodeHello('snapshot', MAJOR, MINOR, this.#sealing.salt)])
    await this.#waitUntil(() => this.#seal !== undefined)
    this.#send(encodeOffer(this.offer))
  }

  /** Passes the chunks on. Throws if the storage leaves one out, or if one is too large for a frame. */
  async * #check (chunks: AsyncIterable<SnapshotChunk>, first: number): AsyncGenerator<SnapshotChunk> {
    let next = first
    for await (const chunk of chunks) {
      if (chunk.seq !== next) {
        throw new MalformedFrameError(`the storage returned chunk ${chunk.seq} of ${this.#description}, expected ${next}`)
      }
      if (chunk.data.byteLength + CHUNK_OVERHEAD + BOX_OVERHEAD > this.#maxFrameBytes) {
        throw new TooLargeError(
          `chunk ${chunk.seq} of ${this.#description} has ${chunk.data.byteLength} bytes, ` +
          `over the frame limit of ${this.#maxFrameBytes}: set a larger limits.frameBytes, the same on all nodes`)
      }
      next++
      yield chunk
    }
    if (this.offer.isStreamed === true) this.#total = next
    if (next !== this.#total) {
      throw new MalformedFrameError(`the storage returned ${next} chunks of ${this.#description}, but its manifest says ${this.#total}`)
    }
  }

  /** Seals and sends each chunk when the receiver's window and the stream have room for it. */
  async #sendChunks (chunks: AsyncIterable<SnapshotChunk>): Promise<void> {
    for await (const chunk of chunks) {
      await this.#waitUntil(() => chunk.seq - (this.#acked ?? 0) < this.#window && this.#framed.writable)
      this.#send(encodeChunk(chunk))
    }
  }

  get #window (): number {
    return Math.min(CHUNK_WINDOW + this.#recentlyAcked.sum(this.#clock.now(), this.#framed.roundTripMs), this.#maxWindow)
  }

  #send (frame: Uint8Array): void {
    const seal = this.#seal
    const sealing = this.#sealing
    const sent = seal === undefined || sealing === undefined ? frame : encodeBatches([], [seal.box(sealing.group, frame)])
    if (hasOwnBuffer(sent)) freeWhenEncrypted(sent)
    this.#framed.send([sent])
  }

  /**
   * Opens a frame of the receiver. For a sealed snapshot, only its hello and a refusal may be unsealed, because the
   * receiver may not have the key.
   */
  #read (frame: LinkFrame): LinkFrame {
    if (this.#sealing === undefined) return frame
    if (frame.hello !== undefined && this.#seal === undefined) {
      const { salt } = decodeHello(frame)
      if (salt === undefined) {
        throw new MalformedFrameError('the peer sent no salt in its hello: it runs a version without encryption, upgrade it')
      }
      this.#seal = this.#sealing.createSeal(salt)
    }
    const [box] = frame.sealed?.boxes ?? []
    if (box === undefined || this.#seal === undefined) return { batches: [], refusal: frame.refusal }
    const opened = this.#seal.open(box)
    return 'frame' in opened ? opened.frame : { batches: [] }
  }

  #onFrame (bytes: Uint8Array): void {
    const { refusal, accept, ack, done } = this.#read(decodeLinkFrame(bytes))
    if (refusal !== undefined) this.fail(errorFromWire(refusal.code, `${this.#description} was refused: ${refusal.message}`))
    const next = accept?.next ?? ack?.next
    if (next !== undefined) {
      if (next > this.#total || next < (this.#acked ?? 0)) {
        throw new MalformedFrameError(
          `the receiver of ${this.#description} acknowledged chunks up to ${next} of ${this.#total}, after ${this.#acked ?? 0}`)
      }
      if (this.#acked !== undefined && next > this.#acked) {
        this.#recentlyAcked.add(next - this.#acked, this.#clock.now(), this.#framed.roundTripMs)
      }
      this.#acked = next
    }
    if (accept?.window !== undefined) this.#maxWindow = Math.min(Math.max(accept.window, 1), MAX_CHUNK_WINDOW)
    if (done !== undefined) this.#done = true
    this.#wake?.()
  }

  /**
   * Waits until the receiver's frames make `condition` true. Throws the first failure, because a refusal says more than the
   * closed stream that follows it.
   */
  async #waitUntil (condition: () => boolean): Promise<void> {
    while (!condition()) {
      if (this.#failure !== undefined) throw this.#failure
      await new Promise<void>(resolve => { this.#wake = resolve })
      this.#wake = undefined
    }
  }
}
