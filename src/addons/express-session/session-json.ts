import { describe } from '../../base/arguments.js'
import { InvalidArgumentError, InvalidValueError, withKey } from '../../errors.js'

interface Cookie {
  expires?: unknown
  readonly originalExpires?: unknown
  readonly originalMaxAge?: unknown
  readonly toJSON?: () => Cookie
}

export interface SessionData {
  cookie?: Cookie | undefined
  readonly __fastifySessionMetadata?: { readonly generation?: unknown }
  [field: string]: unknown
}

/** A session as it is stored. An expiry that moves with each use is only in the ttl of the key, so a use does not change the text. */
export interface SessionJson {
  readonly text: string
  /** The JSON of the cookie alone. */
  readonly cookie: string | undefined
  /** The id that `@fastify/session` replaces at a login, under the same key. */
  readonly generation: unknown
}

/** A session to store, and its times in ms. `expires` is a time of day. */
export interface NewSession extends SessionJson { readonly expires: number, readonly lifetime: number }

const maxAgeOf = (cookie: Cookie | undefined): number | undefined =>
  Number.isFinite(cookie?.originalMaxAge) ? cookie?.originalMaxAge as number : undefined

/** `defaultTtl` is the lifetime of a session whose cookie has no expiry. */
export function encodeSession (session: SessionData, defaultTtl: number): NewSession {
  if (typeof session !== 'object' || session === null) {
    throw new InvalidArgumentError(`A session must be an object, got ${describe(session)}`)
  }
  const settings = session.cookie?.toJSON?.() ?? session.cookie
  const [given, maxAge] = [settings?.expires, maxAgeOf(settings)]
  const cookie = settings && { ...settings, expires: maxAge === undefined ? given : undefined, originalExpires: undefined }
  const now = Date.now()
  // A cookie that ends with the browser has null or false.
  const date = given === null || given === false ? NaN : new Date(given as string).getTime()
  const expires = Number.isNaN(date) ? now + (maxAge ?? defaultTtl) : date
  return { ...toJson({ ...session, cookie }), expires, lifetime: maxAge ?? expires - now }
}

/** Returns a stored session with the cookie of another one. */
export function withCookie (stored: SessionJson, { cookie }: SessionJson): SessionJson {
  return toJson({ ...JSON.parse(stored.text) as SessionData, cookie: cookie === undefined ? undefined : JSON.parse(cookie) as Cookie })
}

function toJson (session: SessionData, text = JSON.stringify(session)): SessionJson {
  return { text, cookie: JSON.stringify(session.cookie), generation: session.__fastifySessionMetadata?.generation }
}

/**
 * Parses a stored session, and gives its cookie the expiry of the key. `ttl` is undefined for a key without one.
 *
 * @throws InvalidValueError if the key has no session
 */
export function decodeSession (key: string, text: string, ttl = Infinity): SessionJson & { readonly session: SessionData } {
  const session = parse(text)
  // The message leaves out the key, because a session's id does not belong in a log.
  if (session === undefined) throw withKey(new InvalidValueError('The key of a session has no JSON object: delete that key'), key)
  const json = toJson(session, text)
  const maxAge = maxAgeOf(session.cookie)
  // The key lasts a little longer than the cookie.
  if (session.cookie && maxAge !== undefined) session.cookie.expires = new Date(Date.now() + Math.min(ttl, maxAge)).toISOString()
  return { ...json, session }
}

function parse (text: string): SessionData | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? value as SessionData : undefined
  } catch {
    return undefined
  }
}
