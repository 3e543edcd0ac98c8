export type ReplyHeaders = Record<Lowercase<string>, string>

/** A part of a streamed body, which is never empty. A function encodes it, so that it needs no copy while it waits for room. */
export type Chunk = Uint8Array | (() => Uint8Array) | Offer

/** A chunk that its source can read again. If there is no room, it is dropped, and the source offers it anew at the next read. */
export class Offer {
  readonly size: number
  /** Cleared when the offer is decided, because the suspended source still refers to it. */
  #bytes: Uint8Array | undefined

  /** @param readers - number of streams that share the bytes */
  constructor (bytes: Uint8Array, readonly readers: number, private readonly onDrop: () => void) {
    this.size = bytes.byteLength
    this.#bytes = bytes
  }

  take (): Uint8Array | undefined {
    const bytes = this.#bytes
    this.#bytes = undefined
    return bytes
  }

  drop (): void {
    this.take()
    this.onDrop()
  }
}

/** Whether a stream begins with pages of stored data, and whether the first page is in memory already. */
export type Backlog = 'none' | 'unread' | 'loaded'

/** The response to a request. It is much cheaper than the web's `Response`, which makes a stream for every body. */
export class Reply {
  /** `headers` belong to this reply from now on, because the gateway adds to them. */
  constructor (
    readonly status: number, readonly headers: ReplyHeaders = {},
    readonly body: string | Uint8Array | ReadableStream<Chunk> | null = null, readonly backlog: Backlog = 'unread'
  ) {}
}

export function json (value: unknown, status = 200, headers: ReplyHeaders = {}): Reply {
  headers['content-type'] = 'application/json'
  return new Reply(status, headers, JSON.stringify(value))
}

export const noContent = (): Reply => new Reply(204)

/** Drops the body of a reply. A stream that nobody reads would keep its slot or its client. */
export function discard ({ body }: Reply): void { if (body instanceof ReadableStream) void body.cancel() }

export function toResponse ({ status, headers, body }: Reply): Response {
  return new Response(body as ConstructorParameters<typeof Response>[0], { status, headers })
}
