import { messageOf } from '../../errors.js'
import { incompleteBody } from './http-errors.js'
import type { Connection } from './connection.js'
import type { Exchange } from './exchange.js'
import type { IncomingMessage } from 'node:http'

/** A request that has come as the web's own `Request`. */
export class WebExchange implements Exchange {
  constructor (readonly request: Request, readonly connection: Connection, readonly incoming?: IncomingMessage) {}

  signal (): AbortSignal { return this.request.signal }

  async read (take: (part: Uint8Array) => void): Promise<void> {
    for await (const part of partsOf(this.request)) take(part)
  }
}

async function * partsOf ({ body }: Request): AsyncGenerator<Uint8Array> {
  if (body === null) return
  try {
    yield * body as AsyncIterable<Uint8Array>
  } catch (cause) {
    throw incompleteBody(messageOf(cause))
  }
}
