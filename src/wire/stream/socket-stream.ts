import { TypedEventEmitter } from 'main-event'
import type { Socket } from 'node:net'
import type { FrameSource } from './framed-stream.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { MessageStreamEvents, MessageStreamStatus } from '@libp2p/interface'

class MessageEvent extends Event {
  constructor (readonly data: Uint8Array) { super('message') }
}

class CloseEvent extends Event {
  constructor (readonly error: Error | undefined, readonly local: boolean) { super('close') }
}

/** A local socket with the interface of a libp2p stream, so that it can carry the same frames. */
export class SocketStream extends TypedEventEmitter<MessageStreamEvents> implements FrameSource {
  status: MessageStreamStatus = 'open'
  readableEnded = false
  /** There is no queue before the socket's own buffer. */
  readonly writeBufferLength = 0
  #error: Error | undefined
  #reading = false

  constructor (private readonly socket: Socket) {
    super()
    socket.on('error', error => { this.#error ??= error })
    socket.on('drain', () => { this.dispatchEvent(new Event('drain')) })
    socket.on('end', () => {
      this.readableEnded = true
      this.dispatchEvent(new Event('end'))
    })
    socket.on('close', () => {
      const local = this.status !== 'open'
      if (this.status !== 'aborted') this.status = this.#error === undefined ? 'closed' : 'reset'
      this.dispatchEvent(new CloseEvent(this.#error, local))
    })
  }

  get writeStatus (): 'writable' | 'closed' { return this.socket.writable ? 'writable' : 'closed' }
  get writableNeedsDrain (): boolean { return this.socket.writableNeedDrain }

  override addEventListener: TypedEventEmitter<MessageStreamEvents>['addEventListener'] = (type, listener, options) => {
    super.addEventListener(type, listener, options)
    // The socket is not read earlier, because the first data would be lost.
    if (type !== 'message' || this.#reading) return
    this.#reading = true
    this.socket.on('data', (bytes: Buffer) => { this.dispatchEvent(new MessageEvent(bytes)) })
  }

  send (data: Parameters<FrameSource['send']>[0]): boolean {
    if (!this.socket.writable) throw new Error('The local socket is closed')
    return this.socket.write(data.subarray())
  }

  /** Does nothing, because a socket without a reader drops what still arrives. */
  async closeRead (): Promise<void> {}

  async close ({ signal }: AbortOptions = {}): Promise<void> {
    if (this.socket.closed) return
    if (this.status === 'open') this.status = 'closing'
    const closed = new Promise<void>(resolve => { this.socket.once('close', () => { resolve() }) })
    const giveUp = (): void => { this.socket.destroy() }
    if (signal?.aborted === true) giveUp()
    else signal?.addEventListener('abort', giveUp, { once: true })
    this.socket.end()
    this.socket.resume()
    await closed
    signal?.removeEventListener('abort', giveUp)
  }

  abort (error: Error): void {
    this.status = 'aborted'
    this.#error ??= error
    this.socket.destroy()
  }
}
