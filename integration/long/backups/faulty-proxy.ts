import { once } from 'node:events'
import { createServer, request as forward } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'

/**
 * The fate of a request. `hang` reads nothing of it. `reset` breaks the connection. `busy` responds with 503. `lose` passes it on, and
 * drops the response. The others spoil the response after its first piece: `cut` breaks the connection, `stall` sends no more, and `flip`
 * changes a bit.
 */
export type Fault = 'hang' | 'reset' | 'busy' | 'lose' | 'cut' | 'stall' | 'flip'

/** An HTTP proxy on the loopback interface, in front of a server there. */
export class FaultyProxy implements AsyncDisposable {
  /** Method and URL of each request. */
  readonly requests: string[] = []
  faultOf: (request: string) => Fault | undefined = () => undefined
  readonly #server: Server = createServer((request, response) => { this.#serve(request, response) })

  private constructor (private readonly serverPort: number) {}

  static async open (serverPort: number): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(serverPort)
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    return proxy
  }

  get port (): number { return (this.#server.address() as AddressInfo).port }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#server.close().closeAllConnections()
    await once(this.#server, 'close')
  }

  #serve (request: IncomingMessage, response: ServerResponse): void {
    const { method, url: path, headers } = request
    this.requests.push(`${method} ${path}`)
    const fault = this.faultOf(`${method} ${path}`)
    if (fault === 'reset') request.socket.resetAndDestroy()
    if (fault === 'busy') response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>')
    if (fault === 'hang' || fault === 'reset' || fault === 'busy') return
    const upstream = forward({ host: '127.0.0.1', port: this.serverPort, method, path, headers }, answer => {
      response.writeHead(answer.statusCode ?? 500, answer.headers)
      answer.on('error', () => response.destroy())
      if (fault === undefined) answer.pipe(response)
      else if (fault === 'lose') answer.resume().on('end', () => response.destroy())
      else {
        answer.once('data', (piece: Buffer) => {
          if (fault === 'flip') piece[piece.length - 1] ^= 1
          response.write(piece, () => { if (fault === 'cut') response.destroy() })
          if (fault === 'flip') answer.pipe(response)
        })
      }
    })
    upstream.on('error', () => response.destroy())
    response.on('close', () => { if (!response.writableFinished) upstream.destroy() })
    request.pipe(upstream)
  }
}
