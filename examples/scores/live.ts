import { upgradeWebSocket } from '@hono/node-server'
import { HTTPException } from 'hono/http-exception'
import { WebSocketServer } from 'ws'
import { SECRET_HEADER } from './secret.js'
import type { Context, MiddlewareHandler } from 'hono'
import type { WSContext } from 'hono/ws'
import type { WebSocket } from 'ws'
import type { SecretCheck } from './secret.js'

/** A browser that has so many unread bytes is disconnected. It gets the present state when it returns. */
const MAX_UNREAD = 1 << 20
/** Maximum size of a message from a browser, in bytes. It sends only the secret. */
const MAX_MESSAGE = 16_384
const POLICY_VIOLATION = 1_008

/** The browsers that are connected to this node by WebSocket. */
export class Browsers {
  readonly server = new WebSocketServer({ noServer: true, maxPayload: MAX_MESSAGE })
  readonly #sockets = new Set<WSContext>()
  /** Those that have sent the secret. */
  readonly #operators = new Set<WSContext>()

  constructor (readonly isSecret: SecretCheck = () => false) {}

  /**
   * Returns the route to connect to. `greeting`: the first message, with the present state. `topology`: what only operators get. They send
   * the secret in its header, or as a message, because a page cannot set headers on a WebSocket.
   */
  route (greeting: () => object, topology: () => object = () => ({})): MiddlewareHandler {
    return upgradeWebSocket(c => {
      if (isFromOtherSite(c)) throw new HTTPException(403, { message: 'Pages of other sites may not connect' })
      const isOperator = this.isSecret(c.req.header(SECRET_HEADER))
      return {
        onOpen: (_event, socket) => {
          this.#sockets.add(socket)
          if (isOperator) this.#operators.add(socket)
          socket.send(JSON.stringify({ ...isOperator ? topology() : {}, ...greeting() }))
        },
        onMessage: ({ data }, socket) => {
          // Messages that were sent before a refusal still arrive. They must not be further guesses.
          if (!this.#sockets.has(socket)) return
          if (typeof data === 'string' && this.isSecret(data)) {
            this.#operators.add(socket)
            socket.send(JSON.stringify(topology()))
          } else {
            this.#forget(socket)
            socket.close(POLICY_VIOLATION, 'The secret of the cluster is wrong')
          }
        },
        onClose: (_event, socket) => { this.#forget(socket) }
      }
    })
  }

  /** Sends a message to all browsers. */
  send (message: object): void { broadcast(this.#sockets, () => message) }

  /** Sends a message to the browsers that have sent the secret. `message` is not called if there are none. */
  sendToOperators (message: () => object): void { broadcast(this.#operators, message) }

  #forget (socket: WSContext): void {
    this.#sockets.delete(socket)
    this.#operators.delete(socket)
  }
}

function broadcast (sockets: ReadonlySet<WSContext>, message: () => object): void {
  if (sockets.size === 0) return
  const text = JSON.stringify(message())
  for (const socket of sockets) {
    if ((socket.raw as WebSocket).bufferedAmount > MAX_UNREAD) socket.close()
    else socket.send(text)
  }
}

/** Browsers let any page open a WebSocket to any server. Only the hosts are compared, because a proxy may have ended TLS. */
function isFromOtherSite (c: Context): boolean {
  const origin = c.req.header('Origin')
  if (origin === undefined) return false
  return !URL.canParse(origin) || ![c.req.header('Host'), c.req.header('X-Forwarded-Host')].includes(new URL(origin).host)
}
