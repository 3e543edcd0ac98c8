import { bounded } from '../base/async/signals.js'
import { RecentAmount } from '../base/recent-amount.js'
import { BusyError, programCause } from '../errors.js'
import { RequestLostError } from '../wire/index.js'
import type { Deadlines } from '../base/async/signals.js'

/** Bytes of unanswered writes that keep a leader busy. More would only wait in a queue, where their outcome is unknown to the caller. */
const WINDOW_BYTES = 4 * 1024 * 1024
/** Largest window, over a long distance. */
const MAX_WINDOW_BYTES = 16 * 1024 * 1024
/** A write travels to the leader, and from there to the followers, which are assumed to be as far away. */
const ROUND_TRIPS = 2
/** Smaller writes are not counted, because most of their cost does not depend on their size. */
const LARGE_WRITE_BYTES = 16 * 1024

export interface WindowedWrite {
  /** Names the peer and the namespace. */
  readonly target: string
  readonly bytes: number
  /** Round trip to the peer in ms, or 0 if it is short or unknown. */
  readonly roundTripMs: number
  /** Longest wait for room, in ms. */
  readonly waitMs: number
  readonly signal?: AbortSignal | undefined
}

interface Waiting { readonly bytes: number, start: () => void }
interface Window { bytes: number, size: number, readonly answered: RecentAmount, readonly waiting: Set<Waiting> }

/**
 * Limits the bytes of the writes that this node has sent to one namespace of a peer. Further writes wait here, in order. A write that waits
 * too long was not sent, so it is refused. For a distant peer, the window grows by the writes that were answered while one is on its way.
 */
export class WriteWindows {
  readonly #windows = new Map<string, Window>()

  constructor (private readonly deadlines: Deadlines) {}

  /** Returns whether a write must use {@link run}. A small one must only while it could overtake others. */
  concerns (bytes: number): boolean { return bytes >= LARGE_WRITE_BYTES || this.#windows.size > 0 }

  /**
   * Calls `makeRequest` as soon as there is room.
   *
   * @throws BusyError if there is none in time
   */
  async run<T> (write: WindowedWrite, makeRequest: () => Promise<T>): Promise<T> {
    const { target, bytes } = write
    const window = this.#windows.get(target) ?? { bytes: 0, size: WINDOW_BYTES, answered: new RecentAmount(), waiting: new Set<Waiting>() }
    if (window.waiting.size === 0 && bytes < LARGE_WRITE_BYTES) return await makeRequest()
    this.#windows.set(target, window)
    const waiting = { bytes, start: () => {} }
    try {
      if (window.waiting.size === 0 && fits(window, bytes)) window.bytes += bytes
      else await this.#wait(window, waiting, write)
      const response = await makeRequest()
      const answered = window.answered.add(bytes, this.deadlines.clock.now(), ROUND_TRIPS * write.roundTripMs)
      window.size = Math.min(WINDOW_BYTES + answered, MAX_WINDOW_BYTES)
      return response
    } finally {
      if (!window.waiting.delete(waiting)) window.bytes -= bytes
      this.#startNext(target, window)
    }
  }

  async #wait (window: Window, waiting: Waiting, { target, waitMs, signal }: WindowedWrite): Promise<void> {
    window.waiting.add(waiting)
    await bounded(new Promise<void>(resolve => { waiting.start = resolve }), {
      deadlines: this.deadlines,
      ms: waitMs,
      signal,
      late: () => new BusyError(`${target} is overloaded, and has not answered earlier writes of ${window.bytes} bytes: send fewer`),
      aborted: cause => new RequestLostError('the request was aborted before it was sent', false, programCause(cause))
    })
  }

  #startNext (target: string, window: Window): void {
    for (const waiting of window.waiting) {
      if (!fits(window, waiting.bytes)) return
      window.waiting.delete(waiting)
      window.bytes += waiting.bytes
      waiting.start()
    }
    if (window.bytes === 0) this.#windows.delete(target)
  }
}

const fits = (window: Window, bytes: number): boolean => window.bytes === 0 || window.bytes + bytes <= window.size
