/** Requests to the gateway. All paths are relative, so the dashboard also works under a path of another server. */

/** The session has ended, or there is none yet. */
export class LoginNeeded extends Error {
  /** `reason` is the gateway's message. `doubt` ends the message of a change. */
  constructor (reason = '', doubt = '') {
    super(`Log in first${doubt}`)
    /** Says how to give the gateway a secret, if it has none. */
    this.advice = reason.startsWith('The gateway has no secret') ? reason : undefined
  }
}

export class NotFound extends Error {}

/** The caller lacks the right for this request. */
export class NotAuthorized extends Error {}

/** Paths with a key or a name. Encode it with `inPath`. */
const NAMED = /^(kv|queues|locks|cron|config)\//

const FAILURES = { NotFoundError: NotFound, NotAuthorizedError: NotAuthorized }

/** Returns the query of a URL with its `?`, without the parameters that are undefined or empty. */
export function searchOf (parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '')
  return given.length === 0 ? '' : `?${new URLSearchParams(given)}`
}

/** Returns the JSON of the response. An error has the name of the gateway's error in `kind`. */
export async function request (path, { method = 'GET', query = {}, body, headers = {}, signal } = {}) {
  const encoding = NAMED.test(path) ? { pathEncoding: 'base64url' } : {}
  const search = searchOf({ ...query, ...encoding })
  const doubt = method === 'GET' || path === 'session' ? '' : '. The change may have happened all the same, so look before you repeat it'
  // The gateway refuses a copy that the browser sends again by itself.
  const id = method === 'GET' ? {} : { 'Raft-Dashboard-Request': crypto.getRandomValues(new Uint32Array(4)).join('-') }
  const unanswered = cause => { throw new Error(`The node does not answer${doubt}`, { cause }) }
  const response = await fetch(`v1/${path}${search}`, {
    method,
    headers: { Accept: 'application/json', ...id, ...headers },
    body: body === undefined || typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body),
    // Otherwise the browser holds a request back while another tab waits for the same URL.
    cache: 'no-store',
    signal
  }).catch(unanswered)
  if (response.status === 204) return undefined
  const result = /json/.test(response.headers.get('content-type')) ? await response.json().catch(unanswered) : undefined
  if (response.ok && result !== undefined) return result
  const { name, message } = result?.error ?? {}
  // The browser may have sent a change again, and reached a node that does not know the login.
  if (response.status === 401) throw new LoginNeeded(message, doubt)
  if (message === undefined) throw new Error(`A proxy has answered in the place of the node, with status ${response.status}${doubt}`)
  throw Object.assign(new (FAILURES[name] ?? Error)(message), { kind: name })
}

/** Number of requests that a view sends at a time. The browser's other connections stay free for changes and for other tabs. */
const AT_ONCE = 3

/** Returns the results of `read` for these items, without those that are gone since they were listed. */
export async function readEach (items, read) {
  const [results, rest] = [[], items.entries()]
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (const [i, item] of rest) results[i] = await read(item).catch(error => { if (!(error instanceof NotFound)) throw error })
  }))
  return results.filter(result => result !== undefined)
}

/** Encodes a name or a key for a path, as base64url. A browser would drop the names `.` and `..`, even if they are percent-encoded. */
export const inPath = name => btoa(String.fromCharCode(...new TextEncoder().encode(name))).replaceAll('+', '-').replaceAll('/', '_')
