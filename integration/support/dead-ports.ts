import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo, Server } from 'node:net'

/**
 * Ports of the loopback interface at which no node responds: each resets its connections at once. The test holds them, because another
 * program may listen on a port that only seems unused.
 */
export class DeadPorts implements AsyncDisposable {
  readonly ports: readonly number[]

  private constructor (private readonly servers: readonly Server[]) {
    this.ports = servers.map(server => (server.address() as AddressInfo).port)
  }

  static async open (count = 1): Promise<DeadPorts> {
    const servers = Array.from({ length: count }, () => createServer(socket => { socket.resetAndDestroy() }).listen(0, '127.0.0.1'))
    await Promise.all(servers.map(async server => await once(server, 'listening')))
    return new DeadPorts(servers)
  }

  /** Multiaddr of the first port. */
  get address (): string { return `/ip4/127.0.0.1/tcp/${this.ports[0]}` }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.servers.map(async server => await once(server.close(), 'close')))
  }
}
