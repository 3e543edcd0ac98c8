import { asError } from '../../errors.js'
import { atEndOfTurn } from '../../mesh/libp2p/end-of-turn.js'
import { FairQueue } from '../../scheduling/fair-queue.js'
import { freeWhenEncrypted } from '../../mesh/libp2p/spent-frames.js'
import { GATHERED_FRAME_BYTES } from '../stream/frames.js'
import { hasOwnBuffer } from '../stream/writer.js'
import { PacedSender } from '../stream/paced-sender.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { SharedLimit } from '../../scheduling/shared-limit.js'
import type { FramedStream } from '../stream/framed-stream.js'

export interface OutboxInit<T> {
  readonly maxFrameBytes: number
  /** Gives a backlog its turns. Without it, all is sent at once. */
  readonly scheduler?: Pick<Scheduler, 'serving'> | undefined
  /** Counts the queued bytes that are not urgent. */
  readonly limit?: SharedLimit
  /** Encodes the items of one frame. A large frame is freed when it has been sent. */
  readonly encode: (items: T[]) => Uint8Array
  /** Called with the items that have been handed to the stream. */
  readonly onSent?: (items: readonly T[]) => void
}

/**
 * Gathers everything that is sent on a stream in one turn of the event loop into one send, because a stream's cost is per send. If that is
 * too much for a frame, namespaces take turns by bytes.
 */
export class Outbox<T> {
  readonly #urgent = new FairQueue<string, T>()
  readonly #others: FairQueue<string, T>
  readonly #sender: PacedSender
  #ended = false

  constructor (private readonly framed: () => FramedStream | undefined, private readonly init: OutboxInit<T>) {
    this.#others = new FairQueue(init.limit)
    this.#sender = new PacedSender({
      sendableBytes: () => framed()?.writable === true ? this.bytes : 0,
      nextBytes: () => this.#urgent.length > 0 ? 0 : this.#others.nextBytes,
      sendFrame: maxBytes => this.#sendFrame(maxBytes)
    }, init.scheduler)
  }

  /** Number of queued bytes. They wait until the end of the turn, or longer if the peer reads too slowly. */
  get bytes (): number { return this.#urgent.bytes + this.#others.bytes }

  bytesOf (namespace: string): number { return this.#others.bytesOf(namespace) }

  /** Queues an item. `size` is the most bytes that it can take in a frame. An urgent item overtakes all that are not. */
  push (namespace: string, item: T, size: number, isUrgent = false): void {
    if (this.#ended) return
    const queue = isUrgent ? this.#urgent : this.#others
    queue.push(namespace, item, size)
    atEndOfTurn(this.flush)
  }

  /** Removes an item that has not been sent. */
  remove (namespace: string, item: T): void {
    this.#urgent.delete(namespace, item)
    this.#others.delete(namespace, item)
  }

  readonly flush = (): void => { this.#sender.flush() }

  /** Sends all that the stream takes at once, before it closes. */
  finish (): void { this.#sender.finish() }

  end (): void {
    this.#ended = true
    this.#urgent.drain()
    this.#others.drain()
  }

  #sendFrame (maxBytes: number): boolean {
    const framed = this.framed()
    if (framed === undefined) return false
    const items = this.#take(Math.min(maxBytes, this.init.maxFrameBytes, GATHERED_FRAME_BYTES, framed.slowPathBytes))
    let frame: Uint8Array
    try {
      frame = this.init.encode(items)
    } catch (err) {
      // An invalid item, which is a bug in its creator. Nothing here can tell which item it is, so close the stream with the error.
      framed.abort(asError(err))
      return false
    }
    if (hasOwnBuffer(frame)) freeWhenEncrypted(frame)
    if (!framed.send([frame])) return false
    this.init.onSent?.(items)
    return true
  }

  #take (maxBytes: number): T[] {
    if (this.#urgent.length === 0) return this.#others.take(maxBytes, MAX_FRAME_ITEMS)
    // One frame costs less than two.
    if (this.bytes <= maxBytes && this.#urgent.length + this.#others.length <= MAX_FRAME_ITEMS) {
      return [...this.#urgent.take(maxBytes), ...this.#others.take(maxBytes)]
    }
    return this.#urgent.take(maxBytes, MAX_FRAME_ITEMS)
  }
}

const MAX_FRAME_ITEMS = 8_192
