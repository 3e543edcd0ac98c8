import { HttpError } from '../addons/gateway/http-errors.js'
import type { Exchange } from '../addons/gateway/exchange.js'

/**
 * Refuses a request whose headers no route can accept.
 *
 * @throws HttpError
 */
export function checkHead ({ request, incoming }: Exchange): void {
  // A proxy and the gateway could believe different lines (RFC 9112, section 3.2).
  if (countHosts(incoming?.rawHeaders) > 1) {
    throw new HttpError(400, 'InvalidArgumentError', 'The request has more than one Host header: send exactly one')
  }
  // RFC 9110, section 14.5. Other methods must ignore this header.
  if (request.method === 'PUT' && request.headers.has('content-range')) {
    throw new HttpError(400, 'InvalidArgumentError', 'PUT cannot change a part of a value: send the whole value, without Content-Range')
  }
}

/** Node keeps only the first `Host` in `headers`. Imitations of a request may lack `rawHeaders`. */
function countHosts (rawHeaders: readonly string[] = []): number {
  let count = 0
  for (let i = 0; i < rawHeaders.length; i += 2) if (rawHeaders[i].length === 4 && rawHeaders[i].toLowerCase() === 'host') count++
  return count
}
