import { STATUS_CODES } from 'node:http'
import { systemClock } from '../../base/async/clock.js'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'

const TIMEOUT = 'ERR_HTTP_REQUEST_TIMEOUT'
/** The statuses that Node sends if a server has no listener for `clientError`. Other errors of its parser get 400. */
const STATUSES: Readonly<Record<string, number>> = { [TIMEOUT]: 408, HPE_HEADER_OVERFLOW: 431, HPE_CHUNK_EXTENSIONS_OVERFLOW: 413 }

/** The requests of one connection. */
class Traffic {
  /** Responses that are not sent completely, oldest first. */
  readonly unsent = new Set<ServerResponse>()
  #begun = 0
  #last: IncomingMessage | undefined
  #respondedAt = -Infinity

  add (request: IncomingMessage, response: ServerResponse): void {
    this.#begun++
    this.#last = request
    this.unsent.add(response)
    response.on('close', () => {
      this.unsent.delete(response)
      if (request.complete) this.#respondedAt = systemClock.now()
    })
  }

  /** Whether the headers of the last request have arrived, but not all of its body. */
  get isInBody (): boolean { return this.#last?.complete === false }

  /** Number of requests that have arrived completely. */
  get received (): number { return this.#begun - Number(this.isInBody) }

  /** Time in ms since the server has responded to all complete requests. 0 while it has not. */
  get idleMs (): number {
    const [oldest] = this.unsent
    return oldest?.req.complete === true ? 0 : systemClock.now() - this.#respondedAt
  }
}

/**
 * Closes the connections of clients that are too slow or do not speak HTTP. It differs from Node's default in one point: the time limits
 * of a request begin again when all earlier requests of its connection have their responses. Node stops reading while responses pile up,
 * even in the middle of a request. It would blame the client for that, and its 408 would look like the response to an earlier request.
 */
export function handleClientErrors (server: Server): void {
  const connections = new WeakMap<Duplex, Traffic>()
  server.prependListener('request', (request, response) => {
    let traffic = connections.get(request.socket)
    if (traffic === undefined) connections.set(request.socket, traffic = new Traffic())
    traffic.add(request, response)
  })
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    const traffic = connections.get(socket)
    if (error.code !== TIMEOUT || traffic === undefined) {
      cutOff(socket, error, traffic)
      return
    }
    // Node reports a request only once, so this watches it until it is complete.
    const { received } = traffic
    const check = (): void => {
      if (socket.destroyed || traffic.received > received) return
      const left = (traffic.isInBody ? server.requestTimeout : server.headersTimeout) - traffic.idleMs
      if (left > 0) systemClock.setTimer(Math.min(left, server.headersTimeout), check)
      else cutOff(socket, error, traffic)
    }
    check()
  })
}

function cutOff (socket: Duplex, { code = '' }: NodeJS.ErrnoException, traffic: Traffic | undefined): void {
  const status = STATUSES[code] ?? (code.startsWith('HPE_') ? 400 : undefined)
  const [current] = traffic?.unsent ?? []
  if (status !== undefined && socket.writable && current?.headersSent !== true) {
    socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`)
  }
  socket.destroy()
}
