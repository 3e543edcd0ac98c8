import { Socket } from 'node:net'
import { isRead } from './exchange.js'
import { discard, Offer, Reply } from './reply.js'
import { TICK_MS } from './send-budget.js'
import type { Caller } from './callers.js'
import type { Exchange } from './exchange.js'
import type { Chunk } from './reply.js'
import type { Holder, RouteUse, SendBudget } from './send-budget.js'

/** Size of a page of rows or events. A stream that is behind has one in memory, besides its unsent bytes. */
export const PAGE_BYTES = 1 << 20
/** A response or event up to this size never waits for room. */
const SMALL_BYTES = 16 << 10
/** A longer body goes to its socket in slices, which show whether the client reads. */
const SLICE_BYTES = 64 << 10
/** Each smaller response lowers the expected size of a route by this factor. */
const DECAY = 7 / 8

/**
 * A client that takes no slice for this long loses its connection, in ms. On a fast link, the kernel takes the next one only when the
 * client has read over a megabyte, so a shorter time would cut off those that read steadily.
 */
export const STALLED_MS = { ifFull: 15_000, always: 60_000 } as const
/**
 * Reserved room is given back after this time without output, in ms, because the response waits for an event, a lock or a leader. While the
 * process is busy, the response may only be waiting for the CPU.
 */
const RESERVED_MS = { idle: 100, always: 2_000 }
/** A stream that has held room for this long queues again if others wait, in ms. By then, a stalled one has lost its connection. */
const TURN_MS = STALLED_MS.ifFull + 5_000

const NOTHING = new Uint8Array(0)

/** The tick at which a connection has last taken bytes. A pipelined response is not stalled while the one before it moves. */
const movedAt = new WeakMap<Socket, number>()

/** Takes one response from its request to its socket, and keeps it within the budget of the gateway. */
export class Delivery implements Holder {
  /** Empty for a request without credentials. */
  caller = ''
  /** Room for what is being built, or for the page of a stream. */
  #reserved = 0
  #unsent = 0
  #reservedAt = 0
  #changedAt = 0
  /** `idleMs` of the budget at the last change. */
  #idleBefore = 0
  #source: ReadableStreamDefaultReader<Chunk> | undefined
  #controller: ReadableStreamDefaultController<Uint8Array> | undefined
  #isOver = false

  constructor (private readonly budget: SendBudget, private readonly exchange: Exchange, readonly route: RouteUse) {}

