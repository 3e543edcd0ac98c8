import { once } from 'node:events'
import { connect } from 'node:net'
import { RequestHeaders } from './hpack.js'
import type { Socket } from 'node:net'

/** A response other than OK, or a closed connection. */
export class EtcdError extends Error {
  constructor (message: string) {
    super(message)
    this.name = 'EtcdError'
  }
}

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
const FRAME_HEADER = 9
/**
 * Number of bytes that the peer may send without a window update. As many as the protocol allows, because responses are
 * small and are read at once.
 */
const RECEIVE_WINDOW = 2 ** 30

/** The limits that every peer starts with: of a frame, and of a stream without a window update, less gRPC's header. */
const MAX_FRAME = 16_384
const MAX_MESSAGE = 65_535 - 5

const DATA = 0
const HEADERS = 1
const RST_STREAM = 3
const SETTINGS = 4
const PING = 6
const GOAWAY = 7
const WINDOW_UPDATE = 8

const END_STREAM = 1
const ACK = 1
const END_HEADERS = 4

interface Call { readonly resolve: (message: Uint8Array) => void, readonly reject: (error: Error) => void, body: Buffer | undefined }

/**
 * A minimal gRPC client over HTTP/2 (RFC 9113) that can put enough load on etcd. It makes unary calls on one connection, and sends all
 * calls of a turn in one write.
 *
 * The load process and the servers share the same cores, so a slow client takes CPU time away from etcd. node:http2 needs 180 µs for a
 * call, which would limit etcd to half of its throughput.
 */
export class GrpcChannel {
  readonly #socket: Socket
  readonly #calls = new Map<number, Call>()
  readonly #headers: RequestHeaders
  /** Encoded requests that wait until the peer's window has room. */
  readonly #waiting: Buffer[] = []
  #sendWindow = 65_535
  #received = 0
  #nextStream = 1
  #out: Buffer[] = []
  #rest: Buffer = Buffer.alloc(0)
  #closed: EtcdError | undefined

