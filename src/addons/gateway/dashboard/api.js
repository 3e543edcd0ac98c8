/** Requests to the gateway. All paths are relative, so the dashboard also works under a path of another server. */

/** The session has ended, or there is none yet. */
export class LoginNeeded extends Error {
  /** `reason` is the gateway's message. */
  constructor (reason = '') {
    super('Log in first')
    /** Says how to give the gateway a secret, if it has none. */
    this.advice = reason.startsWith('The gateway has no secret') ? reason : undefined
  }
}

export class NotFound extends Error {}

/** The caller lacks the right for this request. */
export class NotAuthorized extends Error {}

/** Paths with a key or a name. Encode it with `inPath`. */
const NAMED = /^(kv|queues|locks|cron|config)\//

export async function request (path, { method = 'GET', query = {}, body, headers = {} } = {}) {
  const encoding = NAMED.test(path) ? { pathEncoding: 'base64url' } : {}
  const given = Object.entries({ ...query, ...encoding }).filter(([, value]) => value !== undefined && value !== '')
  const search = given.length === 0 ? '' : `?${new URLSearchParams(given)}`
  const response = await fetch(`v1/${path}${search}`, {
    method,
    headers: { Accept: 'application/json', ...headers },
    body: body === undefined || typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body)
  })
  if (response.status === 401) throw new LoginNeeded((/json/.test(response.headers.get('content-type')) ? await response.json() : {}).error?.message)
  if (response.status === 204) return undefined
  const result = await response.json()
  const Failure = response.status === 404 ? NotFound : result.error?.name === 'NotAuthorizedError' ? NotAuthorized : Error
  if (response.ok) return result
  throw Object.assign(new Failure(result.error?.message ?? `The request failed with status ${response.status}`), { kind: result.error?.name })
}

/** Encodes a name or a key for a path, as base64url. A browser would drop the names `.` and `..`, even if they are percent-encoded. */
export const inPath = name => btoa(String.fromCharCode(...new TextEncoder().encode(name))).replaceAll('+', '-').replaceAll('/', '_')
