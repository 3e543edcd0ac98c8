import { DEFAULT_MAX_FRAME_BYTES, FrameDecoder, packFrames } from './frames.js'
import { asError } from '../../errors.js'
import { pace } from '../../mesh/libp2p/send-window.js'
import { readDirectly } from '../../mesh/libp2p/shortcuts.js'
import { allowWideWindow, roundTripOf } from '../../mesh/libp2p/yamux-windows.js'
import { systemClock } from '../../base/async/clock.js'
import { timeLimit } from '../../base/async/signals.js'
import type { PartialFrames } from './partial-frames.js'
import type { SendWindow } from '../../mesh/libp2p/send-window.js'
import type { Stream, StreamMessageEvent } from '@libp2p/interface'

/** Time to send the remaining data after the remote has closed its end. */
const CLOSE_TIMEOUT_MS = 5_000

/** The part of a libp2p stream that carries frames. A local socket has it too. */
export type FrameSource = Pick<Stream,
  'status' | 'writeStatus' | 'writableNeedsDrain' | 'readableEnded' | 'send' | 'closeRead' | 'close' | 'abort' |
  'writeBufferLength' | 'addEventListener' | 'removeEventListener'>

export interface FramedStreamInit {
  /** Called with each frame, which may be a view of a socket's buffer. If it throws, this stream is aborted. */
  readonly onFrame: (frame: Uint8Array) => void
  /** Called when the stream can accept more data again. */
  readonly onDrain?: () => void
  /** Called once when the stream has ended, with the error if there was one. */
  readonly onClose?: (error?: Error) => void
  readonly maxFrameBytes?: number
  /** Limits the memory for incomplete frames of all streams. */
  readonly partial?: PartialFrames
  /** The frames never wait for the send window, which the other streams of the connection share. */
  readonly isUrgent?: boolean
}

/**
 * A libp2p stream that carries frames. It avoids three traps of these streams: `send` throws after the stream has closed, `onDrain()` works
 * only once for each stream, and iterating over a stream hangs if the remote closed its end before.
 */
export class FramedStream {
  /** Number of frames, sends and bytes so far. */
  readonly counts = { framesIn: 0, bytesIn: 0, sends: 0, bytesOut: 0 }
  readonly #decoder: FrameDecoder
  readonly #window: SendWindow | undefined
  #over = false
  #started = false
  #reason: Error | undefined

  /** Callbacks start in a microtask, because the code that calls this constructor has no reference to the new object yet. */
  constructor (readonly stream: FrameSource, private readonly init: FramedStreamInit) {
    this.#decoder = new FrameDecoder(init.maxFrameBytes ?? DEFAULT_MAX_FRAME_BYTES)
    this.#window = init.isUrgent === true ? undefined : pace(stream)
    queueMicrotask(() => { this.#start() })
  }

  get closed (): boolean { return this.#over }

  /** Round trip to the peer in ms, or 0 if it is short or unknown. */
  get roundTripMs (): number { return roundTripOf(this.stream) }

  /** Most bytes to gather into one frame or request, so that the next one does not wait long. Infinity unless the path is slow. */
  get slowPathBytes (): number { return this.#window?.slowPathBytes ?? Infinity }

  /** Whether a frame is only partly sent or received, so that a new request or its response would wait. */
  get isBackedUp (): boolean { return this.stream.writeBufferLength > 0 || this.#decoder.held > 0 }

  /** False if the stream's buffer is full. Wait for `onDrain` then. */
  get writable (): boolean {
    const { stream } = this
    // yamux reports a drain at each window update, however much is still queued. That queue has no limit.
    return !this.#over && stream.writeStatus === 'writable' && !stream.writableNeedsDrain && stream.writeBufferLength === 0
  }

  /**
   * Sends all frames at once. Returns false if the stream has ended. If the stream's buffer is full, it still accepts the
   * frames, and buffers them.
   */
  send (frames: readonly Uint8Array[]): boolean {
    if (this.#over || frames.length === 0) return !this.#over
    const bytes = packFrames(frames)
    try {
      this.stream.send(bytes)
    } catch (err) {
      this.#finish(asError(err))
      return false
    }
    this.counts.sends++
    this.counts.bytesOut += bytes.byteLength
    return true
  }

  /** Sends the buffered data, then closes the stream. Resets it if that takes more than a second. Never rejects. */
  async close (): Promise<void> {
    const wasOver = this.#over
    this.#finish()
    if (wasOver) return
    const signal = timeLimit(systemClock, 1_000)
    try {
      // Nothing reads the stream any more. Without this, it would buffer what the remote still sends.
      await this.stream.closeRead({ signal })
      await this.stream.close({ signal })
    } catch (err) {
      this.stream.abort(asError(err))
    }
  }

  /** Resets the stream for both sides at once. */
  abort (error: Error): void {
    // Call this first, so that `onClose` gets this error and not the reset that follows.
    this.#finish(error)
    this.stream.abort(error)
  }

  #start (): void {
    this.#started = true
    if (this.#over) {
      this.init.onClose?.(this.#reason)
      return
    }
    const { stream } = this
    stream.addEventListener('drain', this.#onDrain)
    stream.addEventListener('idle', this.#onIdle)
    stream.addEventListener('close', this.#onStreamClose)
    stream.addEventListener('end', this.#onEnd)
    // Add this listener last, because it immediately gets the data that has been read already.
    stream.addEventListener('message', this.#onMessage)
    allowWideWindow(stream)
    readDirectly(stream, data => {
      // The decoder may free the data.
      const { byteLength } = data
      if (!this.#over) this.#onBytes(data)
      return byteLength
    })
    // The stream may have ended before the listeners were added. Those events do not come again.
    if (stream.status !== 'open' || stream.readableEnded) this.#finish()
  }

  readonly #onMessage = (event: StreamMessageEvent): void => {
    if (!this.#over) this.#onBytes(event.data)
  }

  #onBytes (data: StreamMessageEvent['data']): void {
    this.counts.bytesIn += data.byteLength
    const before = this.counts.framesIn
    try {
      for (const frame of this.#decoder.decode(data)) {
        this.counts.framesIn++
        this.init.onFrame(frame)
        if (this.#over) return
      }
      this.init.partial?.hold(this, this.#decoder.held, this.counts.framesIn > before)
    } catch (err) {
      this.abort(asError(err))
    }
  }

  readonly #onDrain = (): void => {
    if (!this.#over) this.init.onDrain?.()
  }

  // The stream's queue has become empty. Data that is sent during this event would stay in it.
  readonly #onIdle = (): void => { queueMicrotask(this.#onDrain) }

  readonly #onStreamClose = (event: Event & { error?: Error }): void => {
    this.#finish(event.error)
  }

  // The remote has closed its end for writing. These streams are only useful in both directions, so close this end too.
  readonly #onEnd = (): void => {
    if (this.#over) return
    this.#finish()
    this.stream.close({ signal: timeLimit(systemClock, CLOSE_TIMEOUT_MS) }).catch(err => { this.stream.abort(asError(err)) })
  }

  #finish (error?: Error): void {
    if (this.#over) return
    this.#over = true
    this.#reason = error
    this.init.partial?.hold(this, 0, false)
    this.stream.removeEventListener('message', this.#onMessage)
    this.stream.removeEventListener('drain', this.#onDrain)
    this.stream.removeEventListener('idle', this.#onIdle)
    this.stream.removeEventListener('close', this.#onStreamClose)
    this.stream.removeEventListener('end', this.#onEnd)
    if (this.#started) this.init.onClose?.(error)
  }
}
