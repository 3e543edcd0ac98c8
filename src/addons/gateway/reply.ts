export type ReplyHeaders = Record<Lowercase<string>, string>

/** The response to a request. It is much cheaper than the web's `Response`, which makes a stream for every body. */
export class Reply {
  /** `headers` belong to this reply from now on, because the gateway adds to them. */
  constructor (
    readonly status: number, readonly headers: ReplyHeaders = {},
    readonly body: string | Uint8Array | ReadableStream<Uint8Array> | null = null
  ) {}
}

export function json (value: unknown, status = 200, headers: ReplyHeaders = {}): Reply {
  headers['content-type'] = 'application/json'
  return new Reply(status, headers, JSON.stringify(value))
}

export const noContent = (): Reply => new Reply(204)

/** Drops the body of a reply. An event stream that nobody reads would keep its slot until it counts as stalled. */
export function discard ({ body }: Reply): void { if (body instanceof ReadableStream) void body.cancel() }

export function toResponse ({ status, headers, body }: Reply): Response {
  return new Response(body as ConstructorParameters<typeof Response>[0], { status, headers })
}
