import { once } from 'node:events'
import { createServer as createHttpsServer } from 'node:https'
import { createServer as createTcpServer } from 'node:net'
import { createAdaptorServer } from '@hono/node-server'
import { parseAddress } from './address.js'
import type { X509Certificate } from 'node:crypto'
import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Hono } from 'hono'
import type { WebSocketServer } from 'ws'

export interface Listener {
  /** `host:port` to listen on. */
  readonly address: string
  /** Serves HTTPS, too, on the same port. */
  readonly tls?: TlsOptions
}

export interface TlsOptions {
  /** Private key and certificate, as PEM. */
  readonly key: string
  readonly cert: string
  /** Asks each client for a certificate, and decides whether it may connect. */
  readonly acceptsClient?: (certificate: X509Certificate | undefined) => boolean
  /** Refuses plain HTTP. */
  readonly isRequired?: boolean
}

/** Stops listening. Resolves when all connections have ended. Those that remain after `graceMs` are cut off. */
export type StopListening = (graceMs: number) => Promise<void>

/** First byte of a TLS handshake. No HTTP request begins with it. */
const TLS_HANDSHAKE = 0x16
/** How long a new connection may be silent, in ms. */
const FIRST_BYTE_MS = 60_000
const TLS_REQUIRED = 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\nThis port serves only HTTPS.\n'

/** Serves an app on one port. */
export async function listen (app: Hono, { address, tls }: Listener, webSockets?: WebSocketServer): Promise<StopListening> {
  const { host, port } = parseAddress(address)
  const options = { fetch: app.fetch, hostname: host, websocket: webSockets === undefined ? undefined : { server: webSockets } }
  const plain = createAdaptorServer(options) as Server
  const inner = tls === undefined ? [] : [plain, secureServer(options, tls)]
  const server = tls === undefined
    ? plain
    : createTcpServer({ noDelay: true }, socket => { dispatch(socket, tls.isRequired === true ? undefined : plain, inner[1]) })
  // An HTTP server begins to enforce its timeouts at this event.
  for (const each of inner) each.emit('listening')

  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.on('close', () => { sockets.delete(socket) })
  })
  await once(server.listen(port, host), 'listening')
  return async graceMs => {
    const closed = once(server, 'close')
    for (const each of [server, ...inner]) each.close()
    setTimeout(() => { for (const socket of sockets) socket.destroy() }, graceMs).unref()
    await closed
  }
}

function secureServer (options: Pick<Parameters<typeof createAdaptorServer>[0], 'fetch' | 'hostname' | 'websocket'>, tls: TlsOptions): Server {
  const { key, cert, acceptsClient } = tls
  const serverOptions = { key, cert, requestCert: acceptsClient !== undefined, rejectUnauthorized: false }
  const server = createAdaptorServer({ ...options, createServer: createHttpsServer, serverOptions }) as Server
  if (acceptsClient !== undefined) {
    server.prependListener('secureConnection', (socket: TLSSocket) => { if (!acceptsClient(socket.getPeerX509Certificate())) socket.destroy() })
    // A client that loses its permission must not continue on an open connection.
    server.maxRequestsPerSocket = 1
  }
  return server
}

/** Hands a connection to the server for its protocol, which its first byte tells. */
function dispatch (socket: Socket, plain: Server | undefined, secure: Server): void {
  const drop = (): void => { socket.destroy() }
  socket.on('error', drop).setTimeout(FIRST_BYTE_MS, drop)
  socket.once('data', (first: Buffer) => {
    const server = first[0] === TLS_HANDSHAKE ? secure : plain
    if (server === undefined) {
      socket.end(TLS_REQUIRED)
      return
    }
    socket.setTimeout(0, drop).pause().unshift(first)
    server.emit('connection', socket)
    if (server === plain) socket.resume()
  })
}
