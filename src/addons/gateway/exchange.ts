import type { Connection } from './connection.js'
import type { Delivery } from './delivery.js'
import type { Reply } from './reply.js'
import type { IncomingMessage, ServerResponse } from 'node:http'

/** The parts of a request that are cheap to get. For `node:http`, its `body` and `signal` would each cost more than a write. */
export type RequestHead = Pick<Request, 'method' | 'url' | 'headers'>

/** A request, whichever kind of server has received it. */
export interface Exchange {
  readonly request: RequestHead
  readonly connection: Connection
  /** Node's own request, if the server has passed it on. */
  readonly incoming?: IncomingMessage | undefined
  /** Node's own response, if the gateway is its only writer. */
  readonly outgoing?: ServerResponse | undefined
  /** Returns a signal that aborts when the client has closed the connection. All requests of a connection may share it. */
  signal: () => AbortSignal
  /**
   * Passes each part of the body to `take`, and resolves at its end. If `take` throws, this stops reading and rejects with that error.
   *
   * @throws HttpError if the request ends before its body is complete
   */
  read: (take: (part: Uint8Array) => void) => Promise<void>
}

/** Returns whether a request changes nothing. */
export const isRead = ({ method }: RequestHead): boolean => method === 'GET' || method === 'HEAD'

/** A responder that reads stored data must do that in `delivery.build`. */
export type Responder = (exchange: Exchange, delivery: Delivery) => Reply | Promise<Reply>
