import { Fifo } from '../../base/async/fifo.js'
import { hasFields } from './known-object.js'

/** Size of the window before the first measurement, and its limits, in bytes. */
const WINDOW = { first: 64 << 10, min: 16 << 10, max: 32 << 20 }
/** Time that data may wait in the queues of the path, in ms. On a path with a longer round trip, it may wait for that time. */
const QUEUE_MS = 100
/** Largest factor by which the window grows in one round trip. */
const GROWTH = 4
/** A ping follows each quarter of the window, and at most this many bytes. */
const MAX_STEP_BYTES = 1 << 20
/** Sends up to this size pass a full window, unless it is filled twice. */
const SMALL_BYTES = 2 << 10
/** A window is forgotten after this time without a measurement, in ms, because the path may have changed. */
const FORGET_MS = 10_000
/** The smallest window measures the round trip again after this many times the allowed delay. */
const MEASURE_AGAIN = 10
/** The id of all pings of a window. They are answered in order, and yamux numbers its own pings from 0. */
const PING_ID = 0x7fff_ffff

interface Data { readonly byteLength: number, readonly sublist: (start: number, end: number) => Data }

interface PacedStream {
  readonly writeStatus: string
  readonly sendWindowCapacity: number
  readonly onMuxerDrain: () => void
  sendData: (data: Data) => unknown
}

interface PingingMuxer {
  readonly sendPing: (id: number) => void
  handlePingResponse: (id: number) => void
  _newStream: (...args: unknown[]) => unknown
}

/** A ping on its way. Its response confirms all bytes that were sent before it. */
interface Ping {
  readonly sentAt: number
  /** Number of bytes since the previous ping. */
  readonly bytes: number
  /** Number of unconfirmed bytes before it. With 0, it measures the round trip of the empty path. */
  readonly ahead: number
  /** Time in which those bytes were sent, in ms. */
  readonly spanMs: number
}

/** A stream's access to the window of its connection. */
export interface Pacing {
  /** Undefined while the stream is not paced. */
  window: SendWindow | undefined
}

const streams = new WeakMap<object, { readonly pacing: Pacing, readonly window: SendWindow }>()

/** Makes a stream share the send window of its connection, and returns that. Undefined if the muxer is not patched. */
export function pace (stream: object): SendWindow | undefined {
  const known = streams.get(stream)
  if (known !== undefined) known.pacing.window = known.window
  return known?.window
}

export const pacingOf = (stream: object): Pacing => streams.get(stream)?.pacing ?? { window: undefined }

/** Gives a yamux muxer a send window. Returns false if the object does not have the expected form. */
export function addSendWindow (muxer: unknown): boolean {
  if (!hasFields(muxer, { _newStream: 'function', sendPing: 'function', handlePingResponse: 'function' })) return false
  const known = muxer as unknown as PingingMuxer
  const window = new SendWindow(() => { known.sendPing(PING_ID) })
  const { handlePingResponse, _newStream: newStream } = known
  known.handlePingResponse = id => { if (id !== PING_ID || !window.confirm()) handlePingResponse.call(known, id) }
  known._newStream = (...args) => {
    const stream = newStream.apply(known, args)
    if (hasFields(stream, { writeStatus: 'string', sendWindowCapacity: 'number', onMuxerDrain: 'function', sendData: 'function' })) {
      streams.set(stream, { pacing: limitSends(stream as unknown as PacedStream), window })
    }
    return stream
  }
  return true
}

function limitSends (stream: PacedStream): Pacing {
  const pacing: Pacing = { window: undefined }
  const { sendData } = stream
  stream.sendData = data => {
    const wanted = Math.min(data.byteLength, stream.sendWindowCapacity)
    // A stream that is closing has little time for its last data.
    if (pacing.window === undefined || wanted === 0 || stream.writeStatus !== 'writable') return sendData.call(stream, data)
    const bytes = pacing.window.take(stream, wanted)
    if (bytes === 0) return { sentBytes: 0, canSendMore: false }
    return sendData.call(stream, bytes < data.byteLength ? data.sublist(0, bytes) : data)
  }
  return pacing
}

/**
 * Limits the bytes that the paced streams of a connection have on their way, because nothing overtakes them in the buffers of the kernel
 * and the routers. The window is the amount that the path delivers in a round trip and a short wait.
 *
 * Pings between the data measure that, so the peer needs nothing but yamux. A ping before the data measures the round trip. It includes the
 * delays of busy processes, which a smaller window would not shorten.
 */
export class SendWindow {
  #size = WINDOW.first
  readonly #pings = new Fifo<Ping>()
  /** Streams that wait for room, in the order of their turns. */
  readonly #waiting = new Set<PacedStream>()
  #unconfirmed = 0
  /** Bytes since the last ping. */
  #unpinged = 0
  /** The shortest delay of any ping. */
  #shortestMs = Infinity
  /** The delay of the last ping on the empty path. */
  #emptyMs = Infinity
  /** The present round trip. It takes two slow pings to raise it, because one may have waited for a lost packet. */
  #roundTripMs = Infinity
  #roundTripAt = -Infinity
  #measuredAt = 0
  #hasQueue = false
  /** Whether data waits until the path is empty. */
  #isDraining = false