  private constructor (socket: Socket, authority: string) {
    this.#socket = socket
    this.#headers = new RequestHeaders(authority)
    socket.setNoDelay(true)
    socket.on('data', bytes => { this.#receive(bytes) })
    socket.on('error', error => { this.#end(new EtcdError(error.message)) })
    socket.on('close', () => { this.#end(new EtcdError('the connection closed before the response')) })
    const update = Buffer.alloc(4)
    update.writeUInt32BE(RECEIVE_WINDOW - 65_535)
    // Setting 2: no pushed streams. Setting 4: the largest window for each stream.
    socket.write(Buffer.concat([PREFACE, frame(SETTINGS, 0, 0, Buffer.from([0, 2, 0, 0, 0, 0, 0, 4, 0x40, 0, 0, 0])), frame(WINDOW_UPDATE, 0, 0, update)]))
  }

  static async open (endpoint: string): Promise<GrpcChannel> {
    const [host, port] = endpoint.split(':')
    const socket = connect({ host, port: Number(port) })
    await once(socket, 'connect')
    return new GrpcChannel(socket, endpoint)
  }

  get open (): boolean { return this.#closed === undefined }

  async call (path: string, message: Uint8Array): Promise<Uint8Array> {
    if (message.length > MAX_MESSAGE) throw new EtcdError(`This client sends at most ${MAX_MESSAGE} bytes to etcd: choose a smaller --value`)
    return await new Promise((resolve, reject) => {
      if (this.#closed !== undefined) { reject(this.#closed); return }
      const stream = this.#nextStream
      this.#nextStream += 2
      this.#calls.set(stream, { resolve, reject, body: undefined })
      const body = Buffer.allocUnsafe(5 + message.length)
      body[0] = 0 // not compressed
      body.writeUInt32BE(message.length, 1)
      body.set(message, 5)
      this.#queue(frame(HEADERS, END_HEADERS, stream, this.#headers.block(path)))
      for (let at = 0; at < body.length; at += MAX_FRAME) {
        this.#sendData(frame(DATA, at + MAX_FRAME < body.length ? 0 : END_STREAM, stream, body.subarray(at, at + MAX_FRAME)))
      }
    })
  }

  close (): void {
    this.#end(new EtcdError('the channel was closed'))
    this.#socket.destroy()
  }

  #sendData (data: Buffer): void {
    if (this.#waiting.length > 0 || data.length - FRAME_HEADER > this.#sendWindow) { this.#waiting.push(data); return }
    this.#sendWindow -= data.length - FRAME_HEADER
    this.#queue(data)
  }

  #queue (bytes: Buffer): void {
    if (this.#out.length === 0) setImmediate(() => { this.#flush() })
    this.#out.push(bytes)
  }

  #flush (): void {
    const gathered = Buffer.concat(this.#out)
    this.#out = []
    if (this.#closed === undefined) this.#socket.write(gathered)
  }

  #receive (bytes: Buffer): void {
    this.#received += bytes.length
    let buffer = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    while (buffer.length >= FRAME_HEADER) {
      const end = FRAME_HEADER + buffer.readUIntBE(0, 3)
      if (buffer.length < end) break
      this.#frame(buffer.readUInt8(3), buffer.readUInt8(4), buffer.readUInt32BE(5) & 0x7fffffff, buffer.subarray(FRAME_HEADER, end))
      buffer = buffer.subarray(end)
    }
    this.#rest = buffer
    if (this.#received > RECEIVE_WINDOW / 4) {
      const update = Buffer.alloc(4)
      update.writeUInt32BE(this.#received)
      this.#received = 0
      this.#queue(frame(WINDOW_UPDATE, 0, 0, update))
    }
  }

  #frame (type: number, flags: number, stream: number, payload: Buffer): void {
    switch (type) {
      case DATA: {
        const call = this.#calls.get(stream)
        if (call !== undefined) call.body = call.body === undefined ? payload : Buffer.concat([call.body, payload])
        break
      }
      case HEADERS:
        if ((flags & END_STREAM) !== 0) this.#answered(stream)
        break
      case RST_STREAM:
        this.#take(stream)?.reject(new EtcdError(`stream reset, code ${payload.readUInt32BE(0)}`))
        break
      case SETTINGS:
        if ((flags & ACK) === 0) this.#queue(frame(SETTINGS, ACK, 0, Buffer.alloc(0)))
        break
      case PING:
        if ((flags & ACK) === 0) this.#queue(frame(PING, ACK, 0, payload))
        break
      case GOAWAY:
        this.close()
        break
      case WINDOW_UPDATE:
        if (stream === 0) this.#widen(payload.readUInt32BE(0) & 0x7fffffff)
        break
    }
  }

  /** Called when the trailers have arrived. They need no decoding, because only a failed unary call has no message before them. */
  #answered (stream: number): void {
    const call = this.#take(stream)
    if (call === undefined) return
    if (call.body === undefined || call.body.length < 5) call.reject(new EtcdError('etcd refused the request'))
    else call.resolve(call.body.subarray(5))
  }

  #take (stream: number): Call | undefined {
    const call = this.#calls.get(stream)
    this.#calls.delete(stream)
    return call
  }

  #widen (by: number): void {
    this.#sendWindow += by
    for (let next = this.#waiting[0]; next !== undefined && next.length - FRAME_HEADER <= this.#sendWindow; next = this.#waiting[0]) {
      this.#waiting.shift()
      this.#sendWindow -= next.length - FRAME_HEADER
      this.#queue(next)
    }
  }

  #end (error: EtcdError): void {
    if (this.#closed !== undefined) return
    this.#closed = error
    for (const call of this.#calls.values()) call.reject(error)
    this.#calls.clear()
  }
}

function frame (type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(FRAME_HEADER + payload.length)
  bytes.writeUIntBE(payload.length, 0, 3)
  bytes[3] = type
  bytes[4] = flags
  bytes.writeUInt32BE(stream, 5)
  bytes.set(payload, FRAME_HEADER)
  return bytes
}
