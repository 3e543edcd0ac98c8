import { hash } from 'node:crypto'

/**
 * Access tokens have the form `<label>.<end>.<secret>`: a name for people, the time at which the token expires (seconds since 1970, in base
 * 36), and 256 random bits.
 *
 * The group stores no token. It stores roles for `token:<label>.<end>.<hash of the whole token>`, as it does for peers. So a token is valid
 * as long as there is a role for its name, and all members know at once when an admin deletes that role.
 */
const TOKEN = /^([a-z0-9-]{1,32})\.([0-9a-z]{1,12})\.[A-Za-z0-9_-]{43}$/
export const TOKEN_PREFIX = 'token:'

/** Returns the name that has the token's roles, or undefined if the text is no token. */
export function principalOf (token: string): string | undefined {
  const [, label, end] = TOKEN.exec(token) ?? []
  return label === undefined ? undefined : `${TOKEN_PREFIX}${label}.${end}.${hash('sha256', token, 'base64url')}`
}

/** Returns the label and the end of a token, or undefined if the text is no token. */
export function publicPartOf (token: string): string | undefined {
  return TOKEN.test(token) ? token.slice(0, token.lastIndexOf('.')) : undefined
}

/** Returns the time at which a token expires, in ms since 1970. `parseInt` stops at the dot after it. */
export function expiryOf (principal: string): number {
  const dot = principal.indexOf('.')
  return dot === -1 ? NaN : new Date(parseInt(principal.slice(dot + 1, dot + 14), 36) * 1_000).getTime()
}
