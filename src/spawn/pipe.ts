import { nextTick } from 'node:process'
import { DefaultDeserializer, deserialize, serialize } from 'node:v8'
import { copyData } from '../base/realms.js'
import { messageOf } from '../errors.js'
import type { Socket } from 'node:net'

/** The file descriptor of the pipe in the child. Node's own channel is not used, because `node --watch` and `node:cluster` write to it. */
export const PIPE_FD = 3
/** A frame begins with this mark and the length of its body. Without it, stray bytes would read as a length that is never reached. */
const MARK = 0xf7_72_6d_01
const HEADER_BYTES = 8
/** With so many bytes that the other side has not read, a pipe is congested. */
const CONGESTED_BYTES = 4 << 20

/** Gives each array memory of its own. A view would keep its whole frame in memory, and show the rest of it through `buffer`. */
class CopyingDeserializer extends DefaultDeserializer {
  _readHostObject (): Uint8Array {
    const read = (DefaultDeserializer.prototype as CopyingDeserializer)._readHostObject
    return new Uint8Array(read.call(this))
  }
}

/** Bun has no class `Deserializer`, and serializes the whole buffer of a view. */
const IS_BUN = 'bun' in process.versions
/** Deno 2.8 reads arrays from the wrong place if a frame does not begin at the start of its buffer. */
const IS_DENO = 'deno' in process.versions
/** Under Jest, `node:v8` returns objects of another realm than that of the application. */
const IS_SAME_REALM = Object.is(Object.getPrototypeOf(deserialize(serialize([]))), Array.prototype)

function encode (messages: unknown[]): Buffer { return serialize(IS_BUN ? copyData(messages) : messages) }

function decode (frame: Buffer): unknown {
  if (IS_BUN) return deserialize(frame)
  if (!IS_SAME_REALM) return copyData(deserialize(frame))
  const reader = new CopyingDeserializer(IS_DENO ? new Uint8Array(frame) : frame)
  reader.readHeader()
  return reader.readValue()
}

/** Carries messages between the application and its child, in order. The messages of one tick share a frame. */
export class Pipe<Message> {
  onMessage: (message: Message) => void = () => {}
  /** Called once if a message is lost, because it cannot be written, read or handled. A call may wait for it, so the node must end. */
  onBroken: (error: Error) => void = error => { throw error }
  #isBroken = false
  #unsent: Message[] = []
  #chunks: Buffer[] = []
  #received = 0
  #written = 0
  /** Number of bytes after which there may be a whole frame. */
  #needed = HEADER_BYTES

  /** `yields`: read nothing while the pipe is congested, so that no more work is begun. Only one of the two sides may do that. */
  constructor (private readonly socket: Socket, private readonly yields: boolean) {
    socket.on('data', chunk => {
      try {
        if (!this.#isBroken) this.#receive(chunk)
      } catch (error) {
        this.#break('read', error)
      }
    })
    socket.on('drain', () => { socket.resume() })
    socket.on('error', () => { /* The other process is gone, and the event `close` follows. */ })
  }

  get isCongested (): boolean { return this.socket.writableLength > CONGESTED_BYTES }

  /** Sends the waiting messages, and returns a function that tells whether the operating system has taken them. */
  mark (): () => boolean {
    this.flush()
    const written = this.#written
    return () => this.#written - this.socket.writableLength >= written
  }

  send (message: Message): void {
    // Not after the I/O of this turn, because a busy application would block its loop once more before that.
    // Jest's fake timers replace `process.nextTick`, but not this binding.
    if (this.#unsent.push(message) === 1) nextTick(() => { this.flush() })
  }

  flush (): void {
    const messages = this.#unsent.splice(0)
    if (messages.length === 0 || !this.socket.writable) return
    try {
      this.#write(encode(messages))
    } catch (error) {
      this.#break('written', error)
    }
  }

  #write (body: Buffer): void {
    const header = Buffer.allocUnsafe(HEADER_BYTES)
    header.writeUInt32BE(body.length, header.writeUInt32BE(MARK))
    this.#written += HEADER_BYTES + body.length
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
    while (bytes.length >= (this.#needed = frameBytes(bytes))) {
      for (const message of decode(bytes.subarray(HEADER_BYTES, this.#needed)) as Message[]) this.onMessage(message)
      bytes = bytes.subarray(this.#needed)
    }
    this.#chunks = bytes.length === 0 ? [] : [bytes]
    this.#received = bytes.length
  }

  #break (action: 'read' | 'written', cause: unknown): void {
    if (this.#isBroken) return
    this.#isBroken = true
    const message = `a message between the application and the process of its node could not be ${action} (${messageOf(cause)})`
    this.onBroken(new Error(message, { cause }))
  }
}

/** Returns the length of the first frame, or that of a header while the header is incomplete. */
function frameBytes (bytes: Buffer): number {
  if (bytes.length < HEADER_BYTES) return HEADER_BYTES
  if (bytes.readUInt32BE() !== MARK) throw new Error('the pipe has bytes that are no frame of this version of raftmesh')
  return HEADER_BYTES + bytes.readUInt32BE(4)
}
