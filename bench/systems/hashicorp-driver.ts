import { once } from 'node:events'
import { connect } from 'node:net'
import type { Driver, ServerTarget } from './driver.js'
import type { Socket } from 'node:net'

const STATUS = 0
const PUT = 1
const GET = 2
const OK = 0
const REQUEST_HEADER = 13
const RESPONSE_HEADER = 9
const NOTHING = new Uint8Array()

interface Call { readonly resolve: (ok: boolean) => void, readonly reject: (error: Error) => void }

/** Sends all requests to the leader. If its connection closes, looks for the next leader. */
export class HashicorpDriver implements Driver {
  #opening: Promise<HashicorpConnection> | undefined

  private constructor (readonly endpoints: readonly string[], private connection: HashicorpConnection) {}

  static async open ({ endpoints, leader }: ServerTarget): Promise<HashicorpDriver> {
    return new HashicorpDriver(endpoints, await HashicorpConnection.open(leader))
  }

  async put (key: string, value: Uint8Array): Promise<void> { await (await this.#leader()).call(PUT, key, value) }

  async get (key: string): Promise<void> {
    if (!await (await this.#leader()).call(GET, key, NOTHING)) throw new Error(`${key} was not found`)
  }

  async close (): Promise<void> { this.connection.close() }

  async #leader (): Promise<HashicorpConnection> {
    if (this.connection.open) return this.connection
    this.#opening ??= connectToLeader(this.endpoints).finally(() => { this.#opening = undefined })
    return this.connection = await this.#opening
  }
}

async function connectToLeader (endpoints: readonly string[]): Promise<HashicorpConnection> {
  for (const endpoint of endpoints) {
    const connection = await connectIfLeader(endpoint)
    if (connection !== undefined) return connection
  }
  throw new Error('no member of HashiCorp Raft leads')
}

/** Returns a connection to this member, or undefined if it does not lead or respond. */
export async function connectIfLeader (endpoint: string): Promise<HashicorpConnection | undefined> {
  try {
    const connection = await HashicorpConnection.open(endpoint)
    if (await connection.call(STATUS, '', NOTHING)) return connection
    connection.close()
  } catch {
    // It is not ready yet, or was killed.
  }
  return undefined
}

/** Speaks the protocol of `bench/peers/hashicorp-raft`. The requests of a turn of the event loop leave with one system call. */
class HashicorpConnection {
  readonly #socket: Socket
  readonly #calls = new Map<number, Call>()
  #nextId = 1
  #rest: Buffer = Buffer.alloc(0)

  private constructor (socket: Socket) {
    this.#socket = socket
    socket.setNoDelay(true)
    socket.on('data', (data: Buffer) => { this.#receive(data) })
    socket.on('error', () => {}) // 'close' follows, and rejects the calls
    socket.on('close', () => {
      for (const call of this.#calls.values()) call.reject(new Error('the connection was closed'))
      this.#calls.clear()
    })
  }

  static async open (endpoint: string): Promise<HashicorpConnection> {
    const [host, port] = endpoint.split(':')
    const socket = connect(Number(port), host)
    await once(socket, 'connect')
    return new HashicorpConnection(socket)
  }

  get open (): boolean { return !this.#socket.destroyed }
  close (): void { this.#socket.destroy() }

  /** Resolves with false if the key was not found, or if this member does not lead. */
  async call (operation: number, key: string, value: Uint8Array): Promise<boolean> {
    if (this.#socket.destroyed) throw new Error('the connection was closed')
    const keyBytes = Buffer.byteLength(key)
    const request = Buffer.allocUnsafe(REQUEST_HEADER + keyBytes + value.length)
    const id = this.#nextId++
    request.writeUInt32BE(id)
    request[4] = operation
    request.writeUInt32BE(keyBytes, 5)
    request.writeUInt32BE(value.length, 9)
    request.write(key, REQUEST_HEADER)
    request.set(value, REQUEST_HEADER + keyBytes)
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork()
      setImmediate(() => { this.#socket.uncork() })
    }
    this.#socket.write(request)
    return await new Promise((resolve, reject) => { this.#calls.set(id, { resolve, reject }) })
  }

  #receive (data: Buffer): void {
    const buffer = this.#rest.length === 0 ? data : Buffer.concat([this.#rest, data])
    let offset = 0
    while (buffer.length - offset >= RESPONSE_HEADER) {
      const end = offset + RESPONSE_HEADER + buffer.readUInt32BE(offset + 5)
      if (end > buffer.length) break
      const id = buffer.readUInt32BE(offset)
      const status = buffer[offset + 4] ?? OK
      const call = this.#calls.get(id)
      this.#calls.delete(id)
      if (status <= 1) call?.resolve(status === OK)
      else call?.reject(new Error(buffer.toString('utf8', offset + RESPONSE_HEADER, end)))
      offset = end
    }
    this.#rest = buffer.subarray(offset)
  }
}
