import { Hono } from 'hono'
import { bearerAuth } from 'hono/bearer-auth'
import { bodyLimit } from 'hono/body-limit'
import { except } from 'hono/combine'
import { csrf } from 'hono/csrf'
import { HTTPException } from 'hono/http-exception'
import { streamSSE } from 'hono/streaming'
import { z } from 'zod'
import { ConflictError, InvalidArgumentError, MembershipError, NotFoundError, RaftMeshError, TooLargeError } from 'raftmesh'
import type { Context } from 'hono'
import type { SSEMessage } from 'hono/streaming'

const MAX_BODY = 1 << 20

/** Setting with the secret that requests must send as `Authorization: Bearer <token>`. */
export const apiToken = z.string().regex(/^[\w.~+/-]{16,}=*$/, 'must have at least 16 letters, digits or any of . _ ~ + / -').optional()

export interface AppOptions {
  /** Secret that every request must have. Default: none. */
  readonly token?: string
  /** Returns the body of the response to a request that has failed. Default: `{ error: message }`. */
  readonly describeError?: (message: string) => object
}

/**
 * Creates an app that checks the token, limits the size of requests, and responds to errors. Pages of other sites cannot make a browser send
 * changes to it.
 */
export function createApp ({ token, describeError = error => ({ error }) }: AppOptions): Hono {
  const app = new Hono()
  if (token !== undefined) app.use(bearerAuth({ token }))
  app.use(bodyLimit({ maxSize: MAX_BODY }))
  // Browsers ask before they send other methods to another site, and get no permission. They name the origin of every POST, so a request
  // without one comes from a program such as curl, which labels its body as a form by default.
  app.post('*', except(c => c.req.header('Origin') === undefined && c.req.header('Sec-Fetch-Site') === undefined, csrf()))
  app.onError((error, c) => {
    if (error instanceof HTTPException) return error.getResponse()
    const status = statusOf(error)
    if (status === 500) console.error(error)
    return c.json(describeError(error instanceof z.ZodError ? z.prettifyError(error) : error.message), status)
  })
  return app
}

/** Sends what `open` yields as server-sent events. `signal` aborts when the client is gone. */
export function sendEvents<T> (
  c: Context, open: (signal: AbortSignal) => AsyncIterable<T> | Promise<AsyncIterable<T>>, toMessage: (item: T) => SSEMessage
): Response {
  return streamSSE(c, async stream => {
    const gone = new AbortController()
    stream.onAbort(() => { gone.abort() })
    try {
      const items = await open(gone.signal)
      await stream.write(': listening\n\n')
      for await (const item of items) await stream.writeSSE(toMessage(item))
    } catch (error) {
      if (!stream.aborted) throw error
    }
  })
}

function statusOf (error: Error): 400 | 404 | 409 | 413 | 500 | 503 {
  if (error instanceof TooLargeError) return 413
  if (error instanceof z.ZodError || error instanceof SyntaxError || error instanceof InvalidArgumentError) return 400
  if (error instanceof NotFoundError) return 404
  if (error instanceof ConflictError || error instanceof MembershipError) return 409
  // No leader, too busy, or an unknown outcome: the same request may succeed later.
  return error instanceof RaftMeshError ? 503 : 500
}
