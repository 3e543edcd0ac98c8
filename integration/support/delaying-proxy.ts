import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { Lane } from '../faults/lane.js'
import type { AddressInfo, Server, Socket } from 'node:net'

/** Bytes that one direction of a connection holds. More than any window of the programs, so that the proxy is not the limit. */
const MAX_HELD = 64 << 20

/** Forwards ports on the loopback interface, and delays both directions like a long cable without loss. */
export class DelayingProxy implements AsyncDisposable {
  /** Number of bytes that have entered the proxy. */
  bytes = 0
  /** Most bytes that were on their way in one direction of one connection. */
  mostInFlight = 0
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()

  /** A change of `roundTripMs` applies only to new connections. */
  constructor (public roundTripMs: number) {}

  /** Returns a port that leads to the port which `target` returns. */
  async forward (target: () => number): Promise<number> {
    const server = createServer(incoming => {
      const outgoing = connect(target(), '127.0.0.1')
      this.#carry(incoming, outgoing)
      this.#carry(outgoing, incoming)
    })
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return (server.address() as AddressInfo).port
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(this.#servers.map(async server => await once(server.close(), 'close')))
  }

  #carry (from: Socket, to: Socket): void {
    this.#sockets.add(from.setNoDelay(true).on('close', () => { this.#sockets.delete(from) }))
    const lane = new Lane(from, to, { cuts: 0, delayMs: this.roundTripMs / 2 }, MAX_HELD)
    from.on('data', ({ length }: Buffer) => {
      this.bytes += length
      this.mostInFlight = Math.max(this.mostInFlight, lane.heldBytes)
    })
  }
}
