import { setMaxListeners } from 'node:events'
import { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { getRequestListener } from '@hono/node-server'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import { describeConnection } from './connection.js'
import { clientGone, incompleteBody } from './http-errors.js'
import { toResponse } from './reply.js'
import { WebExchange } from './web-exchange.js'
import type { Connection } from './connection.js'
import type { Exchange, RequestHead } from './exchange.js'
import type { Reply } from './reply.js'
import type { HttpBindings } from '@hono/node-server'
import type { ServerResponse } from 'node:http'
import type { BlockList } from 'node:net'

/**
 * Tells the adapter that the response is sent. Hono's `serve()` replaces the global `Response`. If it has run before this module is loaded,
 * the constant has that class, and the adapter would send it as a second response. A clone always has Node's own class.
 */
const ALREADY_SENT = RESPONSE_ALREADY_SENT.clone()

/** For the URL of a request without `Host`, which HTTP/1.0 allows. Health checks of load balancers send these. It gives no rights. */
const DEFAULT_HOST = 'gateway.invalid'

/**
 * Returns a handler for `node:http`. Hono's adapter checks the URL and the host, sends streams, and closes the connection if a body
 * goes on after its response. Other bodies go directly from and to Node's own objects.
 */
export function nodeListener (
  respond: (exchange: Exchange) => Promise<Reply>, proxies: BlockList
): (request: IncomingMessage, response: ServerResponse) => void {
  const listen = getRequestListener(async (request, bindings) => {
    const { incoming, outgoing } = bindings as HttpBindings
    const connection = describeConnection(incoming, proxies)
    if (!isUntouched(incoming)) return toResponse(await respond(new WebExchange(request, connection, incoming)))
    return send(await respond(new NodeExchange(request, connection, incoming, outgoing)), outgoing)
  }, { overrideGlobalObjects: false, hostname: DEFAULT_HOST })
  return (request, response) => { void listen(request, response) }
}

/** Returns false for HTTP/2, for imitations of a request, and if a framework has read the body. The adapter knows all of these. */
function isUntouched (incoming: IncomingMessage): boolean {
  return incoming instanceof IncomingMessage && incoming.socket instanceof Socket && !('rawBody' in incoming) &&
    incoming.readable && !incoming.readableDidRead && incoming.readableEncoding === null
}

function send (reply: Reply, outgoing: ServerResponse): Response {
  const { status, headers, body } = reply
  if (body instanceof ReadableStream) return toResponse(reply)
  if (body !== null) headers['content-length'] = String(Buffer.byteLength(body))
  outgoing.writeHead(status, headers)
  outgoing.end(body ?? undefined)
  return ALREADY_SENT
}

class NodeExchange implements Exchange {
  readonly #socket: Socket

  constructor (
    readonly request: RequestHead, readonly connection: Connection, readonly incoming: IncomingMessage, readonly outgoing: ServerResponse
  ) {
    this.#socket = incoming.socket
  }

  signal (): AbortSignal { return signals.get(this.#socket) ?? addSignal(this.#socket) }

  read (take: (part: Uint8Array) => void): Promise<void> {
    const { incoming } = this
    return new Promise((resolve, reject) => {
      const onData = (part: Buffer): void => {
        try {
          take(part)
        } catch (error) {
          incoming.off('data', onData).pause()
          reject(error)
        }
      }
      const onClose = (): void => { if (!incoming.readableEnded) reject(incompleteBody(incoming.errored?.message ?? 'aborted')) }
      if (incoming.destroyed) onClose()
      incoming.on('data', onData).on('end', resolve).on('close', onClose).resume()
    })
  }
}

const signals = new WeakMap<Socket, AbortSignal>()

function addSignal (socket: Socket): AbortSignal {
  const closing = new AbortController()
  const abort = (): void => { closing.abort(clientGone()) }
  // A client may send any number of requests without waiting for their responses.
  setMaxListeners(0, closing.signal)
  if (socket.destroyed) abort()
  else socket.once('close', abort)
  signals.set(socket, closing.signal)
  return closing.signal
}
