import type { Socket } from 'node:net'

/** One direction between two endpoints, shared by all connections between them. `cuts` is the number of faults that cut it now. */
export interface Road { cuts: number, delayMs: number }

/** Maximum bytes to keep for a slow or disconnected receiver. Then the sender's own buffers fill, like on a real network. */
const MAX_HELD = 1 << 20

interface Held { readonly dueAt: number, readonly bytes: Buffer | undefined }

/**
 * One direction of a proxied connection. While its road is cut, it holds back all bytes and the end of the connection, because nobody can
 * notice across a partition that the other side is gone.
 */
export class Lane {
  readonly #held: Held[] = []
  #bytes = 0
  #timer: NodeJS.Timeout | undefined
  #full = false

  constructor (private readonly from: Socket, private readonly to: Socket, private readonly road: Road, private readonly maxHeld = MAX_HELD) {
    from.on('data', (bytes: Buffer) => { this.#hold(bytes) })
    // This also happens after a reset, which causes 'error' and then 'close'.
    from.on('close', () => { this.#hold(undefined) })
    from.on('error', () => { /* 'close' follows. */ })
    to.on('drain', () => { this.#full = false; this.pump() })
    to.on('close', () => { clearTimeout(this.#timer) })
  }

  get heldBytes (): number { return this.#bytes }

  /** Forwards everything that is due. Call this after a change of the road. */
  pump (): void {
    clearTimeout(this.#timer)
    while (this.road.cuts === 0 && !this.#full && !this.to.destroyed) {
      const head = this.#held[0]
      if (head === undefined) break
      const wait = head.dueAt - performance.now()
      if (wait > 0) {
        this.#timer = setTimeout(() => { this.pump() }, wait)
        break
      }
      this.#held.shift()
      this.#pass(head.bytes)
    }
    if (this.#bytes < this.maxHeld && this.from.isPaused()) this.from.resume()
  }

  #hold (bytes: Buffer | undefined): void {
    this.#held.push({ dueAt: performance.now() + this.road.delayMs, bytes })
    this.#bytes += bytes?.length ?? 0
    if (this.#bytes >= this.maxHeld) this.from.pause()
    this.pump()
  }

  #pass (bytes: Buffer | undefined): void {
    if (bytes === undefined) {
      this.to.end()
      return
    }
    this.#bytes -= bytes.length
    this.#full = !this.to.write(bytes)
  }
}
