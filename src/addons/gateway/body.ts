import { HttpError } from './http-errors.js'
import { concatAll } from '../../base/bytes.js'
import { InvalidArgumentError, messageOf } from '../../errors.js'
import { isRangeError, parseExactly } from '../../base/json.js'
import { checkJsonShape } from '../../base/json-limits.js'
import type { JsonShape } from '../../base/json-limits.js'
import type { Exchange, RequestHead } from './exchange.js'

const decoder = new TextDecoder('utf-8', { fatal: true })

/** Limits for a JSON body. Only a transaction needs more. */
export const BODY_SHAPE = { depth: 8, values: 1_000, fields: 32 } as const satisfies JsonShape

/**
 * Reads the body of a request.
 *
 * @param count - gets the size of each part before it is kept. It may throw, to refuse the request
 * @throws HttpError as soon as it is longer than `most`, without reading the rest, and if it is compressed
 */
export async function readBody (exchange: Exchange, most: number, count: (bytes: number) => void = () => {}): Promise<Uint8Array> {
  if (Number(exchange.request.headers.get('content-length') ?? 0) > most) throw tooLarge(most)
  const parts: Uint8Array[] = []
  let size = 0
  await exchange.read(part => {
    size += part.byteLength
    if (size > most) throw tooLarge(most)
    count(part.byteLength)
    parts.push(part)
  })
  if (size > 0) checkCodings(exchange.request)
  return parts.length === 1 ? parts[0] : concatAll(parts)
}

/** Codings that leave the bytes as they are. Some clients name their character set in `Content-Encoding` by mistake. */
const PLAIN_CONTENT = /^(?:identity|utf-?8|[\s,])*$/i
/** Node removes `chunked`, and passes on the bytes of any other transfer coding. */
const PLAIN_TRANSFER = /^(?:identity|chunked|[\s,])*$/i

/** Refuses packed bytes, which would be stored as the value (RFC 9110, section 15.5.16, and RFC 9112, section 6.1). */
function checkCodings ({ headers }: RequestHead): void {
  const [content, transfer] = [headers.get('content-encoding'), headers.get('transfer-encoding')]
  if (content !== null && !PLAIN_CONTENT.test(content)) {
    throw new HttpError(415, InvalidArgumentError.name, `The gateway does not decode the Content-Encoding "${content.slice(0, 40)}": ` +
      'send the body uncompressed, or leave out that header to store the bytes as they are', { 'Accept-Encoding': 'identity' })
  }
  if (transfer !== null && !PLAIN_TRANSFER.test(transfer)) {
    throw new HttpError(501, InvalidArgumentError.name, `The gateway does not decode the Transfer-Encoding "${transfer.slice(0, 40)}": ` +
      'use only chunked')
  }
}

function tooLarge (most: number): HttpError {
  return new HttpError(413, 'TooLargeError', `The body of a request may have at most ${most} bytes`, { Connection: 'close' })
}

/** Returns false if the headers show that there is no body. Only HTTP/1 must announce one. */
export function mayHaveBody ({ incoming, request: { headers } }: Exchange): boolean {
  return incoming?.httpVersionMajor !== 1 || headers.has('transfer-encoding') || Number(headers.get('content-length')) > 0
}

/** Matches `{}` and an empty body. Many clients send one of them with every write. */
const NO_CONTENT = /^\s*(?:\{\s*\}\s*)?$/

/** Refuses the body of a write that takes none, because a condition in it would be ignored. `parameters` are those of its query. */
export function checkNoContent (body: Uint8Array, parameters: readonly string[]): void {
  if (body.byteLength === 0 || NO_CONTENT.test(Buffer.from(body).toString('latin1'))) return
  const advice = parameters.length === 0 ? 'leave it out' : `use the query parameters ${parameters.join(', ')}`
  throw new InvalidArgumentError(`This request takes no body, so nothing was changed: ${advice}`)
}

/**
 * Parses a body. An empty one counts as an empty object, so that options need not be sent.
 *
 * @throws InvalidArgumentError; TooLargeError if it does not fit `shape`
 */
export function parseJsonBody (body: Uint8Array, shape: JsonShape = BODY_SHAPE): unknown {
  if (body.byteLength === 0) return {}
  checkJsonShape(body, shape, 'The body')
  try {
    return parseExactly(decoder.decode(body))
  } catch (cause) {
    if (isRangeError(cause)) {
      throw new InvalidArgumentError(`The body has a number that cannot be read exactly (${cause.message}): send it as a string`)
    }
    throw new InvalidArgumentError(`The body is not JSON: ${messageOf(cause)}`, { cause })
  }
}
