import { asError } from '../../errors.js'
import { atEndOfTurn } from '../../libp2p/end-of-turn.js'
import { freeWhenEncrypted } from '../../libp2p/spent-frames.js'
import { GATHERED_FRAME_BYTES } from '../stream/frames.js'
import { hasOwnBuffer } from '../stream/writer.js'
import type { FramedStream } from '../stream/framed-stream.js'

export interface OutboxInit<T> {
  readonly maxFrameBytes: number
  /** Encodes the items of one frame. A large frame is freed when it has been sent. */
  readonly encode: (items: T[]) => Uint8Array
  /** Called with the items that have been handed to the stream. */
  readonly onSent?: (items: readonly T[]) => void
}

/** Gathers everything that is sent on a stream in one turn of the event loop into one send, because a stream's cost is per send. */
export class Outbox<T> {
  #items: T[] = []
  #sizes: number[] = []
  /** Number of urgent items. They are the first ones. */
  #urgent = 0
  #queued = 0
  #ended = false

  constructor (private readonly framed: () => FramedStream | undefined, private readonly init: OutboxInit<T>) {}

  /** Number of queued bytes. They wait until the end of the turn, or longer if the peer reads too slowly. */
  get bytes (): number { return this.#queued }

  /** Queues an item. `size` is the most bytes that it can take in a frame. An urgent item overtakes all that are not. */
  push (item: T, size: number, isUrgent = false): void {
    if (this.#ended) return
    if (isUrgent) {
      this.#items.splice(this.#urgent, 0, item)
      this.#sizes.splice(this.#urgent++, 0, size)
    } else {
      this.#items.push(item)
      this.#sizes.push(size)
    }
    this.#queued += size
    atEndOfTurn(this.flush)
  }

  /** Removes an item that has not been sent. */
  remove (item: T): void {
    const at = this.#items.indexOf(item)
    if (at < 0) return
    if (at < this.#urgent) this.#urgent--
    this.#items.splice(at, 1)
    this.#queued -= this.#sizes.splice(at, 1)[0]
  }

  readonly flush = (): void => {
    const framed = this.framed()
    while (this.#items.length > 0 && framed?.writable === true) {
      const items = this.#takeFrame()
      let frame: Uint8Array
      try {
        frame = this.init.encode(items)
      } catch (err) {
        // An invalid item, which is a bug in its creator. Nothing here can tell which item it is, so close the stream with the error.
        framed.abort(asError(err))
        return
      }
      if (hasOwnBuffer(frame)) freeWhenEncrypted(frame)
      if (!framed.send([frame])) return
      this.init.onSent?.(items)
    }
  }

  end (): void {
    this.#ended = true
    this.#items = []
    this.#sizes = []
    this.#queued = 0
  }

  #takeFrame (): T[] {
    const maxBytes = Math.min(this.init.maxFrameBytes, GATHERED_FRAME_BYTES)
    let count = 0
    let size = 0
    while (count < this.#items.length && count < MAX_FRAME_ITEMS) {
      const next = this.#sizes[count]
      if (count > 0 && size + next > maxBytes) break
      size += next
      count++
    }
    this.#queued -= size
    this.#urgent = Math.max(0, this.#urgent - count)
    this.#sizes.splice(0, count)
    return this.#items.splice(0, count)
  }
}

const MAX_FRAME_ITEMS = 8_192