  constructor (private readonly sendPing: () => void) {}

  /** The size of the window if data had to wait at the last measurement, and otherwise Infinity. */
  get slowPathBytes (): number { return this.#hasQueue ? this.#size : Infinity }

  /** Returns whether these bytes may leave now, in one piece. */
  admits (bytes: number): boolean { return bytes <= this.#step && this.#hasRoom(bytes) }

  /** Counts the bytes that a stream may send now, and returns their number. With 0, the stream gets a `drain` event later. */
  take (stream: PacedStream, wanted: number): number {
    if (!this.#hasRoom(wanted)) {
      this.#waiting.add(stream)
      if (this.#unpinged > 0) this.#ping()
      return 0
    }
    this.#waiting.delete(stream)
    const bytes = Math.min(wanted, this.#step)
    this.count(bytes)
    return bytes
  }

  /** Counts bytes that are about to leave. */
  count (bytes: number): void {
    const isDue = this.#unpinged + bytes >= this.#step
    if (this.#pings.first === undefined ? isDue || this.#needsRoundTrip(bytes) : isDue && this.#unpinged > 0) this.#ping()
    this.#unpinged += bytes
    this.#unconfirmed += bytes
  }

  /** Handles the response to the oldest ping. Returns false if there is none. */
  confirm (): boolean {
    const ping = this.#pings.first
    if (ping === undefined) return false
    this.#pings.shift()
    this.#unconfirmed -= ping.bytes
    this.#measure(ping, performance.now())
    if (this.#pings.first === undefined) this.#isDraining = false
    for (const stream of [...this.#waiting]) {
      if (stream.writeStatus !== 'writable') this.#waiting.delete(stream)
      stream.onMuxerDrain()
    }
    return true
  }

  get #step (): number { return Math.min(this.#size >> 2, MAX_STEP_BYTES) }

  #needsRoundTrip (bytes: number): boolean { return bytes >= WINDOW.min && performance.now() - this.#roundTripAt > QUEUE_MS }

  #hasRoom (bytes: number): boolean {
    return bytes <= SMALL_BYTES ? this.#unconfirmed < 2 * this.#size : this.#unconfirmed < this.#size && !this.#isDraining
  }

  #ping (): void {
    const sentAt = performance.now()
    if (this.#pings.first === undefined) {
      // Less than a step was sent since the last response, and most of it long ago.
      this.#unconfirmed = this.#unpinged = 0
      if (sentAt - this.#measuredAt > FORGET_MS) this.#size = Math.min(this.#size, WINDOW.first)
    }
    const spanMs = sentAt - (this.#pings.first?.sentAt ?? sentAt)
    this.#pings.push({ sentAt, bytes: this.#unpinged, ahead: this.#unconfirmed, spanMs })
    this.#unpinged = 0
    this.sendPing()
  }

  #measure ({ sentAt, ahead, spanMs }: Ping, now: number): void {
    const delayMs = now - sentAt
    this.#shortestMs = Math.min(this.#shortestMs, delayMs)
    this.#roundTripMs = Math.min(ahead === 0 ? this.#emptyMs : this.#roundTripMs, delayMs)
    if (ahead === 0) {
      this.#emptyMs = delayMs
      this.#roundTripAt = now
      return
    }
    this.#measuredAt = now
    // The round trip includes the peer's queue. If each end allowed itself all of it, both queues could keep growing.
    const queueMs = Math.max(QUEUE_MS, this.#shortestMs, this.#roundTripMs / 2)
    const allowedMs = this.#roundTripMs + queueMs
    this.#hasQueue = delayMs - this.#roundTripMs >= queueMs / GROWTH
    // If earlier responses were held up, the bytes ahead had more time than the delay shows.
    const takenMs = Math.max(delayMs, spanMs)
    const isEmpty = takenMs - this.#shortestMs < queueMs / GROWTH
    const fitting = ahead * (isEmpty ? GROWTH : Math.min(allowedMs / takenMs, GROWTH))
    // A quick response to few bytes does not show that more would be slow. A single late one may be due to a pause.
    const size = delayMs <= allowedMs ? Math.max(this.#size, fitting) : Math.min(this.#size, Math.max(fitting, this.#size / 2))
    this.#size = Math.min(Math.max(Math.floor(size), WINDOW.min), WINDOW.max)
    // If the round trip has grown, even the smallest window seems too large.
    if (size < WINDOW.min && now - this.#roundTripAt > MEASURE_AGAIN * allowedMs) this.#isDraining = true
  }
}
