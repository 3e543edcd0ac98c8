import { BusyError, MalformedFrameError, RaftMeshError, UnavailableError, asError } from '../../errors.js'
import { MAX_CHUNK_WINDOW } from '../../storage/group/chunks.js'
import { takePart } from '../stream/frames.js'
import { decodeOffer, encodeAccept, encodeAck, encodeDone, encodeRefusal } from './link-frames.js'
import type { FramedStream } from '../stream/framed-stream.js'
import type { SnapshotChannel } from './snapshot-channel.js'
import type { LinkFrame } from './pb/transport.js'
import type { SnapshotOffer } from './types.js'
import type { SnapshotChunk, SnapshotStaging } from '../../storage/types.js'

/** Before an offer is accepted, its sender may be anybody, and has no reason to send more. */
const MAX_EARLY_STEPS = 4

/** The part of the node that a {@link SnapshotReceiver} uses. */
export interface ReceiverHost {
  /** Returns where to store an offered snapshot, or undefined to refuse it. */
  offered: (offer: SnapshotOffer) => Promise<SnapshotStaging | undefined>
  /** Called when all chunks are stored and verified. */
  received: (offer: SnapshotOffer) => Promise<void>
  failed: (peer: string, error: Error) => void
}

type Step = { kind: 'offer', offer: SnapshotOffer } | { kind: 'chunk', chunk: SnapshotChunk } | { kind: 'done' }

/**
 * Receives one snapshot. Frames are queued and handled one at a time, because storing a chunk waits for the disk. The sender's window
 * limits how many can wait. If the stream breaks, the stored chunks stay, and the next transfer of the same snapshot continues after them.
 */
export class SnapshotReceiver {
  readonly #steps: Step[] = []
  #working = false
  #over = false
  #offer: SnapshotOffer | undefined
  #staging: SnapshotStaging | undefined
  #finished = false

  constructor (
    private readonly framed: FramedStream,
    private readonly channel: Pick<SnapshotChannel, 'send'>,
    private readonly peer: string,
    private readonly self: string,
    private readonly host: ReceiverHost
  ) {}

  onFrame (frame: LinkFrame): void {
    if (frame.offer !== undefined) this.#push({ kind: 'offer', offer: decodeOffer(frame.offer, this.peer, this.self) })
    else if (frame.chunk !== undefined) {
      const { hash, data } = frame.chunk
      // The bytes are views of the frame, and have to wait for the disk.
      this.#push({ kind: 'chunk', chunk: { ...frame.chunk, hash: hash.slice(), data: takePart(data) } })
    } else if (frame.done !== undefined) this.#push({ kind: 'done' })
  }

  onClose (error?: Error): void {
    const broken = !this.#finished && !this.#over
    this.#over = true
    this.#steps.length = 0
    if (broken) this.host.failed(this.peer, error ?? new UnavailableError('the sender closed the stream'))
  }

  abort (error: Error): void {
    this.framed.abort(error)
  }

  #push (step: Step): void {
    const most = this.#staging === undefined ? MAX_EARLY_STEPS : MAX_CHUNK_WINDOW
    if (this.#steps.length > most) throw new MalformedFrameError(`the snapshot's sender has more than ${most} unacknowledged chunks`)
    this.#steps.push(step)
    if (!this.#working) void this.#work()
  }

  async #work (): Promise<void> {
    this.#working = true
    try {
      for (let step = this.#steps.shift(); step !== undefined && !this.#over; step = this.#steps.shift()) await this.#take(step)
    } catch (err) {
      this.#refuse(asError(err))
    } finally {
      this.#working = false
    }
  }

  async #take (step: Step): Promise<void> {
    if (step.kind === 'offer') {
      if (this.#offer !== undefined) throw new MalformedFrameError('the peer sent a second snapshot offer on one stream')
      this.#offer = step.offer
      const staging = await this.host.offered(step.offer)
      if (staging === undefined) throw new BusyError('this member does not need a snapshot of that group, or is installing another one')
      this.#staging = staging
      this.channel.send(encodeAccept(staging.next, MAX_CHUNK_WINDOW))
      return
    }
    if (this.#offer === undefined || this.#staging === undefined) {
      throw new MalformedFrameError(`the peer sent a snapshot ${step.kind} before its offer was accepted`)
    }
    if (step.kind === 'chunk') {
      await this.#staging.write(step.chunk)
      this.channel.send(encodeAck(this.#staging.next))
      return
    }
    await this.#staging.finish()
    await this.host.received(this.#offer)
    this.#finished = true
    this.channel.send(encodeDone())
  }

  #refuse (error: Error): void {
    if (this.#over) return
    this.#over = true
    this.host.failed(this.peer, error)
    this.framed.send([encodeRefusal(error instanceof RaftMeshError ? error.name : UnavailableError.name, error.message)])
    void this.framed.close()
  }
}