  /**
   * Waits for as much room as the latest responses of the route have needed, and builds the response. If a read is much larger and does not
   * fit, it is dropped, and built again when there is room.
   */
  async build ({ tenant, principal }: Caller, build: () => Promise<Reply>): Promise<Reply> {
    this.caller = tenant?.hasNeighbours === true ? tenant.namespace : principal
    for (let mayRepeat = isRead(this.exchange.request), bytes = this.route.expected; ; mayRepeat = false) {
      const turn = this.#isSmall(bytes) ? undefined : this.#reserve(bytes)
      if (turn !== undefined) {
        await turn
        this.exchange.signal().throwIfAborted()
      }
      let reply: Reply | undefined = await build()
      bytes = sizeOf(reply)
      this.route.expected = Math.max(bytes, Math.floor(this.route.expected * DECAY))
      if (!mayRepeat || bytes <= 2 * this.#reserved || this.#fits(bytes)) return reply
      discard(reply)
      // A suspended function keeps its variables alive.
      reply = undefined
    }
  }

  /** Returns the reply to hand to the server. Its body is counted until the socket has taken it. */
  send (reply: Reply): Reply {
    const { status, headers, body, backlog } = reply
    const bytes = sizeOf(reply)
    if (body instanceof ReadableStream) {
      this.#source = body.getReader()
      this.#reservedAt = this.budget.ticks
      // The one byte lets the budget notice a stream that nobody begins to read.
      this.#hold(bytes, 1)
      return new Reply(status, headers, this.#slices(NOTHING, backlog === 'unread'))
    }
    this.#hold(0, bytes)
    if (body === null || bytes <= SLICE_BYTES) {
      this.#finish()
      return reply
    }
    headers['content-length'] = String(bytes)
    return new Reply(status, headers, this.#slices(typeof body === 'string' ? Buffer.from(body) : body, false))
  }

  check (): void {
    const quietMs = this.#msSince(this.#changedAt)
    if (this.#unsent === 0) {
      if (this.#reserved > 0) {
        if (this.budget.idleMs - this.#idleBefore >= RESERVED_MS.idle || quietMs >= RESERVED_MS.always) this.#hold(0, 0)
      } else if (this.exchange.signal().aborted) this.budget.withdraw(this)
      return
    }
    const socket = this.#socket
    const stalledMs = Math.min(quietMs, this.#msSince((socket && movedAt.get(socket)) ?? 0))
    if (socket?.destroyed === true || stalledMs >= STALLED_MS[this.budget.mustGiveWay(this) ? 'ifFull' : 'always']) {
      this.#cutOff(new Error('The gateway has ended this response, because nobody has read it: read the body, or cancel it'))
    } else if (this.#source !== undefined && this.#reserved === 0 && quietMs > TICK_MS) {
      // The client is falling behind, so the source is about to read whole pages.
      this.#reservedAt = this.budget.ticks
      this.#hold(PAGE_BYTES, this.#unsent)
    }
  }

  get #socket (): Socket | undefined {
    const socket = this.exchange.incoming?.socket
    return socket instanceof Socket ? socket : undefined
  }

  #msSince (tick: number): number { return (this.budget.ticks - tick) * TICK_MS }

  /** One connection can have thousands of pipelined responses, which have no socket until it is their turn. */
  #isSmall (bytes: number): boolean { return bytes <= (this.exchange.outgoing?.socket === null ? 0 : SMALL_BYTES) }

  #fits (bytes: number): boolean { return this.#isSmall(bytes) || this.budget.hasRoom(this, bytes) }

  #hold (reserved: number, unsent: number): void {
    if (this.#isOver) return
    this.#reserved = reserved
    this.#unsent = unsent
    this.#changedAt = this.budget.ticks
    this.#idleBefore = this.budget.idleMs
    this.budget.set(this, reserved + unsent)
  }

  /** Exchanges all that is held for a reservation. Returns undefined if there is room now, and otherwise a promise of its turn. */
  #reserve (bytes: number): Promise<void> | undefined {
    const take = (): void => {
      this.#reserved = bytes
      this.#reservedAt = this.#changedAt = this.budget.ticks
      this.#idleBefore = this.budget.idleMs
    }
    this.#hold(0, 0)
    if (this.budget.hasRoom(this, bytes)) {
      take()
      return void this.#hold(bytes, 0)
    }
    return new Promise(resolve => {
      this.budget.wait(this, bytes, hasRoom => {
        if (hasRoom) take()
        else if (this.#source !== undefined) this.#end()
        resolve()
      })
    })
  }

  /** Returns a stream of `rest` and then of the source. The server pulls a slice when its socket has taken the one before. */
  #slices (rest: Uint8Array, isBehind: boolean): ReadableStream<Uint8Array> {
    return new ReadableStream<Uint8Array>({
      start: controller => { this.#controller = controller },
      pull: async controller => {
        this.#noteProgress()
        if (rest.byteLength === 0 && this.#source !== undefined) {
          // An empty view would keep the last chunk alive while the stream is idle.
          rest = NOTHING
          try {
            rest = await this.#nextChunk(this.#source, isBehind) ?? NOTHING
          } catch (error) {
            this.#cutOff(error)
          }
          isBehind = false
        }
        if (this.#isOver) return
        if (rest.byteLength === 0) {
          controller.close()
          return this.#finish()
        }
        controller.enqueue(rest.subarray(0, SLICE_BYTES))
        rest = rest.subarray(SLICE_BYTES)
      },
      cancel: () => { this.#end() }
    }, { highWaterMark: 0 })
  }

  async #nextChunk (source: ReadableStreamDefaultReader<Chunk>, isBehind: boolean): Promise<Uint8Array | undefined> {
    const isTurnOver = this.#reserved > 0 && this.budget.waiting > 0 && this.#msSince(this.#reservedAt) >= TURN_MS
    if (isBehind || isTurnOver) await this.#reserve(PAGE_BYTES)
    else this.#hold(this.#reserved, 0)
    let { value: chunk } = await source.read()
    if (chunk instanceof Offer && this.#reserved === 0 && !this.#isSmall(chunk.size / chunk.readers) && !this.#fits(chunk.size)) {
      chunk.drop()
      await this.#reserve(chunk.size + PAGE_BYTES)
      chunk = (await source.read()).value
    }
    if (chunk instanceof Offer) chunk = chunk.take()
    if (chunk === undefined || this.#isOver) return undefined
    let bytes = typeof chunk === 'function' ? chunk() : chunk
    // Bytes that exist already would need the same memory while they wait.
    if (typeof chunk === 'function' && this.#reserved === 0 && !this.#fits(bytes.byteLength)) {
      const turn = this.#reserve(bytes.byteLength + PAGE_BYTES)
      bytes = NOTHING
      await turn
      if (this.#isOver) return undefined
      bytes = chunk()
    }
    this.#hold(Math.min(this.#reserved, PAGE_BYTES), bytes.byteLength)
    return bytes
  }

  #noteProgress (): void {
    const socket = this.#socket
    this.#changedAt = this.budget.ticks
    if (socket !== undefined) movedAt.set(socket, this.#changedAt)
  }

  /** The server has the whole body. It may keep it for long, behind other responses of the connection. */
  #finish (): void {
    const { outgoing } = this.exchange
    this.#source = undefined
    if (outgoing === undefined || outgoing.destroyed || this.#unsent === 0) return this.#end()
    outgoing.on('close', () => {
      this.#noteProgress()
      this.#end()
    })
  }

  /** Ends the response so that its client cannot take it for a whole one. Hono's adapter would print the error of a stream. */
  #cutOff (reason: unknown): void {
    const socket = this.#socket
    if (socket === undefined) this.#controller?.error(reason)
    else socket.destroy()
    this.#end()
  }

  #end (): void {
    if (this.#isOver) return
    this.#isOver = true
    this.budget.withdraw(this)
    this.#source?.cancel().catch(() => { /* the source has failed, and has reported that */ })
  }
}

/** Returns the bytes that a reply has in memory. */
function sizeOf ({ body, backlog }: Reply): number {
  if (body instanceof ReadableStream) return backlog === 'loaded' ? PAGE_BYTES : 0
  return body === null ? 0 : Buffer.byteLength(body)
}
