import { Socket } from 'node:net'
import { HttpError } from './http-errors.js'
import type { IncomingMessage } from 'node:http'

/**
 * Keeps the requests of one connection in order. A client of HTTP/1.1 may send them without waiting for responses, and Node starts them
 * all at once. But only reads may run at the same time (RFC 9112, section 9.3.2).
 */
export class Pipeline {
  readonly #waiting: Array<{ readonly isRead: boolean, readonly start: () => void }> = []
  #running = 0
  #isWriting = false

  /**
   * Returns undefined if a request may start now, and otherwise a promise of its turn. Call `leave` when it has its response.
   *
   * @throws HttpError if `most` requests are waiting. Node goes on reading requests until their responses pile up
   */
  enter (isRead: boolean, most: number): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#tryStart(isRead)) return undefined
    if (this.#waiting.length >= most) {
      const message = `This connection has ${most} requests that wait for earlier ones: wait for their responses`
      throw new HttpError(429, 'BusyError', message, { 'Retry-After': '1' })
    }
    return new Promise(resolve => { this.#waiting.push({ isRead, start: resolve }) })
  }

  leave (): void {
    this.#running--
    while (this.#waiting.length > 0 && this.#tryStart(this.#waiting[0].isRead)) this.#waiting.shift()?.start()
  }

  #tryStart (isRead: boolean): boolean {
    if (this.#running > 0 && (this.#isWriting || !isRead)) return false
    this.#running++
    this.#isWriting = !isRead
    return true
  }
}

const pipelines = new WeakMap<Socket, Pipeline>()

/** Returns the pipeline of a request's connection. The streams of HTTP/2 have no order, and neither have imitations of a request. */
export function pipelineOf (incoming: IncomingMessage | undefined): Pipeline | undefined {
  if (incoming?.httpVersionMajor !== 1 || !(incoming.socket instanceof Socket)) return undefined
  let pipeline = pipelines.get(incoming.socket)
  if (pipeline === undefined) pipelines.set(incoming.socket, pipeline = new Pipeline())
  return pipeline
}
