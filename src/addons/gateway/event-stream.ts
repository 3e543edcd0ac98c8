import { SharedLimit } from './shared-limit.js'
import { RaftMeshError } from '../../errors.js'
import { Reply } from './reply.js'
import type { Caller } from './callers.js'
import type { Backlog, Chunk } from './reply.js'
import type { Clock, Timer } from '../../base/async/clock.js'

/** One server-sent event. `data` is sent as JSON. */
export interface ServerEvent { readonly event: string, readonly data: unknown, readonly id?: string | number | undefined }

/** Produces the events of a stream, which may be encoded already. `signal` aborts when the stream ends. */
export type EventSource = (signal: AbortSignal) => AsyncIterable<ServerEvent | Chunk>

/** Interval of comments that keep an idle connection open, in ms. Proxies close connections after a minute without data. */
const COMMENT_MS = 15_000
/** Interval at which the streams are checked, in ms. */
const CHECK_MS = 1_000

/** How long a browser waits before it connects again after a temporary error, in ms. */
const RETRY_MS = 1_000

// Proxies such as nginx would otherwise collect events before they pass them on.
const headers = { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' }

const encoder = new TextEncoder()
const comment = encoder.encode(': still here\n\n')

/**
 * The open event streams of a gateway. A stream asks its source for the next event only when the client has read the one before.
 * A stream ends when its caller's session or token does.
 */
export class EventStreams {
  readonly #open = new Set<Stream>()
  readonly #limit: SharedLimit
  #timer: Timer | undefined

  constructor (private readonly clock: Clock, most: number, private readonly report: (error: unknown) => void, mostOfNamespace?: number) {
    this.#limit = new SharedLimit(most, 'open event streams', mostOfNamespace)
  }

  get size (): number { return this.#open.size }

  /** @throws HttpError if there are too many streams */
  respond (caller: Caller, source: EventSource, backlog?: Backlog): Reply {
    this.#limit.take(caller)
    const stream = new Stream(this.clock, caller, source, this.report, () => {
      this.#open.delete(stream)
      this.#limit.release(caller)
    })
    this.#open.add(stream)
    this.#watch()
    return new Reply(200, { ...headers }, stream.body, backlog)
  }

  close (): void {
    this.#timer?.cancel()
    for (const stream of [...this.#open]) stream.end()
  }

  #watch (): void {
    this.#timer ??= this.clock.setTimer(CHECK_MS, () => {
      this.#timer = undefined
      for (const stream of [...this.#open]) stream.check()
      if (this.#open.size > 0) this.#watch()
    })
  }
}

class Stream {
  readonly body: ReadableStream<Chunk>
  readonly #ending = new AbortController()
  readonly #events: AsyncIterator<ServerEvent | Chunk>
  #controller: ReadableStreamDefaultController<Chunk> | undefined
  /** When the last event or comment was sent. */
  #sentAt: number
  /** Whether the client has read everything, so that the stream waits for an event. */
  #isWaiting = false

  constructor (
    private readonly clock: Clock, private readonly caller: Caller, source: EventSource, report: (error: unknown) => void,
    private readonly onEnd: () => void
  ) {
    this.#sentAt = clock.now()
    this.#events = source(this.#ending.signal)[Symbol.asyncIterator]()
    this.body = new ReadableStream<Chunk>({
      start: controller => { this.#controller = controller },
      pull: async () => {
        this.#isWaiting = true
        try {
          const { done, value } = await this.#events.next()
          if (done === true) this.end()
          else {
            this.#isWaiting = false
            this.#send('event' in value ? () => encodeEvent(value) : value)
          }
        } catch (error) {
          // After an expected error, such as a closed node, the client connects again and gets the error as a response.
          if (!this.#ending.signal.aborted && !(error instanceof RaftMeshError)) report(error)
          this.end()
        }
      },
      cancel: () => { this.end() }
    }, { highWaterMark: 0 })
  }

  /** Ends the stream if its caller has no right to it any more. Otherwise keeps an idle connection open. */
  check (): void {
    const idleMs = this.clock.now() - this.#sentAt
    // The size is negative while the client has not read the last comment.
    const isRead = this.#isWaiting && this.#controller?.desiredSize === 0
    if (!this.caller.isValid()) this.end()
    else if (isRead && idleMs >= COMMENT_MS) this.#send(comment)
  }

  end (): void {
    if (this.#ending.signal.aborted) return
    this.#ending.abort(new Error('the event stream has ended'))
    this.onEnd()
    // Lets the source clean up, also if nobody is waiting for its next event.
    this.#events.return?.().catch(() => { /* it has ended with an error */ })
    try {
      this.#controller?.close()
    } catch { /* the client has closed it */ }
  }

  #send (chunk: Chunk): void {
    if (this.#ending.signal.aborted) return
    this.#sentAt = this.clock.now()
    this.#controller?.enqueue(chunk)
  }
}

/** Returns a stream that only reports a temporary error. `EventSource` connects again after it, but gives up after any status but 200. */
export function retryLater (error: { name: string, message: string }): Reply {
  const event = encodeEvent({ event: 'unavailable', data: error })
  return new Reply(200, { ...headers }, Buffer.concat([encoder.encode(`retry: ${RETRY_MS}\n`), event]))
}

/** Advances the id at which a client resumes. A block without data is not an event. */
export function encodeProgress (id: number): Uint8Array { return encoder.encode(`: no change\nid: ${id}\n\n`) }

/** JSON contains no line breaks, so the data is always one line. */
export function encodeEvent ({ event, data, id }: ServerEvent): Uint8Array {
  return encoder.encode(`${id === undefined ? '' : `id: ${id}\n`}event: ${event}\ndata: ${JSON.stringify(data)}\n\n`)
}
