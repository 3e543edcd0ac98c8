import { UNLIMITED_SHARE } from '../../scheduling/scheduler.js'
import type { Scheduler, Share } from '../../scheduling/scheduler.js'

/** Up to this many bytes are sent at once, because sending them costs less than waiting for a turn. */
export const UNPACED_BYTES = 16 * 1024

/** The queue of one stream. */
export interface FrameQueue {
  /** Returns the number of queued bytes, or 0 while the stream takes none. */
  readonly sendableBytes: () => number
  /** Returns the size of the item whose turn it is. */
  readonly nextBytes: () => number
  /** Encodes, seals and sends a frame with the next item, and with more up to `maxBytes`. Returns false if it could not. */
  readonly sendFrame: (maxBytes: number) => boolean
}

/**
 * Sends a backlog in steps of the scheduler, a frame at a time, because sealing and copying a megabyte takes milliseconds. A small item
 * whose turn it is does not wait for a step.
 *
 * All streams of a node have one share. Their queues already take namespaces in turn, and with the share of a busy namespace, a stream
 * would wait behind all other work of that one.
 */
export class PacedSender {
  readonly #share: Share
  #isWaiting = false

  constructor (private readonly queue: FrameQueue, scheduler: Pick<Scheduler, 'serving'> | undefined) {
    // The name of a namespace begins with a slash.
    this.#share = scheduler?.serving('streams') ?? UNLIMITED_SHARE
  }

  /** Sends what is queued, now or in later steps. Call it again when a full stream has drained. */
  flush (): void {
    const { queue } = this
    for (let bytes = queue.sendableBytes(); bytes > 0; bytes = queue.sendableBytes()) {
      if (bytes > UNPACED_BYTES && this.#share.isOver) {
        this.#wait()
        if (queue.nextBytes() <= UNPACED_BYTES) queue.sendFrame(UNPACED_BYTES)
        return
      }
      if (!queue.sendFrame(Infinity)) return
    }
  }

  /** Sends all that the stream takes at once, before it closes. */
  finish (): void {
    while (this.queue.sendableBytes() > 0) if (!this.queue.sendFrame(Infinity)) return
  }

  #wait (): void {
    if (this.#isWaiting) return
    this.#isWaiting = true
    this.#share.run(() => {
      this.#isWaiting = false
      if (this.queue.sendableBytes() > 0 && this.queue.sendFrame(Infinity)) this.flush()
    })
  }
}
