import { z } from 'zod'
import { InvalidArgumentError } from '../../errors.js'
import { parseNumber } from '../../base/values.js'
import type { SharedClient } from './shared-clients.js'
import type { Caller } from './callers.js'
import type { EventSource } from './event-stream.js'
import type { GatewayContext } from './gateway-context.js'
import type { JsonShape } from '../../base/json-limits.js'
import type { Client, Cluster } from '../../api/api.js'
import type { RequestHead } from './exchange.js'
import type { Backlog, Reply } from './reply.js'

export type Method = 'GET' | 'PUT' | 'POST' | 'PATCH' | 'DELETE'

/** JSON with this schema, any bytes, a stream of server-sent events, or text. */
export type Content = z.ZodType | 'bytes' | 'events' | 'text'

/** A response of an endpoint, for the description of the API. */
export interface Answer {
  readonly description: string
  /** Absent if there is no body. With several, the header `Accept` of the request decides. */
  readonly body?: Content | readonly Content[] | undefined
  /** Headers of the response, with their meaning. */
  readonly headers?: Readonly<Record<string, string>> | undefined
}

/** A request to an endpoint, as its handler gets it. */
export interface Call<Q = unknown, B = unknown> {
  readonly caller: Caller
  readonly context: GatewayContext
  /** Parameters in the path, decoded. */
  readonly params: PathParams
  readonly query: Q
  readonly body: B
  readonly request: RequestHead
  /** Aborts when the client has closed the connection, which may be long after the response. */
  readonly signal: AbortSignal
  /** Responds with a stream of server-sent events. Unless `backlog` is `none`, its source starts only when there is room for a page. */
  readonly stream: (source: EventSource, backlog?: Backlog) => Reply
}

/** A call for one namespace. */
export interface NamespaceCall<Q = unknown, B = unknown> extends Call<Q, B> {
  readonly namespace: string
  /**
   * The member on this node. Use it only to look at the group: it has the rights of the node. Undefined for a namespace of a pool that this
   * node does not serve itself.
   */
  readonly cluster: Cluster | undefined
  /** Has the rights of the caller. Other requests use it too, unless the endpoint has `ownClient`. */
  readonly client: Client
  /** Returns the shared client for a use that may outlast the request. The handler must release it. */
  readonly share: () => SharedClient | Promise<SharedClient>
}

interface Description<Q extends z.ZodType, B extends z.ZodType | 'bytes' | undefined> {
  readonly method: Method
  /** For example `/v1/queues/{name}`. A last parameter such as `{key*}` may contain slashes. */
  readonly path: string
  /** Heading under which the description of the API lists it. */
  readonly tag: string
  readonly summary: string
  readonly query?: Q | undefined
  /** Headers of requests that the endpoint understands, with their meaning. With `If-Match`, the handler judges the conditions. */
  readonly headers?: Readonly<Record<string, string>> | undefined
  /** A write without an ETag that creates a missing target. Its handler judges `*` in the conditions, with `checkExistence`. */
  readonly mayCreate?: boolean | undefined
  readonly body?: B | undefined
  /** Refuse an empty body, although an empty object would be valid. */
  readonly needsBody?: boolean | undefined
  /** Returns the limits for a JSON body in a namespace. Default: `BODY_SHAPE`. */
  readonly shapeOf?: ((cluster: Pick<Cluster, 'limits'>) => JsonShape) | undefined
  readonly answers: Readonly<Record<number, Answer>>
  /** Only for the operator, and only if the gateway's option `admin` is set. */
  readonly admin?: boolean | undefined
  /**
   * The handler leaves something running in its client, such as the renewal of a lease. So each request gets a client of its
   * own, which is closed after the response.
   */
  readonly ownClient?: boolean | undefined
  /** Its requests are counted apart from all others, so that a flood costs nobody a lock or a job, and can be seen. */
  readonly lane?: 'renewals' | 'endings' | 'metrics' | undefined
}

type BodyOf<B> = B extends z.ZodType ? z.output<B> : B extends 'bytes' ? Uint8Array : undefined
/** A response, or a value to send as JSON. */
type Handler<C> = (call: C) => Promise<Reply | object>

