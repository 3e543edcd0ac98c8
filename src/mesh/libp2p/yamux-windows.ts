import { StreamState } from '@chainsafe/libp2p-yamux/stream'
import { RecentAmount } from '../../base/recent-amount.js'
import { allowFrames } from './frame-limit.js'
import { hasFields } from './known-object.js'
import type { FrameLimit } from './frame-limit.js'

/** Largest window of a stream, and of one that carries a relayed connection, in bytes. */
const MAX_WINDOW_BYTES = 16 << 20
const MAX_RELAYED_WINDOW_BYTES = 8 << 20
/** Most bytes by which the windows of all relayed connections of a node exceed their fixed size. A relay may have to hold them. */
const RELAYED_BYTES = 64 << 20
/** A distant sender gets a window update for this many bytes. */
const UPDATE_BYTES = 128 << 10
/** Bytes by which a measurement may be too large. They are left out, so that a full path queues less than the fixed window. */
const MARGIN_BYTES = 2 * UPDATE_BYTES
/** With a shorter round trip, the fixed windows are large enough. */
const MIN_ROUND_TRIP_MS = 10
/** Limits the queue that a wrong measurement can cause. */
const MAX_ROUND_TRIP_MS = 500
/** Number of pings at the start of a distant connection. A single one may be late because a process was busy. */
const FIRST_PINGS = 3
const RELAY_PROTOCOLS = '/libp2p/circuit/relay/'

interface WindowedStream extends EventTarget {
  readonly protocol: string | undefined
  readonly state: StreamState
  readonly status: string
  readonly readStatus: string
  readonly recvWindowCapacity: number
  recvWindow: number
  maxStreamWindowSize: number
  maxReadBufferLength: number
  sendWindowUpdate: () => void
}

interface WindowedMuxer {
  readonly decoder: FrameLimit
  _newStream: (...args: unknown[]) => unknown
  ping: (...args: unknown[]) => Promise<number>
}

/** The round trip of a connection, in ms. 0 if it is short, or not known yet. */
interface Path { roundTripMs: number }

/** The bytes that one node can still add to the windows of relayed connections. */
export class WindowBudget {
  free = RELAYED_BYTES
}

const windows = new WeakMap<object, ReceiveWindow>()

/** Returns the shortest round trip of a stream's connection, in ms. 0 if it is below 10 ms, not known yet, or the muxer is not patched. */
export function roundTripOf (stream: object): number { return windows.get(stream)?.path.roundTripMs ?? 0 }

/** Returns whether a connection without a patched muxer is long. libp2p knows only its last ping, which load can delay. */
export function seemsFar (connection: { readonly rtt?: number, readonly streams: readonly object[] }): boolean {
  return (connection.rtt ?? 0) >= MIN_ROUND_TRIP_MS && !connection.streams.some(stream => windows.has(stream))
}

/** Lets the window of a stream follow the distance. Its reader must never pause it, so that the window takes no memory. */
export function allowWideWindow (stream: object): void {
  const window = windows.get(stream)
  if (window !== undefined) window.isAlwaysRead = true
}

/** Takes over the window updates of the new streams of a yamux muxer. Returns false if the object does not have the expected form. */
export function manageWindows (muxer: unknown, budget: WindowBudget): boolean {
  if (!hasFields(muxer, { _newStream: 'function', ping: 'function', decoder: 'object' })) return false
  const known = muxer as unknown as WindowedMuxer
  const path = measurePath(known)
  const newStream = known._newStream
  known._newStream = (...args) => {
    const stream = newStream.apply(known, args)
    if (isWindowedStream(stream)) windows.set(stream, new ReceiveWindow(stream, path, budget, known.decoder))
    return stream
  }
  return true
}

function isWindowedStream (value: unknown): value is WindowedStream {
  return hasFields(value, {
    state: 'number', status: 'string', readStatus: 'string', recvWindow: 'number', recvWindowCapacity: 'number',
    maxStreamWindowSize: 'number', maxReadBufferLength: 'number', sendWindowUpdate: 'function', getSendFlags: 'function'
  })
}

/** Follows the pings that yamux sends to keep a connection alive. Only the fastest counts, because the others have waited in queues. */
function measurePath (muxer: WindowedMuxer): Path {
  const path = { roundTripMs: 0 }
  const { ping } = muxer
  let shortest = MAX_ROUND_TRIP_MS
  let pings = 0
  muxer.ping = async (...args) => {
    for (;;) {
      const ms = await ping.apply(muxer, args)
      shortest = Math.min(shortest, ms)
      path.roundTripMs = shortest < MIN_ROUND_TRIP_MS ? 0 : shortest
      if (++pings >= FIRST_PINGS || path.roundTripMs === 0) return ms
    }
  }
  return path
}

