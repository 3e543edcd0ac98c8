import { DefaultDeserializer, serialize } from 'node:v8'
import type { Socket } from 'node:net'

/** The file descriptor of the pipe in the child. Node's own channel is not used, because `node --watch` and `node:cluster` write to it. */
export const PIPE_FD = 3
const HEADER_BYTES = 4
/** With so many bytes that the other side has not read, a pipe is congested. */
const CONGESTED_BYTES = 4 << 20

/** Gives each array memory of its own. A view would keep its whole frame in memory, and show the rest of it through `buffer`. */
class CopyingDeserializer extends DefaultDeserializer {
  _readHostObject (): Uint8Array {
    const read = (DefaultDeserializer.prototype as CopyingDeserializer)._readHostObject
    return new Uint8Array(read.call(this))
  }
}

/** Carries messages between the application and its child, in order. The messages of one tick share a frame. */
export class Pipe<Message> {
  onMessage: (message: Message) => void = () => {}
  #unsent: Message[] = []
  #chunks: Buffer[] = []
  #received = 0
  /** Number of bytes after which there may be a whole frame. */
  #needed = HEADER_BYTES

  /** `yields`: read nothing while the pipe is congested, so that no more work is begun. Only one of the two sides may do that. */
  constructor (private readonly socket: Socket, private readonly yields: boolean) {
    socket.on('data', chunk => { this.#receive(chunk) }).on('drain', () => { socket.resume() })
    socket.on('error', () => { /* The other process is gone, and the event `close` follows. */ })
  }

  get isCongested (): boolean { return this.socket.writableLength > CONGESTED_BYTES }

  /** Whether the operating system has taken all frames. */
  get isIdle (): boolean { return this.socket.writableLength === 0 }

  send (message: Message): void {
    // Not after the I/O of this turn, because a busy application would block its loop once more before that.
    if (this.#unsent.push(message) === 1) process.nextTick(() => { this.flush() })
  }

  flush (): void {
    const messages = this.#unsent.splice(0)
    if (messages.length === 0 || !this.socket.writable) return
    const [header, body] = [Buffer.allocUnsafe(HEADER_BYTES), serialize(messages)]
    header.writeUInt32BE(body.length)
    this.socket.cork()
    this.socket.write(header)
    this.socket.write(body)
    this.socket.uncork()
    if (this.yields && this.isCongested) this.socket.pause()
  }

  #receive (chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#received += chunk.length
    if (this.#received < this.#needed) return
    let bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const frames: Buffer[] = []
    while (bytes.length >= (this.#needed = HEADER_BYTES + (bytes.length < HEADER_BYTES ? 0 : bytes.readUInt32BE()))) {
      frames.push(bytes.subarray(HEADER_BYTES, this.#needed))
      bytes = bytes.subarray(this.#needed)
    }
    this.#chunks = bytes.length === 0 ? [] : [bytes]
    this.#received = bytes.length
    for (const frame of frames) {
      const reader = new CopyingDeserializer(frame)
      reader.readHeader()
      for (const message of reader.readValue() as Message[]) this.onMessage(message)
    }
  }
}