export type Endpoint = Description<z.ZodType, z.ZodType | 'bytes' | undefined> & (
  | { readonly scope: 'namespace', readonly handle: Handler<NamespaceCall> }
  | { readonly scope: 'node', readonly handle: Handler<Call> }
)

const none = z.strictObject({})

/** Defines an endpoint that works on one namespace: that of the parameter `ns`. */
export function namespaceEndpoint<Q extends z.ZodType = typeof none, B extends z.ZodType | 'bytes' | undefined = undefined> (
  description: Description<Q, B> & { handle: Handler<NamespaceCall<z.output<Q>, BodyOf<B>>> }
): Endpoint {
  return { query: none, ...description, scope: 'namespace' } as unknown as Endpoint
}

/** Defines an endpoint for the node as a whole. */
export function nodeEndpoint<Q extends z.ZodType = typeof none, B extends z.ZodType | 'bytes' | undefined = undefined> (
  description: Description<Q, B> & { handle: Handler<Call<z.output<Q>, BodyOf<B>>> }
): Endpoint {
  return { query: none, ...description, scope: 'node' } as unknown as Endpoint
}

/** The parameters in paths whose values users choose. */
const NAMES: readonly string[] = ['key', 'name', 'node', 'project']

/** Returns whether a path has a key or a name. Its endpoint then accepts the parameter `pathEncoding`. */
export const hasNames = (template: string): boolean => NAMES.some(name => template.includes(`{${name}`))

/** URLs cannot have the segments `.` and `..`, and some proxies decode `%2F` or refuse `%00`. Base64url carries all of these. */
export const pathEncodingQuery = z.object({
  pathEncoding: z.enum(['base64url']).optional().describe('Keys and names in the path are encoded like this. Default: percent-encoded')
})

/** Decodes the `%XX` in a part of a URL. The result need not be text. */
export function percentDecode (text: string): Uint8Array {
  if (!text.includes('%')) return Buffer.from(text, 'latin1')
  return Buffer.from(text.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16))), 'latin1')
}

/** The positions of the parameters in a path, by their names. `isRest`: the parameter also has all later segments. */
export type ParamPositions = ReadonlyMap<string, { readonly segment: number, readonly isRest: boolean }>

export function positionsIn (template: string): ParamPositions {
  return new Map(template.split('/').flatMap((part, segment) => {
    const [, name, rest] = /^\{(\w+)(\*?)\}$/.exec(part) ?? []
    return name === undefined ? [] : [[name, { segment, isRest: rest === '*' }]]
  }))
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** The parameters in the path of a request. */
export class PathParams {
  /** @param path - path of the request, still percent-encoded */
  constructor (private readonly positions: ParamPositions, private readonly path: string, private readonly encoding?: 'base64url') {}

  /** Returns a parameter as text. Throws InvalidArgumentError if it is not valid UTF-8. */
  text (name: string): string {
    const bytes = this.bytes(name)
    try {
      return decoder.decode(bytes)
    } catch (cause) {
      throw new InvalidArgumentError(`The ${name} in the path is not UTF-8`, { cause })
    }
  }

  /** Returns a parameter as bytes, which need not be text. */
  bytes (name: string): Uint8Array {
    const bytes = percentDecode(this.#encoded(name))
    if (this.encoding === undefined || !NAMES.includes(name)) return bytes
    const text = Buffer.from(bytes).toString('latin1').replace(/={1,2}$/, '')
    const decoded = Buffer.from(text, 'base64url')
    // Node skips characters that it does not know.
    if (decoded.toString('base64url') === text) return decoded
    throw new InvalidArgumentError(`The ${name} in the path is not base64url: encode it, or leave out pathEncoding`)
  }

  /** Returns a parameter that must be a number of 0 or more. */
  number (name: string): number {
    const value = parseNumber(this.text(name)) ?? NaN
    if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError(`The ${name} in the path must be a number`)
    return value
  }

  #encoded (name: string): string {
    const position = this.positions.get(name)
    if (position === undefined) return ''
    const { path } = this
    let start = 0
    for (let i = 0; i < position.segment; i++) {
      start = path.indexOf('/', start) + 1
      if (start === 0) return ''
    }
    const end = position.isRest ? -1 : path.indexOf('/', start)
    return end === -1 ? path.slice(start) : path.slice(start, end)
  }
}