/**
 * Decides when a stream lets its sender send more, and how much.
 *
 * The window of a distant stream is its fixed size plus the bytes that arrived in the last round trip. A larger one would only fill the
 * queues of the path, where heartbeats wait behind it. Only the receiver decides, so a node never gets more than it can buffer.
 */
class ReceiveWindow {
  isAlwaysRead = false
  readonly #sendUpdate: () => void
  readonly #fixedBytes: number
  #arrived: RecentAmount | undefined
  /** The capacity that was left when the arrived bytes were last counted. */
  #counted: number
  #countedAt = 0
  /** Bytes that this stream has taken from the budget. */
  #borrowed = 0

  constructor (
    private readonly stream: WindowedStream, readonly path: Path, private readonly budget: WindowBudget, private readonly frames: FrameLimit
  ) {
    this.#sendUpdate = stream.sendWindowUpdate.bind(stream)
    this.#fixedBytes = stream.maxStreamWindowSize
    this.#counted = stream.recvWindowCapacity
    stream.sendWindowUpdate = () => { this.#update() }
  }

  /** Called after each data frame, and when the stream is opened or resumed. */
  #update (): void {
    const { stream } = this
    // In other states, an update has a flag that opens the stream, or must not be sent at all.
    if (stream.state !== StreamState.Established && stream.state !== StreamState.Paused) this.#grant()
    else if (this.#arrived !== undefined || (this.path.roundTripMs > 0 && this.#mayGrow)) this.#followDistance()
    else if (!this.#isPaused && stream.recvWindowCapacity <= stream.recvWindow / 2) this.#grant()
  }

  get #mayGrow (): boolean { return this.isAlwaysRead || this.stream.protocol?.startsWith(RELAY_PROTOCOLS) === true }

  /** Not by `state`: yamux loses a pause that begins while `resume` hands out the buffered data. */
  get #isPaused (): boolean { return this.stream.readStatus === 'paused' }

  #followDistance (): void {
    const { stream, path } = this
    const arrived = this.#arrived ??= new RecentAmount()
    const capacity = stream.recvWindowCapacity
    const now = performance.now()
    if (this.#counted - capacity >= UPDATE_BYTES) {
      // yamux hands out only complete frames. On a slow path, a part of a large one has arrived before the last round trip.
      const recentPart = Math.min(path.roundTripMs / Math.max(now - this.#countedAt, 1), 1)
      arrived.add(Math.floor((this.#counted - capacity) * recentPart), now, path.roundTripMs)
      this.#counted = capacity
      this.#countedAt = now
    } else if (capacity > this.#fixedBytes - UPDATE_BYTES) return
    // A closed stream can still be resumed, but has returned its part of the budget.
    if (this.#isPaused || stream.status !== 'open') return
    const wanted = Math.max(arrived.sum(now, path.roundTripMs) - MARGIN_BYTES, 0)
    const extra = this.isAlwaysRead ? wanted : this.#borrow(Math.min(wanted, MAX_RELAYED_WINDOW_BYTES - this.#fixedBytes))
    stream.recvWindow = stream.maxStreamWindowSize = Math.min(this.#fixedBytes + extra, MAX_WINDOW_BYTES)
    allowFrames(this.frames, stream.recvWindow)
    this.#grant()
  }

  /** Has yamux fill up the window. */
  #grant (): void {
    const before = this.stream.recvWindowCapacity
    this.#sendUpdate()
    this.#counted += this.stream.recvWindowCapacity - before
  }

  /**
   * Raises this stream's part of the budget to `bytes`, or as far as it can. Returns how many of them the stream may use. It keeps its part
   * until it closes, because a relay may still hold the data in the queue of the other stream.
   */
  #borrow (bytes: number): number {
    const { stream, budget } = this
    const more = Math.min(bytes - this.#borrowed, budget.free)
    if (more > 0) {
      if (this.#borrowed === 0) stream.addEventListener('close', () => { budget.free += this.#borrowed }, { once: true })
      this.#borrowed += more
      budget.free -= more
      // A paused stream is reset if its buffer overflows.
      stream.maxReadBufferLength += more
    }
    return Math.min(bytes, this.#borrowed)
  }
}
