import { hash, randomBytes } from 'node:crypto'
import { InvalidArgumentError } from '../errors.js'

/**
 * Access tokens have the form `<label>.<end>.<secret>`: a name for people, the time at which the token expires (seconds since 1970, in base
 * 36), and 256 random bits.
 *
 * The group stores no token. It stores roles for `token:<label>.<end>.<hash of the whole token>`, as it does for peers. So a token is valid
 * as long as there is a role for its name, and all members know at once when an admin deletes that role.
 */
const TOKEN = /^([a-z0-9-]{1,32})\.([0-9a-z]{1,12})\.[A-Za-z0-9_-]{43}$/
const PREFIX = 'token:'

export interface TokenInfo {
  /** Identifies the token without giving it away: label, end and hash. */
  readonly id: string
  readonly label: string
  readonly expiresAt: Date
}

/** Creates a token. `principal` is the name that gets the roles. */
export function createToken (label: string, expiresAt: Date): TokenInfo & { token: string, principal: string } {
  const token = `${label}.${Math.ceil(expiresAt.getTime() / 1_000).toString(36)}.${randomBytes(32).toString('base64url')}`
  const principal = principalOf(token)
  if (principal === undefined) {
    throw new InvalidArgumentError(`"${label}" cannot be the label of a token: use 1 to 32 lower-case letters, digits and dashes`)
  }
  return { ...describeToken(principal), token, principal }
}

/** Returns the name that has the token's roles, or undefined if the text is no token. */
export function principalOf (token: string): string | undefined {
  const [, label, end] = TOKEN.exec(token) ?? []
  return label === undefined ? undefined : `${PREFIX}${label}.${end}.${hash('sha256', token, 'base64url')}`
}

/** Returns the label and the end of a token, or undefined if the text is no token. */
export function publicPartOf (token: string): string | undefined {
  return TOKEN.test(token) ? token.slice(0, token.lastIndexOf('.')) : undefined
}

export const isTokenPrincipal = (principal: string): boolean => principal.startsWith(PREFIX)
export const principalOfId = (id: string): string => `${PREFIX}${id}`

export function describeToken (principal: string): TokenInfo {
  const id = principal.slice(PREFIX.length)
  return { id, label: id.split('.')[0], expiresAt: new Date(expiryOf(principal)) }
}

/** Returns the time at which a token expires, in ms since 1970. `parseInt` stops at the dot after it. */
export function expiryOf (principal: string): number {
  const dot = principal.indexOf('.')
  return dot === -1 ? NaN : new Date(parseInt(principal.slice(dot + 1, dot + 14), 36) * 1_000).getTime()
}
