import { HttpError } from './http-errors.js'
import { concatAll } from '../base/bytes.js'
import { InvalidArgumentError, messageOf } from '../errors.js'
import { checkJsonShape } from '../base/json-limits.js'
import type { JsonShape } from '../base/json-limits.js'
import type { Exchange } from './exchange.js'

const decoder = new TextDecoder('utf-8', { fatal: true })

/** Limits for a JSON body. Only a transaction needs more. */
export const BODY_SHAPE = { depth: 8, values: 1_000, fields: 32 } as const satisfies JsonShape

/**
 * Reads the body of a request.
 *
 * @param count - gets the size of each part before it is kept. It may throw, to refuse the request
 * @throws HttpError as soon as it is longer than `most`, without reading the rest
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
  return parts.length === 1 ? parts[0] : concatAll(parts)
}

function tooLarge (most: number): HttpError {
  return new HttpError(413, 'TooLargeError', `The body of a request may have at most ${most} bytes`, { Connection: 'close' })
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
    return JSON.parse(decoder.decode(body))
  } catch (cause) {
    throw new InvalidArgumentError(`The body is not JSON: ${messageOf(cause)}`, { cause })
  }
}
