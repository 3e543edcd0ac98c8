import { AbstractMultiaddrConnection } from '@libp2p/utils'
import { MINUTE } from './clock.js'
import type { Host } from './network.js'
import type { Logger, MessageStreamDirection } from '@libp2p/interface'
import type { SendResult } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Uint8ArrayList } from 'uint8arraylist'

/** Time after which Linux gives up a connection whose data is not acknowledged, with its default of `tcp_retries2`. */
const GIVE_UP_MS = 15.5 * MINUTE

export interface ConnectionEnd {
  readonly host: Host
  readonly log: Logger
  /** The address of this end, as the other one sees it. */
  readonly address: Multiaddr
}

/** One end of a connection in memory. It behaves like TCP without delay, and without a limit on its buffer. */
export class MemoryConnection extends AbstractMultiaddrConnection {
  /** raftmesh reads this counter of a TCP socket, to tell whether a connection is silent. */
  readonly socket = { bytesRead: 0 }
  readonly #host: Host
  #other!: MemoryConnection
  #unsent: Uint8Array[] = []
  #unsentEnd: 'close' | 'reset' | undefined
  #isFlushDue = false
  #giveUp: NodeJS.Timeout | undefined

  private constructor ({ host, log }: ConnectionEnd, remoteAddr: Multiaddr, direction: MessageStreamDirection) {
    super({ log, remoteAddr, direction })
    this.#host = host
    host.connections.add(this)
    host.traffic.connections++
    this.addEventListener('close', () => {
      host.connections.delete(this)
      clearTimeout(this.#giveUp)
    })
  }

  static pair (dialer: ConnectionEnd, listener: ConnectionEnd): [outbound: MemoryConnection, inbound: MemoryConnection] {
    const outbound = new MemoryConnection(dialer, listener.address, 'outbound')
    const inbound = new MemoryConnection(listener, dialer.address, 'inbound')
    outbound.#other = inbound
    inbound.#other = outbound
    return [outbound, inbound]
  }

  /** Sends the data that both ends have held back while a host was offline. */
  retransmit (): void {
    this.#flushSoon()
    this.#other.#flushSoon()
  }

  /** Counts as heard from if a ping would arrive. */
  imitatePing (): void {
    if (this.#host.isOnline && this.#other.#host.isOnline && this.#other.#isOpen) this.socket.bytesRead++
  }

  sendData (data: Uint8ArrayList): SendResult {
    // A copy, because the sender may use its buffers again.
    this.#unsent.push(data.slice())
    this.#flushSoon()
    return { sentBytes: data.byteLength, canSendMore: true }
  }

  async sendClose (): Promise<void> { this.#end('close') }
  sendReset (): void { this.#end('reset') }
  sendPause (): void {}
  sendResume (): void {}

  #end (how: 'close' | 'reset'): void {
    this.#unsentEnd ??= how
    this.#flushSoon()
  }

  get #isOpen (): boolean { return this.#host.connections.has(this) }

  #flushSoon (): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    setImmediate(() => {
      this.#isFlushDue = false
      if (this.#unsent.length > 0 || this.#unsentEnd !== undefined) this.#flush()
    })
  }

  #flush (): void {
    const other = this.#other
    if (!this.#host.isOnline || !other.#host.isOnline) {
      if (this.#isOpen) this.#giveUp ??= setTimeout(() => { this.abort(new Error('read ETIMEDOUT')) }, GIVE_UP_MS)
      return
    }
    clearTimeout(this.#giveUp)
    this.#giveUp = undefined
    const data = this.#unsent.length === 1 ? this.#unsent[0] : Buffer.concat(this.#unsent)
    const end = this.#unsentEnd
    this.#unsent = []
    this.#unsentEnd = undefined
    this.#host.traffic.bytesSent += data.length
    if (other.#isOpen) other.#receive(data, end)
    else if (other.#unsentEnd !== undefined) other.#flush()
    else if (this.#isOpen) this.abort(new Error('read ECONNRESET'))
  }

  #receive (data: Uint8Array, end: 'close' | 'reset' | undefined): void {
    this.socket.bytesRead += data.length
    this.#host.traffic.bytesReceived += data.length
    this.onData(data)
    // In a later turn, as with a socket, so that the reader gets the data first.
    if (end === 'close') setImmediate(() => { this.onTransportClosed() })
    if (end === 'reset') setImmediate(() => { if (this.#isOpen) this.abort(new Error('read ECONNRESET')) })
  }
}
