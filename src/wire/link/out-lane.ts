import { MalformedFrameError } from '../../errors.js'
import { FramedStream } from '../stream/framed-stream.js'
import { MAJOR, MINOR, encodeHello, encodePing } from './link-frames.js'
import { LaneQueue } from './lane-queue.js'
import { LinkSeal } from './link-seal.js'
import { PacedSender } from '../stream/paced-sender.js'
import { freeWhenEncrypted } from '../../mesh/libp2p/spent-frames.js'
import { hasOwnBuffer } from '../stream/writer.js'
import { isRemote } from '../../mesh/libp2p/this-machine.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { GroupKeyRings } from './group-key-rings.js'
import type { LinkCounters } from './link-stats.js'
import type { Lane } from './link-frames.js'
import type { Clock } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { MemberId, Message } from '../../raft/types.js'
import type { Connection, Stream } from '@libp2p/interface'

export interface OutLaneInit {
  readonly clock: Clock
  /** Gives a backlog its turns. Without it, all is sent at once. */
  readonly scheduler?: Pick<Scheduler, 'serving'> | undefined
  readonly counters: LinkCounters
  readonly maxQueueBytes: number
  readonly maxFrameBytes: number
  readonly self: string
  readonly peer: string
  readonly groups: GroupKeyRings
  /** Returns a new random salt for a stream. */
  readonly salt: () => Uint8Array
  /** Called with a frame that the peer sends back on the stream: its hello, or a refusal. */
  readonly onFrame: (frame: Uint8Array) => void
  readonly onUnencodable: (error: Error, messages: number) => void
  /** Called when the stream has closed, `livedMs` after it was opened. */
  readonly onClose: (livedMs: number, error?: Error) => void
}

/** A peer that has sent no salt after this time runs a version without encryption. */
const SALT_TIMEOUT_MS = 10_000

/**
 * `full`: dropped because the queue is full. `unsealable`: dropped because the peer does not support encryption. `remote`: dropped because
 * the group serves only this machine.
 */
export type PushResult = 'queued' | 'full' | 'unsealable' | 'remote'

/** One outgoing lane of a link: a stream on which only this node sends messages, and the queue of messages for it. */
export class OutLane {
  readonly #queue: LaneQueue
  readonly #sender: PacedSender
  #framed: FramedStream | undefined
  #via: Connection | undefined
  #isRemote = false
  #lastSent = 0
  #salt: Uint8Array | undefined
  #seal: LinkSeal | undefined
  #attachedAt = 0

  constructor (readonly lane: Lane, private readonly init: OutLaneInit) {
    this.#queue = new LaneQueue(init.maxQueueBytes, init.maxFrameBytes, init.groups, init.onUnencodable)
    this.#sender = new PacedSender({
      sendableBytes: () => this.#framed?.writable === true ? this.#queue.bytes : 0,
      nextBytes: () => this.#queue.nextBytes,
      sendFrame: maxBytes => {
        const frame = this.#queue.takeFrame(this.#seal, Math.min(maxBytes, this.#framed?.slowPathBytes ?? Infinity))
        if (frame !== undefined) this.#write(frame)
        return frame !== undefined
      }
    }, init.scheduler)
  }

  get attached (): boolean { return this.#framed !== undefined }
  get connection (): Connection | undefined { return this.#via }
  get queuedBytes (): number { return this.#queue.bytes }
  get roundTripMs (): number { return this.#framed?.roundTripMs ?? 0 }
  get empty (): boolean { return this.#queue.empty }

  attach (stream: Stream, connection: Connection): void {
    const opened = this.#attachedAt = this.init.clock.now()
    this.detach(new Error('replaced by a new stream'))
    const framed: FramedStream = new FramedStream(stream, {
      maxFrameBytes: this.init.maxFrameBytes,
      isUrgent: this.lane === 'control',
      onFrame: this.init.onFrame,
      onDrain: () => { this.flush() },
      onClose: error => {
        if (this.#framed !== framed) return
        this.#forget()
        this.init.onClose(this.init.clock.now() - opened, error)
      }
    })
    this.#framed = framed
    this.#via = connection
    this.#isRemote = isRemote(connection)
    const { counters, groups } = this.init
    if (this.#isRemote) counters.droppedNoLink += this.#queue.dropIf(({ clusterId }) => groups.localOnly(clusterId) !== undefined)
    this.#salt = this.init.salt()
    this.#write(encodeHello(this.lane, MAJOR, MINOR, this.#salt))
    this.flush()
  }

  /** Called with the peer's salt. From now on, sealed messages can be sent. */
  onPeerSalt (acceptorSalt: Uint8Array): void {
    const { groups, counters, self, peer } = this.init
    if (this.#salt === undefined || this.#seal !== undefined) throw new MalformedFrameError('the peer sent a second hello on one stream')
    const ends = { side: 'opener', opener: self, acceptor: peer, openerSalt: this.#salt, acceptorSalt } as const
    this.#seal = new LinkSeal(groups, counters, peer, { lane: this.lane, ...ends })
    this.flush()
  }

  push (clusterId: Uint8Array, from: MemberId, to: MemberId, message: Message, fingerprint?: Fingerprint): PushResult {
    if (this.#isRemote && this.attached && this.init.groups.localOnly(clusterId) !== undefined) {
      this.init.counters.droppedNoLink++
      return 'remote'
    }
    if (this.#seal === undefined && this.init.groups.sealed(clusterId) !== undefined && this.#peerCannotSeal) {
      this.init.counters.droppedUnsealed += 1 + this.#queue.dropSealed()
      return 'unsealable'
    }
    return this.#queue.push(clusterId, from, to, message, fingerprint) ? 'queued' : 'full'
  }

  /** Sends what is queued, unless the stream's buffer is full. Then the stream's `drain` event calls this again. */
  flush (): void { this.#sender.flush() }

  /**
   * Sends a ping if nothing else was sent for `idleMs`. Does nothing if the stream's buffer is full, because the ping
   * would arrive much too late.
   */
  pingIfIdle (idleMs: number, holding: boolean): void {
    if (this.#framed?.writable === true && this.init.clock.now() - this.#lastSent >= idleMs) this.#write(encodePing(holding))
  }

  /** Closes the stream, and drops the queued messages. */
  detach (error: Error): void {
    const framed = this.#framed
    this.#forget()
    framed?.abort(error)
  }

  async close (): Promise<void> {
    this.#sender.finish()
    const framed = this.#framed
    this.#forget()
    await framed?.close()
  }

  /** Drops the queued messages. There is no stream for them, or they would arrive too late to be useful. */
  drop (): void {
    this.init.counters.droppedNoLink += this.#queue.clear()
  }

  #forget (): void {
    this.#framed = undefined
    this.#via = undefined
    this.#salt = undefined
    this.#seal = undefined
    this.drop()
  }

  get #peerCannotSeal (): boolean { return this.#framed !== undefined && this.init.clock.now() - this.#attachedAt > SALT_TIMEOUT_MS }

  #write (frame: Uint8Array): void {
    const framed = this.#framed
    if (framed === undefined) return
    if (hasOwnBuffer(frame)) freeWhenEncrypted(frame)
    if (!framed.send([frame])) return
    this.#lastSent = this.init.clock.now()
    this.init.counters.sends++
    this.init.counters.framesOut++
    this.init.counters.bytesOut += frame.byteLength
  }
}
